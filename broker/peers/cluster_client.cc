#include "broker/peers/cluster_client.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/aio/backoff.h"
#include "base/aio/sleep.h"
#include "broker/peers/offset_queries.h"
#include "kafka/error_codes.h"
#include "kafka/messages/incremental_alter_configs_request.h"
#include "kafka/messages/incremental_alter_configs_response.h"
#include "kafka/messages/produce_request.h"

namespace penstock::peers {

namespace {

constexpr base::Duration kClusterRetryFor = base::seconds(60);
constexpr base::Duration kClusterRetryPauseMax = base::seconds(1);
constexpr base::Duration kImagePause = base::milliseconds(1);
constexpr std::int8_t kSetConfig = 0;
constexpr std::int8_t kDeleteConfig = 1;

}  // namespace

base::Result<> check_response(std::int16_t error_code, const std::optional<std::string>& message) {
  const auto error = static_cast<kafka::ErrorCode>(error_code);
  if (error == kafka::ErrorCode::kNone) return {};
  std::string text(kafka::error_name(error));
  if (message && !message->empty()) text += ": " + *message;
  return base::fail(kafka::is_retriable(error) ? base::Errc::kUnavailable : base::Errc::kInvalidArgument,
                    std::move(text));
}

std::unexpected<base::Error> incomplete_response() {
  return base::fail(base::Errc::kUnavailable, "a broker's response is incomplete");
}

std::string cluster_config(const metadata::MetadataImage& image, std::string_view name) {
  const metadata::Configs& configs = image.configs({metadata::ResourceType::kBroker, ""});
  const auto found = configs.find(name);
  return found == configs.end() ? std::string() : found->second;
}

aio::Task<base::Result<>> ClusterClient::pause(base::Duration time) const {
  return aio::sleep_for(reactor_, time, cancel_);
}

aio::Task<base::Result<>> ClusterClient::retry(std::string what, Attempt attempt) const {
  const base::MonoTime deadline = reactor_.now() + kClusterRetryFor;
  for (aio::Backoff backoff(base::milliseconds(10), kClusterRetryPauseMax);;) {
    const base::Result<> done = co_await attempt();
    if (done) co_return done;
    const base::Errc code = done.error().code();
    if ((code != base::Errc::kUnavailable && code != base::Errc::kTimedOut) || reactor_.now() >= deadline)
      co_return base::fail(done.error().context(what));
    CO_TRY(co_await pause(backoff.next()));
  }
}

aio::Task<base::Result<>> ClusterClient::wait_for_image(
    std::string what, std::function<bool(const metadata::MetadataImage&)> is_shown) const {
  const base::MonoTime deadline = reactor_.now() + timeout_;
  while (!is_shown(*image())) {
    if (reactor_.now() >= deadline)
      co_return base::fail(base::Errc::kTimedOut, "this broker's metadata does not show " + what);
    CO_TRY(co_await pause(kImagePause));
  }
  co_return base::Result<>{};
}

aio::Task<base::Result<>> ClusterClient::alter_configs_once(metadata::Resource resource,
                                                            ConfigChanges changes) const {
  kafka::IncrementalAlterConfigsRequest request;
  auto& altered = request.resources.emplace_back();
  altered.resource_type = static_cast<std::int8_t>(resource.type);
  altered.resource_name = resource.name;
  for (const auto& [name, value] : changes)
    altered.configs.push_back(
        {.name = name, .config_operation = value ? kSetConfig : kDeleteConfig, .value = value});
  CO_TRY_ASSIGN(const auto response, co_await call(self(), std::move(request)));
  if (response.responses.empty()) co_return incomplete_response();
  co_return check_response(response.responses.front().error_code, response.responses.front().error_message);
}

aio::Task<base::Result<>> ClusterClient::alter_configs(metadata::Resource resource,
                                                       ConfigChanges changes) const {
  const std::string what =
      resource.name.empty() ? "the default broker configs" : "the configs of " + resource.name;
  co_return co_await retry("cannot alter " + what, [&] { return alter_configs_once(resource, changes); });
}

aio::Task<base::Result<>> ClusterClient::set_cluster_configs(ConfigChanges changes) const {
  CO_TRY(co_await alter_configs({metadata::ResourceType::kBroker, ""}, changes));
  co_return co_await wait_for_image(changes.begin()->first, [&](const metadata::MetadataImage& image) {
    return std::ranges::all_of(changes, [&](const auto& change) {
      return cluster_config(image, change.first) == change.second.value_or("");
    });
  });
}

auto ClusterClient::produce(TopicPartition partition, kafka::RecordsRef records,
                            std::optional<std::string> transactional_id) const
    -> aio::Task<base::Result<Appended>> {
  CO_TRY_ASSIGN(const Leader leader, find_leader(*image(), partition));
  kafka::ProduceRequest request;
  request.transactional_id = std::move(transactional_id);
  request.acks = -1;
  request.timeout_ms = timeout_ms();
  auto& topic = request.topic_data.emplace_back();
  topic.name = partition.topic->name;
  topic.topic_id = partition.topic->id;
  topic.partition_data.push_back({.index = partition.index, .records = std::move(records)});
  CO_TRY_ASSIGN(auto response, co_await call(leader.broker, std::move(request)));
  if (response.responses.empty() || response.responses.front().partition_responses.empty())
    co_return incomplete_response();
  co_return std::move(response.responses.front().partition_responses.front());
}

aio::Task<base::Result<std::vector<std::int64_t>>> ClusterClient::list_offsets(
    metadata::ImagePtr image, std::vector<TopicPartition> partitions, std::int64_t timestamp,
    std::optional<base::Duration> timeout) const {
  std::vector<OffsetQuery> queries;
  for (const TopicPartition& partition : partitions) {
    CO_TRY_ASSIGN(const Leader leader, find_leader(*image, partition));
    queries.push_back({leader.broker, partition.topic.get(), partition.index, timestamp, leader.epoch});
  }
  CO_TRY(
      co_await run_queries(links_, reactor_, group_by_leader(queries),
                           {.timeout = timeout.value_or(timeout_) + kResponseMargin, .read_time = timeout_}));
  std::vector<std::int64_t> offsets;
  for (const OffsetQuery& query : queries) {
    if (const auto checked = check_response(kafka::to_wire(query.answer.error)); !checked)
      co_return base::fail(checked.error().context("partition " + partitions[offsets.size()].name()));
    if (query.answer.offset.value() < 0 && timestamp < 0) co_return incomplete_response();
    offsets.push_back(
        replication::listed_offset(timestamp, query.answer.timestamp, query.answer.offset.value()));
  }
  co_return offsets;
}

aio::Task<base::Result<std::int64_t>> ClusterClient::list_offset(TopicPartition partition,
                                                                 std::int64_t timestamp) const {
  std::vector<std::int64_t> offsets;
  CO_TRY(co_await retry("cannot list offsets", [&]() -> aio::Task<base::Result<>> {
    CO_TRY_ASSIGN(offsets, co_await list_offsets(image(), {partition}, timestamp));
    co_return base::Result<>{};
  }));
  co_return offsets.front();
}

}  // namespace penstock::peers
