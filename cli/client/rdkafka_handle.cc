#include "cli/client/rdkafka_handle.h"

#include <netdb.h>

#include <algorithm>
#include <atomic>
#include <chrono>

#include <fmt/format.h>

#include "cli/client/client_error.h"
#include "cli/client/detour.h"
#include "cli/client/rdkafka_settings.h"
#include "cli/client/rdkafka_tokens.h"
#include "cli/framework/interrupt.h"

namespace penstock::cli {

using base::Errc;
using base::fail;
using base::Result;

namespace {

constexpr std::size_t kErrorTextBytes = 512;

// Java's RoundRobinPartitioner: ignores the key, and skips the partitions that have no leader.
std::int32_t next_partition_in_turn(const rd_kafka_topic_t* topic, const void*, std::size_t,
                                    std::int32_t partition_count, void*, void*) {
  static std::atomic<std::uint32_t> turn = 0;
  const auto next = [&] {
    return static_cast<std::int32_t>(turn++ % static_cast<std::uint32_t>(partition_count));
  };
  // librdkafka places the first records while its broker threads are still taking over the partitions, and
  // reports those as unavailable meanwhile.
  static const auto settled = std::chrono::steady_clock::now() + std::chrono::seconds(5);
  if (std::chrono::steady_clock::now() < settled) return next();
  for (std::int32_t tries = 0; tries < partition_count; ++tries) {
    const std::int32_t partition = next();
    if (rd_kafka_topic_partition_available(topic, partition) != 0) return partition;
  }
  return next();
}

void on_error(rd_kafka_t*, int, const char* reason, void*) { report_client_error(reason); }
// The errors that matter come to on_error(); the log repeats them for every address and retry.
// Only the log tells that a consumer has lost its position, and may skip records.
void on_log(const rd_kafka_t*, int level, const char* facility, const char* text) {
  constexpr int kWarning = 4;
  if (level <= kWarning && std::string_view(facility) == "OFFSET" &&
      std::string_view(text).contains("offset reset"))
    fmt::print(stderr, "WARN {}\n", text);
}

// As getaddrinfo(), and without a node as freeaddrinfo().
int resolve_by_detour(const char* node, const char* service, const addrinfo* hints, addrinfo** found, void*) {
  if (node == nullptr) {
    ::freeaddrinfo(*found);
    return 0;
  }
  const std::optional<int> other = detour_of(node, std::atoi(service));
  if (!other) return ::getaddrinfo(node, service, hints, found);
  return *other == 0 ? EAI_AGAIN : ::getaddrinfo("127.0.0.1", std::to_string(*other).c_str(), hints, found);
}

}  // namespace

void report_client_error(std::string_view text) {
  static std::set<std::string, std::less<>> said;
  const std::string told = explain_client_error(text);
  if (!told.empty() && said.size() < 100 && said.insert(told).second) fmt::print(stderr, "WARN {}\n", told);
}

RdKafkaConfig::RdKafkaConfig() : conf_(rd_kafka_conf_new()) {
  rd_kafka_conf_set_error_cb(conf_.get(), on_error);
  rd_kafka_conf_set_log_cb(conf_.get(), on_log);
  if (detour_bootstrap()) rd_kafka_conf_set_resolve_cb(conf_.get(), resolve_by_detour);
}

Result<> RdKafkaConfig::set(const std::string& name, const std::string& value) {
  char text[kErrorTextBytes];
  if (rd_kafka_conf_set(conf_.get(), name.c_str(), value.c_str(), text, sizeof text) == RD_KAFKA_CONF_OK)
    return {};
  return fail(Errc::kInvalidArgument, text);
}

Result<> RdKafkaConfig::set_java(ClientType client, const base::Properties& properties) {
  TRY_ASSIGN(const RdKafkaSettings settings, translate_for_rdkafka(client, properties));
  for (const std::string& warning : settings.warnings) fmt::print(stderr, "WARN {}\n", warning);
  for (const auto& [name, value] : settings.defaults) TRY(set(name, value));
  for (const auto& [name, value] : settings.passed_through) {
    char text[kErrorTextBytes];
    const auto result = rd_kafka_conf_set(conf_.get(), name.c_str(), value.c_str(), text, sizeof text);
    if (result == RD_KAFKA_CONF_UNKNOWN) {
      warn_ignored_property(name, "this tool does not support it");
    } else if (result != RD_KAFKA_CONF_OK) {
      return fail(Errc::kInvalidArgument, text);
    }
  }
  for (const auto& [name, value] : settings.translated) TRY(set(name, value));
  // The default partitioner above has created the default topic configuration.
  if (settings.is_round_robin) {
    rd_kafka_topic_conf_set_partitioner_cb(rd_kafka_conf_get_default_topic_conf(conf_.get()),
                                           next_partition_in_turn);
  }
  return {};
}

Result<> await_topic_metadata(rd_kafka_t* producer, const std::string& topic, int block_ms) {
  constexpr int kPauseMs = 100;
  const std::unique_ptr<rd_kafka_topic_t, RdKafkaFree<rd_kafka_topic_t, rd_kafka_topic_destroy>> handle(
      rd_kafka_topic_new(producer, topic.c_str(), nullptr));
  if (!handle) return fail(Errc::kUnavailable, fmt::format("'{}' is not a valid topic name", topic));
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::milliseconds(block_ms);
  while (!is_interrupted()) {
    const rd_kafka_metadata_t* metadata = nullptr;
    auto error = rd_kafka_metadata(producer, 0, handle.get(), &metadata, std::clamp(block_ms, 1, 5000));
    if (error == RD_KAFKA_RESP_ERR_NO_ERROR) {
      error = metadata->topic_cnt == 1 ? metadata->topics[0].err : RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART;
      rd_kafka_metadata_destroy(metadata);
    }
    if (error == RD_KAFKA_RESP_ERR_NO_ERROR) return {};
    const std::string text = fmt::format("topic {}: {}", topic, rd_kafka_err2str(error));
    if (error == RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED) return fail(Errc::kPermissionDenied, text);
    rd_kafka_poll(producer, kPauseMs);
    if (error == RD_KAFKA_RESP_ERR_TOPIC_EXCEPTION) return fail(Errc::kUnavailable, text);
    if (std::chrono::steady_clock::now() >= deadline)
      return fail(Errc::kUnavailable,
                  fmt::format("{} (no metadata after {} ms, max.block.ms)", text, block_ms));
  }
  return {};
}

Result<KafkaHandle> RdKafkaConfig::make(rd_kafka_type_t type) {
  char text[kErrorTextBytes];
  configure_token_refresh(conf_.get());
  KafkaHandle handle(rd_kafka_new(type, conf_.get(), text, sizeof text));
  if (!handle) return fail(Errc::kInvalidArgument, text);
  (void)conf_.release();  // It belongs to the handle now.
  TRY(start_token_refresh(handle.get()));
  return handle;
}

}  // namespace penstock::cli
