#include "broker/server/dispatch/throttle.h"

#include <algorithm>
#include <cstring>

#include "base/metrics.h"
#include "broker/handlers/access.h"
#include "broker/security/node_authorizer.h"
#include "kafka/message_registry.h"

namespace penstock::server {

using base::Duration;
using kafka::ApiKey;
using security::Rate;

namespace {

base::Histogram waits("penstock_throttle_seconds", "Throttle time imposed on clients that exceeded a quota.");

security::ClientQuotas::Client client_of(const handlers::RequestContext& context) {
  return {context.principal, context.client_id ? std::string_view(*context.client_id) : ""};
}

bool is_fetch(ApiKey key) { return key == ApiKey::kFetch || key == ApiKey::kShareFetch; }

bool is_free(const handlers::RequestContext& context) {
  if (context.is_of_follower || context.principal.empty() || security::is_node(context.principal))
    return true;
  const bool is_between_brokers =
      kafka::find_api(context.api_key)->cluster_action ||
      (context.api_key == ApiKey::kAddPartitionsToTxn && context.api_version >= 4);
  return is_between_brokers && handlers::has_cluster_right(context, security::Operation::kClusterAction);
}

// Returns what the reply says now.
std::int32_t raise_throttle_time(const handlers::RequestContext& context, handlers::Reply& reply,
                                 std::int32_t ms) {
  const kafka::MessageDescriptor& type = *kafka::descriptor(context.api_key, false);
  const auto fields = type.root->fields;
  const auto field =
      std::ranges::find(fields, std::string_view("throttle_time_ms"), &kafka::FieldDescriptor::name);
  if (reply.bytes.empty() || field == fields.end() || !field->versions.contains(context.api_version))
    return ms;
  if (field == fields.begin()) {
    ms = std::max(ms, base::load_be<std::int32_t>(reply.bytes.data()));
    base::store_be(reply.bytes.data(), ms);
    return ms;
  }
  // The few that have it further back have no records.
  kafka::AnyMessage message(type);
  base::ByteReader reader(reply.bytes);
  if (!message.decode(reader, context.api_version)) return ms;
  std::memcpy(static_cast<char*>(message.get()) + field->offset, &ms, sizeof ms);
  base::ByteWriter writer;
  if (message.encode(context.api_version, writer)) reply.bytes = writer.take();
  return ms;
}

}  // namespace

void limit_fetch(security::ClientQuotas& quotas, handlers::RequestContext& context) {
  if (!is_fetch(context.api_key) || is_free(context)) return;
  context.fetch_bytes_max = quotas.fetch_bytes_max(client_of(context), context.reactor.now());
}

Duration throttle(security::ClientQuotas& quotas, net::Session& session,
                  const handlers::RequestContext& context, std::size_t request_bytes,
                  handlers::Reply& reply) {
  const std::chrono::duration<double, std::centi> busy =
      std::exchange(session.busy, {}).value_or(Duration::zero());
  if (is_free(context)) return {};
  const auto take = [&](Rate quota, auto amount) {
    return quotas.take(quota, client_of(context), static_cast<double>(amount), context.reactor.now());
  };
  std::optional<Duration> wait;
  if (!reply.is_silent) wait = take(Rate::kTime, busy.count());
  if (wait) session.busy.emplace();
  const ApiKey key = context.api_key;
  if (key == ApiKey::kProduce) wait = std::max(wait, take(Rate::kProduce, request_bytes));
  if (is_fetch(key))
    wait = std::max(wait, take(Rate::kFetch, context.fetch_bytes_max == 0 ? 0 : reply.size()));
  auto ms = static_cast<std::int32_t>(wait.value_or(Duration::zero()) / base::milliseconds(1));
  const bool is_mutation =
      key == ApiKey::kCreateTopics || key == ApiKey::kCreatePartitions || key == ApiKey::kDeleteTopics;
  if (ms > 0 || is_mutation) ms = raise_throttle_time(context, reply, ms);
  if (ms > 0) waits.observe(base::milliseconds(ms));
  return base::milliseconds(ms);
}

}  // namespace penstock::server
