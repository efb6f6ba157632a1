#include "broker/mirror/fetch_channel.h"

#include <algorithm>
#include <map>
#include <span>
#include <tuple>
#include <utility>

#include "base/aio/concurrently.h"
#include "base/aio/sleep.h"
#include "base/metrics.h"
#include "broker/mirror/channel_planner.h"
#include "broker/mirror/local_topic.h"
#include "kafka/client/by_name.h"
#include "kafka/messages/fetch_response.h"

namespace penstock::mirror {

namespace {

using Need = PartitionCopy::Need;

constexpr std::int32_t kSourceFetchWaitMs = 500;
// Kafka 3.7 cancels a read from remote storage when the request's wait ends, so a slow source gets more time.
constexpr std::int32_t kSlowSourceWaitMs = 5000;
constexpr std::size_t kLocalReadsAtOnce = 4;
// A topic that is fetched by name could be recreated and filled during a longer pause.
constexpr base::Duration kComparePause = base::seconds(10);
constexpr base::Duration kBehindTime = base::seconds(3);
// Checking fewer bytes takes less time than passing them to another thread.
constexpr std::int64_t kBlockingPoolBytesMin = 256 << 10;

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

// A request without IDs has the local ones for SourceSession, and does not send them.
kafka::FetchRequest source_fetch_request(const LedPartitions& partitions, std::int32_t bytes_max,
                                         bool is_source_slow, bool has_ids) {
  kafka::FetchRequest request;
  request.max_wait_ms = is_source_slow ? kSlowSourceWaitMs : kSourceFetchWaitMs;
  request.min_bytes = 1;
  request.max_bytes = bytes_max;
  for (const auto& led : partitions) {
    const std::string& name = led->partition.topic->name;
    if (request.topics.empty() || request.topics.back().topic != name)
      request.topics.push_back(
          {.topic = name, .topic_id = has_ids ? led->source_topic : led->key().topic_id, .partitions = {}});
    auto& wanted = request.topics.back().partitions.emplace_back();
    wanted.partition = led->partition.index;
    wanted.current_leader_epoch = led->source.epoch;
    wanted.fetch_offset = led->copy.fetch_offset();
    wanted.partition_max_bytes = led->has_disk_space ? bytes_max : 1;
  }
  return request;
}

std::vector<std::optional<FetchedPartition>> rows_of(const LedPartitions& partitions,
                                                     const kafka::FetchResponse& response,
                                                     bool has_only_changes, const FetchedPartition& times) {
  // A response has either the names of its topics or their IDs.
  std::map<std::tuple<std::string_view, base::Uuid, std::int32_t>, const kafka::FetchResponse::PartitionData*>
      named;
  for (const auto& topic : response.responses) {
    for (const auto& row : topic.partitions) named[{topic.topic, topic.topic_id, row.partition_index}] = &row;
  }
  std::vector<std::optional<FetchedPartition>> rows(partitions.size());
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    const LedPartition& led = *partitions[i];
    auto found = named.find({led.partition.topic->name, base::Uuid{}, led.partition.index});
    if (found == named.end()) found = named.find({"", led.source_topic, led.partition.index});
    if (found == named.end() && !has_only_changes) continue;
    FetchedPartition& row = rows[i].emplace(times);
    row.has_disk_space = led.has_disk_space;
    if (found == named.end()) {
      row.high_watermark = led.caught_up->high_watermark;
      row.log_start = led.caught_up->log_start;
      continue;
    }
    row.high_watermark = found->second->high_watermark;
    row.log_start = found->second->log_start_offset;
    row.error = static_cast<kafka::ErrorCode>(found->second->error_code);
    if (found->second->records) row.records = found->second->records->bytes;
  }
  return rows;
}

// A pause can also fall within a request, because Kafka mutes a throttled connection. Only a copy that
// continues from an earlier response is restarted, so that it progresses even if every response is late.
void drop_late_rows(const LedPartitions& partitions, std::span<std::optional<FetchedPartition>> rows,
                    base::MonoTime now) {
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    LedPartition& led = *partitions[i];
    if (!led.has_response || !led.copy.is_copying() || now - led.responded_at <= kComparePause) continue;
    rows[i].reset();
    led.restart();
  }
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
  led.restart();
  led.source = {};
  back_off(led);
}

