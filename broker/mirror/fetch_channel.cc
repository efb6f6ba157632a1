#include "broker/mirror/fetch_channel.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

#include "base/aio/concurrently.h"
#include "base/metrics.h"
#include "broker/mirror/local_topic.h"
#include "kafka/client/fetch_by_name.h"
#include "kafka/messages/fetch_response.h"

namespace penstock::mirror {

namespace {

using Need = PartitionCopy::Need;

constexpr std::int32_t kSourceFetchWaitMs = 500;
// Kafka 3.7 cancels a read from remote storage when the request's wait ends, so a slow source gets more time.
constexpr std::int32_t kSlowSourceWaitMs = 5000;
constexpr std::size_t kLocalReadsAtOnce = 4;
// A topic without an ID could be recreated and filled during a longer pause.
constexpr base::Duration kComparePause = base::seconds(10);

base::Counter fetched_bytes("penstock_mirror_fetched_bytes_total",
                            "Record bytes that this broker has fetched from the sources of mirrors.");
base::Counter fetch_failures("penstock_mirror_fetch_failures_total",
                             "Fetches from the sources of mirrors that got no response.");
base::Counter unverified("penstock_mirror_unverified_total",
                         "Times that a mirrored partition continued although its source no longer had the "
                         "last copied records to compare.");

LedPartitions with_need(LedPartitions partitions, Need need) {
  std::erase_if(partitions, [need](const auto& led) { return led->copy.need() != need; });
  return partitions;
}

kafka::FetchRequest source_fetch_request(const LedPartitions& partitions, std::int32_t bytes_max,
                                         bool is_source_slow) {
  kafka::FetchRequest request;
  request.max_wait_ms = is_source_slow ? kSlowSourceWaitMs : kSourceFetchWaitMs;
  request.min_bytes = 1;
  request.max_bytes = bytes_max;
  for (const auto& led : partitions) {
    const std::string& name = led->partition.topic->name;
    if (request.topics.empty() || request.topics.back().topic != name)
      request.topics.push_back({.topic = name, .topic_id = led->source_topic, .partitions = {}});
    auto& wanted = request.topics.back().partitions.emplace_back();
    wanted.partition = led->partition.index;
    wanted.current_leader_epoch = led->source.epoch;
    wanted.fetch_offset = led->copy.fetch_offset();
    wanted.partition_max_bytes = led->has_disk_space ? bytes_max : 1;
  }
  return request;
}

}  // namespace

FetchChannel::FetchChannel(const BrokerContext& context, SourceClient& source, std::string mirror,
                           kafka::NodeId broker, int channel)
    : context_(context),
      source_(source),
      mirror_(std::move(mirror)),
      owner_(owner_of(mirror_, Stage::kFollow)),
      broker_(broker),
      channel_(channel) {}

void FetchChannel::back_off(LedPartition& led) const {
  led.not_before = context_.reactor.now() + led.backoff.next();
}

void FetchChannel::log_error(LedPartition& led, std::string_view action, kafka::ErrorCode error) const {
  if (std::exchange(led.logged_error, error) != error)
    logger.info("Mirror {} failed to {} partition {}, and retries: {}", mirror_, action, led.partition.name(),
                kafka::error_name(error));
}

void FetchChannel::fail(LedPartition& led) const {
  led.copy.restart();
  led.source = {};
  back_off(led);
}

aio::Task<std::int64_t> FetchChannel::run_round(LedPartitions partitions, std::int32_t bytes_max) {
  const SourceClient::Opened opened = co_await source_.connection(broker_, channel_);
  base::Result<std::int64_t> bytes = 0;
  if (opened) {
    const bool is_new = std::exchange(connection_, *opened) != *opened;
    if (is_new || context_.reactor.now() - responded_at_ > kComparePause) {
      for (const auto& led : partitions) led->copy.restart();
    }
    co_await read_local_logs(with_need(partitions, Need::kLocalLog));
    bytes = co_await fetch(with_need(partitions, Need::kFetch), bytes_max);
  } else {
    bytes = base::fail(opened.error());
  }
  if (bytes) {
    last_error_.clear();
    co_await read_source_starts(with_need(partitions, Need::kSourceStart));
    co_return *bytes;
  }
  for (const auto& led : partitions) fail(*led);
  if (bytes.error().code() == base::Errc::kShuttingDown) co_return 0;
  fetch_failures.add();
  if (std::exchange(last_error_, bytes.error().what()) != bytes.error().what())
    logger.warn("Mirror {} failed to fetch from broker {} of its source: {}", mirror_, broker_, last_error_);
  co_return 0;
}

aio::Task<> FetchChannel::read_local_logs(const LedPartitions& partitions) {
  co_await aio::run_concurrently(
      context_.reactor, partitions.size(), kLocalReadsAtOnce, [&](std::size_t i) -> aio::Task<> {
        LedPartition& led = *partitions[i];
        auto log = co_await read_local_log(context_, led.key(), owner_);
        if (log) co_return led.copy.on_local_log(std::move(*log));
        if (log.error().code() != base::Errc::kUnavailable && log.error().code() != base::Errc::kNotFound)
          logger.warn("Mirror {} failed to read the end of partition {}: {}", mirror_, led.partition.name(),
                      log.error().what());
        back_off(led);
      });
}

aio::Task<base::Result<std::int64_t>> FetchChannel::fetch(LedPartitions partitions, std::int32_t bytes_max) {
  if (partitions.empty()) co_return 0;
  std::ranges::sort(partitions, {}, [](const auto& led) { return std::pair(led->served_at, led->key()); });
  const bool has_ids =
      std::ranges::none_of(partitions, [](const auto& led) { return led->source_topic.is_zero(); });
  const std::int16_t highest =
      has_ids ? kafka::FetchRequest::kHighestVersion : kafka::FetchByName::kHighestVersion;
  const std::int64_t requested_ms = context_.reactor.wall_ms();
  std::vector<LocalWrite> writes;
  {
    CO_TRY_ASSIGN(const auto response,
                  co_await source_.call(
                      connection_, source_fetch_request(partitions, bytes_max, is_source_slow_), highest));
    CO_TRY(check_response(response.error_code));
    responded_at_ = context_.reactor.now();
    writes = take_response(partitions, response, requested_ms);
  }
  std::int64_t bytes = 0;
  for (const LocalWrite& write : writes) {
    bytes += write.step.discarded_bytes;
    for (const base::Bytes& records : write.step.appends) bytes += std::ssize(records);
  }
  co_await write_local_logs(context_, owner_, writes);
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    LedPartition& led = *partitions[i];
    const bool has_failed = writes[i].error != kafka::ErrorCode::kNone;
    if (has_failed) {
      led.copy.restart();
      log_error(led, "append to", writes[i].error);
    }
    if (has_failed || writes[i].step.backs_off) {
      back_off(led);
    } else if (led.copy.need() == Need::kFetch) {
      led.backoff.reset();
      led.logged_error = kafka::ErrorCode::kNone;
    }
  }
  co_return bytes;
}

