#include "cli/records/range_consumer.h"

#include <algorithm>

#include <fmt/format.h>

#include "cli/consumer/batch_reader.h"
#include "cli/framework/interrupt.h"
#include "cli/records/last_records.h"
#include "kafka/client/once.h"
#include "kafka/messages/fetch_request.h"

namespace penstock::cli {

using aio::Task;
using base::Errc;
using base::fail;
using base::Result;

namespace {

constexpr base::Duration kRangeTick = base::milliseconds(100);
constexpr base::Duration kRangeLookupTimeout = base::seconds(10);
constexpr base::Duration kRangeRefreshInterval = base::seconds(10);

kafka::AdminClientOptions with_short_lookups(kafka::AdminClientOptions options) {
  options.call_timeout = kRangeLookupTimeout;
  return options;
}

bool may_pass(const base::Error& error) {
  return error.code() == Errc::kUnavailable || error.code() == Errc::kTimedOut;
}

class LastRecordsSink final : public consumer::RecordSink {
 public:
  explicit LastRecordsSink(LastRecords& last) : last_(last) {}

  bool wants_records() const override { return true; }
  bool is_finished() const override { return false; }
  Result<> flush() override { return {}; }
  Result<> write(const consumer::ConsumedRecord& consumed) override {
    last_.add(consumed.partition, consumed.record.offset.value(), consumed.record.timestamp);
    return {};
  }