aio::Task<FetchChannel::Round> FetchChannel::run_round(LedPartitions partitions, std::int32_t bytes_max) {
  round_ = {};
  const SourceClient::Opened opened = co_await source_.connection(broker_, channel_);
  round_.is_refused = !opened;
  // The permanent channels take over its partitions, and report a source that is unreachable.
  if (!opened && channel_ > kPermanentChannels) co_return round_;
  base::Result<> fetched;
  if (opened) {
    connection_ = *opened;
    for (const auto& led : partitions) {
      if (std::exchange(led->connection, connection_).lock() != connection_ ||
          context_.reactor.now() - led->responded_at > kComparePause)
        led->restart();
    }
    co_await read_local_logs(with_need(partitions, Need::kLocalLog));
    fetched = co_await fetch(with_need(partitions, Need::kFetch), bytes_max);
  } else {
    fetched = base::fail(opened.error());
  }
  if (fetched) {
    last_error_.clear();
    co_await read_source_starts(with_need(partitions, Need::kSourceStart));
    co_return round_;
  }
  for (const auto& led : partitions) fail(*led);
  if (fetched.error().code() == base::Errc::kShuttingDown) co_return round_;
  round_.is_overloaded = opened && fetched.error().code() == base::Errc::kTimedOut;
  fetch_failures.add();
  if (std::exchange(last_error_, fetched.error().what()) != fetched.error().what())
    logger.warn("Mirror {} failed to fetch from broker {} of its source: {}", mirror_, broker_, last_error_);
  co_return round_;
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

aio::Task<base::Result<>> FetchChannel::fetch(LedPartitions partitions, std::int32_t bytes_max) {
  if (partitions.empty()) co_return base::Result<>{};
  std::ranges::sort(partitions, {}, [](const auto& led) { return std::pair(led->served_at, led->key()); });
  CO_TRY_ASSIGN(std::vector<LocalWrite> writes, co_await request_records(partitions, bytes_max));
  for (const LocalWrite& write : writes) {
    round_.bytes += write.step.discarded_bytes + write.step.surveyed_bytes;
    for (const base::Bytes& records : write.step.appends) round_.bytes += std::ssize(records);
  }
  co_await write_local_logs(context_, owner_, writes);
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    LedPartition& led = *partitions[i];
    const bool has_failed = writes[i].error != kafka::ErrorCode::kNone;
    if (has_failed) {
      led.restart();
      log_error(led, "append to", writes[i].error);
    }
    if (has_failed || writes[i].step.backs_off) {
      back_off(led);
    } else if (led.copy.need() == Need::kFetch) {
      led.backoff.reset();
      led.logged_error = kafka::ErrorCode::kNone;
    }
  }
  co_return base::Result<>{};
}

// Returns a write for each partition, in their order.
aio::Task<base::Result<std::vector<LocalWrite>>> FetchChannel::request_records(
    const LedPartitions& partitions, std::int32_t bytes_max) {
  const bool has_ids =
      std::ranges::none_of(partitions, [](const auto& led) { return led->source_topic.is_zero(); });
  const std::int16_t highest =
      has_ids ? kafka::FetchRequest::kHighestVersion : kafka::ByName<kafka::FetchRequest>::kHighestVersion;
  // The session of a channel that closes would take one of the source's slots for minutes.
  const bool uses_session =
      channel_ <= kPermanentChannels &&
      std::ranges::all_of(partitions, [](const auto& led) { return led->caught_up.has_value(); });
  kafka::FetchRequest request = source_fetch_request(partitions, bytes_max, is_source_slow_, has_ids);
  if (uses_session) session_.shorten(request);
  const std::int64_t requested_ms = context_.reactor.wall_ms();
  const auto response = co_await source_.call(connection_, std::move(request), highest);
  if (!response && uses_session) session_.on_failure();
  if (!response) co_return base::fail(response.error());
  const auto outcome = uses_session ? session_.on_response(*response) : SourceSession::Outcome::kComplete;
  if (outcome != SourceSession::Outcome::kLost) CO_TRY(check_response(response->error_code));
  round_.is_overloaded = response->throttle_time_ms > 0;
  FetchedRows rows =
      rows_of(partitions, *response, outcome == SourceSession::Outcome::kChanges,
              {.requested_ms = requested_ms, .received_ms = context_.reactor.wall_ms(), .broker = broker_});
  const bool is_by_name = !connection_->common_version(
      kafka::FetchRequest::kApiKey, kafka::ByName<kafka::FetchRequest>::kHighestVersion + 1, highest);
  if (is_by_name) drop_late_rows(partitions, rows, context_.reactor.now());
  std::vector<LocalWrite> writes = co_await prepare_writes(partitions, rows);
  note_response(partitions, rows, writes, is_by_name);
  co_return writes;
}