// Returns a write for each partition, in their order.
std::vector<LocalWrite> FetchChannel::take_response(const LedPartitions& partitions,
                                                    const kafka::FetchResponse& response,
                                                    std::int64_t requested_ms) {
  // A response has either the names of its topics or their IDs.
  std::map<std::tuple<std::string_view, base::Uuid, std::int32_t>, const kafka::FetchResponse::PartitionData*>
      rows;
  for (const auto& topic : response.responses) {
    for (const auto& row : topic.partitions) rows[{topic.topic, topic.topic_id, row.partition_index}] = &row;
  }
  std::vector<LocalWrite> writes;
  bool has_priority = response.throttle_time_ms == 0;
  bool is_behind = false;
  for (const auto& led : partitions) {
    LocalWrite& write = writes.emplace_back(led->key(), PartitionCopy::Step{});
    auto found = rows.find({led->partition.topic->name, base::Uuid{}, led->partition.index});
    if (found == rows.end()) found = rows.find({"", led->source_topic, led->partition.index});
    if (found == rows.end()) continue;
    const kafka::FetchResponse::PartitionData& row = *found->second;
    const FetchedPartition fetched{.error = static_cast<kafka::ErrorCode>(row.error_code),
                                   .high_watermark = row.high_watermark,
                                   .log_start = row.log_start_offset,
                                   .records = row.records ? row.records->bytes : base::ByteSpan(),
                                   .requested_ms = requested_ms,
                                   .received_ms = context_.reactor.wall_ms(),
                                   .has_disk_space = led->has_disk_space};
    fetched_bytes.add(fetched.records.size());
    is_behind |= fetched.high_watermark > led->copy.fetch_offset();
    write.step = led->copy.on_fetched(fetched);
    if (row.error_code != 0 && fetched.error != kafka::ErrorCode::kOffsetOutOfRange) {
      led->source = {};
      log_error(*led, "fetch the source's", fetched.error);
    }
    // A partition that got only a part of a batch keeps its place, so that it soon gets the whole one.
    // So does one that has to confirm a gap.
    if (std::ssize(fetched.records) > write.step.discarded_bytes &&
        (has_priority || !write.step.appends.empty()))
      led->served_at = responded_at_;
    has_priority &= fetched.records.empty();
    if (!write.step.is_unverified) continue;
    unverified.add();
    logger.info("Mirror {} continues partition {} unverified: the source has removed the last copied records",
                mirror_, led->partition.name());
  }
  is_source_slow_ = is_behind && has_priority;
  return writes;
}

aio::Task<> FetchChannel::read_source_starts(const LedPartitions& partitions) {
  std::vector<SourceOffsetQuery> queries;
  LedPartitions sorted = partitions;
  std::ranges::sort(sorted, {}, [](const auto& led) { return led->key(); });
  for (const auto& led : sorted)
    queries.push_back({led->partition.topic->name, led->partition.index, led->source});
  std::ignore = co_await source_.list_offsets(queries, replication::kEarliestTimestamp);
  for (std::size_t i = 0; i < sorted.size(); ++i) {
    if (queries[i].offset < 0 || sorted[i]->copy.on_source_start(queries[i].offset).backs_off)
      fail(*sorted[i]);
  }
}

}  // namespace penstock::mirror