 private:
  LastRecords& last_;
};

}  // namespace

RangeConsumer::RangeConsumer(const consumer::Environment& environment, const consumer::Settings& settings,
                             const RecordRange& range, std::optional<base::Duration> timeout,
                             consumer::RecordSink& sink)
    : environment_(environment),
      settings_(settings),
      range_(range),
      timeout_(timeout),
      sink_(sink),
      admin_(environment.reactor, environment.transport, environment.random,
             with_short_lookups(environment.client)),
      wakeup_(environment.reactor),
      watch_wakeup_(environment.reactor),
      last_progress_(environment.reactor.now()) {}

Task<Result<>> RangeConsumer::run() {
  aio::Gate gate;
  aio::spawn(gate, "limits", stop_when_finished());
  const Result<> done = co_await read_range();
  const bool is_complete = done && lanes_.empty();
  is_stopped_ = true;
  watch_wakeup_.notify();
  co_await gate.close();
  CO_TRY(sink_.flush());
  if (!done && done.error().code() != Errc::kShuttingDown) co_return done;
  if (!has_positions_ && !is_interrupted() && sink_.wants_records())
    co_return fail(Errc::kTimedOut, "Timed out looking for the first records to read");
  if (!range_.exits_at_end) co_return Result<>();
  if (!is_complete && (is_interrupted() || sink_.wants_records()))
    co_return fail(Errc::kUnavailable, "Stopped before the end, because of an interrupt or --timeout-ms");
  if (lost_offsets_ == 0) co_return Result<>();
  co_return fail(Errc::kOutOfRange,
                 fmt::format("{} offsets of the range were deleted before they were read", lost_offsets_));
}

// Stopping the client ends every request at once, even one to a broker that hangs.
Task<> RangeConsumer::stop_when_finished() {
  aio::Reactor& reactor = environment_.reactor;
  const auto has_timed_out = [&] {
    // A slow login or lookup does not show that there are no records.
    return timeout_ && reactor.now() - last_progress_ >=
                           (has_positions_ ? *timeout_ : std::max(*timeout_, kRangeLookupTimeout));
  };
  while (!is_over() && !has_timed_out()) co_await watch_wakeup_.wait_until(reactor.now() + kRangeTick);
  is_stopped_ = true;
  wakeup_.notify();
  co_await admin_.stop();
}

Task<Result<>> RangeConsumer::read_range() {
  Result<Ranges> ranges = co_await find_ranges();
  // A consumer that only follows a topic waits for it.
  while (!ranges && range_.waits_for_topic && may_pass(ranges.error()) && !is_over()) {
    environment_.warn(ranges.error().what());
    co_await wakeup_.wait_until(environment_.reactor.now() + 5 * kRangeTick);
    ranges = co_await find_ranges();
  }
  CO_TRY(ranges);
  if (range_.last_count) {
    LastRecords last(*ranges, *range_.last_count);
    LastRecordsSink counter(last);
    for (Ranges windows = last.next_windows(); !windows.empty(); windows = last.next_windows())
      CO_TRY(co_await read(std::move(windows), counter));
    ranges = last.take_result();
  }
  if (!range_.exits_at_end) {
    for (OffsetRange& one : *ranges) one.end = OffsetRange::kNoEnd;
  }
  has_positions_ = true;
  last_progress_ = environment_.reactor.now();
  co_return co_await read(std::move(*ranges), sink_);
}

Task<Result<RangeConsumer::Ranges>> RangeConsumer::find_ranges() {
  const view::TopicQuery query{.names = std::vector{settings_.topic},
                               .creates_topics = range_.waits_for_topic && settings_.creates_topic};
  CO_TRY_ASSIGN(const view::Cluster cluster, co_await view::describe_topics(admin_, query));
  if (const auto refused = cluster.refused.find(settings_.topic); refused != cluster.refused.end()) {
    const base::Error error = kafka::response_error(refused->second).context("topic " + settings_.topic);
    co_return fail(kafka::is_retriable(refused->second) ? Errc::kUnavailable : error.code(), error.what());
  }
  topic_ = *cluster.topic(settings_.topic);
  Ranges ranges;
  postponed_.clear();
  for (const view::Partition& one : topic_.partitions) {
    if (range_.partition.value_or(one.index) != one.index) continue;
    if (one.leader) ranges.push_back({one.index});
    if (!one.leader) postponed_.insert(one.index);
  }
  if (!postponed_.empty()) {
    const std::string why = fmt::format("Partition {}-{} has no leader", topic_.name, *postponed_.begin());
    if (ranges.empty() || !range_.waits_for_topic) co_return fail(Errc::kUnavailable, why);
    environment_.warn(why);
  }
  if (ranges.empty())
    co_return fail(Errc::kNotFound,
                   fmt::format("Partition {}-{} does not exist", topic_.name, range_.partition.value_or(0)));
  co_return co_await with_bounds(std::move(ranges));
}

Task<Result<RangeConsumer::Ranges>> RangeConsumer::with_bounds(Ranges ranges) {
  // The ends are read first, so that a record that arrives between two lookups is not skipped.
  CO_TRY(co_await set_bounds(kafka::kLatestTimestamp, &OffsetRange::end, ranges));
  if (range_.until_ms) CO_TRY(co_await set_bounds(*range_.until_ms, &OffsetRange::end, ranges));
  CO_TRY(
      co_await set_bounds(range_.since_ms.value_or(kafka::kEarliestTimestamp), &OffsetRange::start, ranges));
  for (OffsetRange& one : ranges) {
    if (range_.starts_at_end) one.start = one.end;
    if (range_.start_offset) one.start = *range_.start_offset;
  }
  co_return ranges;
}

// Sets one bound of each range to the offset at the timestamp, but not beyond the range's end.
Task<Result<>> RangeConsumer::set_bounds(std::int64_t timestamp, std::int64_t OffsetRange::* bound,
                                         Ranges& ranges) {
  std::set<view::TopicPartition> partitions;
  for (const OffsetRange& one : ranges) partitions.insert({topic_.name, one.partition});
  CO_TRY_ASSIGN(const auto listed,
                co_await admin_.list_offsets(std::move(partitions), timestamp, settings_.is_read_committed));
  for (OffsetRange& one : ranges) {
    const auto& offset = listed.at({topic_.name, one.partition});
    // Only a lookup by time may find no offset.
    if (!offset || (*offset < 0 && timestamp < 0)) {
      co_return fail(
          kafka::response_error(offset ? kafka::ErrorCode::kOffsetNotAvailable : offset.error())
              .context(fmt::format("Failed to list the offsets of {}-{}", topic_.name, one.partition)));
    }
    one.*bound = *offset < 0 ? one.end : std::min(*offset, one.end);
  }
  co_return Result<>();
}

Task<Result<>> RangeConsumer::read(Ranges ranges, consumer::RecordSink& sink) {
  aio::Reactor& reactor = environment_.reactor;
  const bool adds_partitions = !range_.partition && ranges.front().end == OffsetRange::kNoEnd;
  // An endless read from the start of a log asks for nothing but the oldest remaining record.
  const bool reports_deletion = range_.exits_at_end || range_.start_offset || range_.since_ms ||
                                range_.last_count || range_.starts_at_end;
  for (const OffsetRange& one : ranges) {
    if (one.start >= one.end) continue;
    lanes_[one.partition] = {one.start, one.end, topic_.partition(one.partition)->leader.value_or(-1), false,
                             reports_deletion};
  }
  next_refresh_ = reactor.now() + (postponed_.empty() ? kRangeRefreshInterval : kRangeTick);
  aio::Gate gate;
  while (!lanes_.empty() && !is_over()) {
    if (reactor.now() >= next_refresh_) {
      if (const Result<> refreshed = co_await refresh_leaders(adds_partitions); !refreshed)
        report(refreshed.error());
    }
    std::set<std::int32_t> idle;
    for (const auto& [partition, lane] : lanes_) {
      if (lane.broker >= 0 && !lane.is_fetching && busy_brokers_.insert(lane.broker).second)
        idle.insert(lane.broker);
    }
    for (const std::int32_t broker : idle) aio::spawn(gate, "fetch", read_from_broker(broker, sink));
    co_await wakeup_.wait_until(reactor.now() + kRangeTick);
  }
  watch_wakeup_.notify();
  co_await gate.close();
  if (failure_) co_return fail(*failure_);
  co_return lanes_.empty() ? Result<>() : fail(Errc::kShuttingDown, "the consumer has stopped");
}

Task<Result<>> RangeConsumer::refresh_leaders(bool adds_partitions) {
  auto topic = co_await view::describe_topic(admin_, topic_.name);
  const bool is_gone = topic ? topic->id != topic_.id : topic.error().code() == Errc::kNotFound;
  // One broker may not know a new topic yet, but an ID never changes.
  if (is_gone && (topic || range_.exits_at_end))
    co_return fail(Errc::kNotFound, fmt::format("Topic {} was deleted while it was being read", topic_.name));
  next_refresh_ = environment_.reactor.now() + 5 * kRangeTick;
  if (!topic) co_return fail(is_gone ? Errc::kUnavailable : topic.error().code(), topic.error().what());
  topic_ = std::move(*topic);
  Ranges returned;
  for (const view::Partition& one : topic_.partitions) {
    if (postponed_.contains(one.index)) {
      if (one.leader) returned.push_back({one.index});
    } else if (adds_partitions) {
      lanes_.try_emplace(one.index);
    }
    if (const auto lane = lanes_.find(one.index); lane != lanes_.end())
      lane->second.broker = one.leader.value_or(-1);
  }
  if (!returned.empty()) {
    CO_TRY_ASSIGN(returned, co_await with_bounds(std::move(returned)));
  }
  for (const OffsetRange& one : returned) {
    lanes_[one.partition].position = one.start;
    postponed_.erase(one.partition);
  }
  if (postponed_.empty() &&
      std::ranges::none_of(lanes_, [](const auto& entry) { return entry.second.broker < 0; }))
    next_refresh_ = environment_.reactor.now() + kRangeRefreshInterval;
  co_return Result<>();
}

Task<> RangeConsumer::read_from_broker(std::int32_t broker, consumer::RecordSink& sink) {
  for (std::size_t turn = 0; !is_over(); ++turn) {
    std::vector<std::int32_t> partitions;
    for (auto& [partition, lane] : lanes_) {
      if (lane.broker == broker && !std::exchange(lane.is_fetching, true)) partitions.push_back(partition);
    }
    if (partitions.empty()) break;
    // The broker fills the response in the order of the request, so the first partition changes each time.
    std::ranges::rotate(partitions,
                        partitions.begin() + static_cast<std::ptrdiff_t>(turn % partitions.size()));
    const Result<> fetched = co_await fetch(broker, partitions, sink);
    if (!fetched) report(fetched.error());
    for (const std::int32_t partition : partitions) {
      Lane& lane = lanes_.at(partition);
      lane.is_fetching = false;
      if (!fetched) lane.broker = -1;
      if (lane.broker < 0) next_refresh_ = std::min(next_refresh_, environment_.reactor.now() + kRangeTick);
      if (lane.position >= lane.end) lanes_.erase(partition);
    }
  }
  busy_brokers_.erase(broker);
  wakeup_.notify();
}

Task<Result<>> RangeConsumer::fetch(std::int32_t broker, std::vector<std::int32_t> partitions,
                                    consumer::RecordSink& sink) {
  kafka::Once<kafka::FetchRequest> request;
  request.patience = environment_.client.request_timeout + base::milliseconds(settings_.fetch_wait_ms);
  request.max_wait_ms = settings_.fetch_wait_ms;
  request.min_bytes = settings_.fetch_bytes_min;
  request.max_bytes = settings_.fetch_bytes_max;
  request.isolation_level = settings_.is_read_committed ? 1 : 0;
  request.rack_id = settings_.rack.value_or("");
  // The ID keeps out the records of a new topic with the same name. Older brokers receive the name.
  request.topics.push_back({.topic = topic_.name, .topic_id = topic_.id});
  for (const std::int32_t partition : partitions) {
    auto& wanted = request.topics.front().partitions.emplace_back();
    wanted.partition = partition;
    wanted.fetch_offset = lanes_.at(partition).position;
    wanted.partition_max_bytes = settings_.partition_bytes_max;
  }
  CO_TRY_ASSIGN(auto response, co_await admin_.ask_broker(kafka::NodeId(broker), std::move(request)));
  CO_TRY(kafka::check_error_code(response.error_code));
  for (auto& topic : response.responses) {
    for (auto& data : topic.partitions) {
      const auto lane = lanes_.find(data.partition_index);
      if (lane != lanes_.end() && lane->second.is_fetching && !is_over())
        CO_TRY(co_await take(std::move(data), sink));
    }
  }
  co_return Result<>();
}

Task<Result<>> RangeConsumer::take(kafka::FetchResponse::PartitionData data, consumer::RecordSink& sink) {
  using kafka::ErrorCode;
  const std::int32_t partition = data.partition_index;
  Lane& lane = lanes_.at(partition);
  if (data.preferred_read_replica >= 0) {
    lane.broker = data.preferred_read_replica;
    wakeup_.notify();
    co_return Result<>();
  }
  kafka::FetchedBatches batches = view::to_batches(std::move(data));
  if (batches.error == ErrorCode::kOffsetOutOfRange) co_return co_await reset_position(partition);
  if (batches.error != ErrorCode::kNone) {
    lane.broker = -1;
    if (batches.error != ErrorCode::kCorruptMessage && kafka::is_retriable(batches.error))
      co_return Result<>();
    const base::Error error = kafka::response_error(batches.error);
    co_return fail(may_pass(error) ? Errc::kCorrupt : error.code(),
                   fmt::format("Failed to read partition {}-{} at offset {}: {}", topic_.name, partition,
                               lane.position, error.what()));
  }
  const consumer::ReadResult result =
      consumer::read_from({topic_.name, partition, batches.records.bytes, lane.end}, {lane.position},
                          std::move(batches.aborted), settings_, sink);
  CO_TRY(sink.flush());
  if (std::exchange(lane.position, result.position.offset) != result.position.offset) {
    lane.reports_deletion = true;
    last_progress_ = environment_.reactor.now();
  }
  co_return result.error ? fail(*result.error) : Result<>();
}

Task<Result<>> RangeConsumer::reset_position(std::int32_t partition) {
  Ranges log = {{partition}};
  CO_TRY(co_await set_bounds(kafka::kLatestTimestamp, &OffsetRange::end, log));
  CO_TRY(co_await set_bounds(kafka::kEarliestTimestamp, &OffsetRange::start, log));
  Lane& lane = lanes_.at(partition);
  const std::int64_t nearest = std::clamp(lane.position, log.front().start, log.front().end);
  const std::string name = fmt::format("{}-{}", topic_.name, partition);
  // A follower or an outdated leader has responded.
  if (nearest == lane.position) lane.broker = -1;
  if (nearest == lane.position) co_return Result<>();
  if (settings_.offset_reset == consumer::OffsetReset::kNone && range_.waits_for_topic)
    co_return fail(Errc::kOutOfRange,
                   fmt::format("Partition {} has no valid offset, and auto.offset.reset is none", name));
  if (nearest < lane.position) {
    const std::string why =
        fmt::format("Partition {} ends at offset {}, before offset {}", name, nearest, lane.position);
    if (range_.exits_at_end) co_return fail(Errc::kOutOfRange, why);
    environment_.warn(why + ". Continuing at its end.");
  } else if (lane.reports_deletion) {
    lost_offsets_ += std::min(nearest, lane.end) - lane.position;
    environment_.warn(fmt::format("Offsets {} to {} of {} were deleted. Continuing at offset {}.",
                                  lane.position, nearest - 1, name, nearest));
  }
  lane.position = nearest;
  co_return Result<>();
}

void RangeConsumer::report(const base::Error& error) {
  if (is_over()) return;
  if (may_pass(error)) return environment_.warn(error.what());
  failure_ = error;
}

}  // namespace penstock::cli