aio::Task<std::vector<LocalWrite>> FetchChannel::prepare_writes(const LedPartitions& partitions,
                                                                const FetchedRows& rows) {
  std::vector<LocalWrite> writes;
  // The fetcher keeps using the partitions meanwhile, so the other thread works on copies.
  std::vector<std::pair<std::size_t, PartitionCopy>> with_records;
  std::int64_t bytes = 0;
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    LocalWrite& write = writes.emplace_back(partitions[i]->key(), PartitionCopy::Step{});
    if (!rows[i]) continue;
    bytes += std::ssize(rows[i]->records);
    if (rows[i]->records.empty()) {
      write.step = partitions[i]->copy.on_fetched(*rows[i]);
    } else {
      with_records.emplace_back(i, partitions[i]->copy);
    }
  }
  round_.response_bytes = bytes;
  fetched_bytes.add(static_cast<std::uint64_t>(bytes));
  const auto take_records = [&] {
    for (auto& [i, copy] : with_records) writes[i].step = copy.on_fetched(*rows[i]);
    return true;
  };
  std::ignore = bytes < kBlockingPoolBytesMin ? take_records()
                                              : co_await aio::run_blocking(context_.reactor, take_records);
  for (auto& [i, copy] : with_records) {
    partitions[i]->copy = std::move(copy);
    partitions[i]->copy.set_rules(partitions[i]->rules);
  }
  co_return writes;
}

void FetchChannel::note_response(const LedPartitions& partitions, const FetchedRows& rows,
                                 const std::vector<LocalWrite>& writes, bool is_by_name) {
  const base::MonoTime now = context_.reactor.now();
  bool has_priority = !round_.is_overloaded;
  bool is_any_behind = false;
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    LedPartition& led = *partitions[i];
    // A throttled response leaves the partition out, so a topic that is fetched by name may have been
    // recreated.
    if (rows[i] || !is_by_name) led.responded_at = now;
    if (!rows[i]) continue;
    led.has_response = true;
    const FetchedPartition& row = *rows[i];
    const PartitionCopy::Step& step = writes[i].step;
    const bool is_behind = row.high_watermark > led.copy.fetch_offset();
    is_any_behind |= is_behind;
    // A partition that only waits to compare its last records needs no further connection.
    if (is_behind && row.high_watermark > led.copy.local_end() && led.has_disk_space)
      round_.has_new_backlog |= std::exchange(led.behind_until, now + kBehindTime) <= now;
    led.caught_up.reset();
    if (row.error == kafka::ErrorCode::kNone && !is_behind && !step.backs_off && led.copy.is_copying())
      led.caught_up = {row.log_start, row.high_watermark};
    if (row.error != kafka::ErrorCode::kNone && row.error != kafka::ErrorCode::kOffsetOutOfRange) {
      led.source = {};
      log_error(led, "fetch the source's", row.error);
    }
    // A partition that got only a part of a batch keeps its place, so that it soon gets the whole one.
    // So does one that has to confirm a gap.
    if (std::ssize(row.records) > step.discarded_bytes && (has_priority || !step.appends.empty()))
      led.served_at = now;
    has_priority &= row.records.empty();
    if (!step.is_unverified) continue;
    unverified.add();
    logger.info("Mirror {} continues partition {} unverified: the source has removed the last copied records",
                mirror_, led.partition.name());
  }
  is_source_slow_ = is_any_behind && has_priority;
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
