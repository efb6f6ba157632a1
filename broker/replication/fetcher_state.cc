#include "broker/replication/fetcher_state.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>  // Ids in log lines.

#include "base/aio/backoff.h"
#include "base/limit_delay.h"
#include "base/work.h"
#include "broker/replication/logger.h"
#include "broker/replication/partition_set.h"
#include "kafka/record_batch.h"

namespace penstock::replication {

using kafka::ErrorCode;
using kafka::FetchRequest;
using kafka::Offset;

namespace {

// The first wait after a failure: a new leader that has not heard of its election yet has soon.
constexpr base::Duration kBackoffMin = base::milliseconds(20);
// A leader that sends damage may have read it badly once; one that goes on has it on its disk.
constexpr std::uint32_t kRefusalsMax = 5;
// Nothing wakes a fetcher when its throttle is raised or removed.
constexpr base::Duration kThrottleRecheck = base::seconds(1);
// A request that leaves out a flushing partition waits for at most this fraction of the flush's time so far.
constexpr int kFlushWaitDivisor = 4;

// Each running refetch takes memory, a thread of the blocking pool, and disk space for a second log.
constexpr std::size_t kRefetchesMax = 4;
// A refetch that waits for the disk is left out of a request, which must therefore return soon.
constexpr base::Duration kRefetchWaitMax = base::milliseconds(20);
// Each restart takes a connection to the leader, and downloads the indexes of one segment.
constexpr std::size_t kRestartsMax = 4;
// If no replica could skip its uploaded records for this long, the fetcher copies whole local logs instead.
// After as long again, new replicas try to skip once more.
constexpr base::Duration kSkipTimeout = base::seconds(60);
// The pause after a failed refetch starts at one second and doubles up to about an hour.
constexpr aio::Backoff kRefetchBackoff(base::seconds(1), base::seconds(4096));

// A follower without disk space still fetches, to learn the high watermark and the log start offset. It
// requests only enough bytes for transaction markers.
constexpr std::int32_t kFetchBytesWithoutSpace = 1024;

// While disk space is low, quiet partitions are examined this often, so that their leaders learn of a
// shortage.
constexpr base::Duration kShortageCheckInterval = base::seconds(1);

// Returns the control batches at the start of `records`.
base::ByteSpan leading_markers(base::ByteSpan records) {
  kafka::BatchCursor cursor(records);
  while (true) {
    const std::size_t end = cursor.position();
    const auto batch = cursor.next();
    if (!batch || !*batch || !(*batch)->is_control()) return records.first(end);
  }
}

// Drops the records for which the disk has no space, and returns whether there were any.
bool drop_refused_records(Partition& partition, LeaderData& data) {
  const base::ByteSpan markers = leading_markers(data.records);
  if (markers.size() == data.records.size() ||
      partition.disk_account().admit(std::ssize(data.records), partition.as_follower()->writer()))
    return false;
  data.records = markers;
  return true;
}

LeaderData data_of(const kafka::FetchResponse::PartitionData& answer) {
  return {.records = answer.records ? answer.records->bytes : base::ByteSpan(),
          .high_watermark = Offset(answer.high_watermark),
          .log_start_offset = Offset(answer.log_start_offset)};
}

}  // namespace

FetchClass fetch_class_of(const Partition& partition, bool keeps_up) {
  const bool is_bulk =
      (partition.is_out_of_sync_follower() && !keeps_up) || !partition.config().read_only_owner.empty();
  return is_bulk ? FetchClass::kBulk : FetchClass::kInSync;
}

FetcherState::FetcherState(PartitionSet& set, FetcherOptions options) : set_(set), options_(options) {}

bool FetcherState::add(const PartitionKey& key, std::string topic, kafka::LeaderEpoch epoch) {
  Followed& followed = followed_[key];
  reclassified_.insert(key);
  unsettled_->insert(key);
  if (!followed.topic.empty() && followed.epoch == epoch) return false;
  // During a refetch, the request in flight is for the copy, which is abandoned here.
  const kafka::LeaderEpoch first_epoch =
      followed.topic.empty() || followed.refetch ? epoch : followed.first_epoch;
  abandon_refetch(followed);
  followed = Followed{.topic = std::move(topic), .epoch = epoch, .first_epoch = first_epoch};
  return true;
}

void FetcherState::remove(const PartitionKey& key) {
  const auto known = followed_.find(key);
  if (known == followed_.end()) return;
  abandon_refetch(known->second);
  followed_.erase(known);
  if (session_.find(key) != nullptr) {
    unsettled_->insert(key);
  } else {
    unsettled_->erase(key);
  }
}

FetcherState::Released FetcherState::release_reclassified(base::MonoTime now) {
  Released released;
  std::erase_if(reclassified_, [&](const PartitionKey& key) {
    const auto known = followed_.find(key);
    const Partition* partition = known == followed_.end() ? nullptr : follower(key, known->second);
    if (partition == nullptr || known->second.fetch_class(*partition, now) == options_.fetch_class)
      return true;
    if (refetching_.contains(key) || known->second.needs_restart || restarts_running_.contains(key))
      return false;
    released.insert(followed_.extract(known));
    unsettled_->insert(key);
    return true;
  });
  return released;
}

void FetcherState::adopt(Released partitions) {
  for (const auto& [key, followed] : partitions) unsettled_->insert(key);
  followed_.merge(partitions);
}

FollowerPosition FetcherState::Followed::position(const Partition& partition) const {
  return refetch ? refetch->position(partition) : partition.as_follower()->position();
}

// A leader holds its high watermark for a replica that has caught up, even before that is in the ISR.
// A new leader's high watermark can be behind what it has compacted, but the start of its epoch cannot.
bool FetcherState::Followed::has_all_committed(const Partition& partition, Offset high_watermark) const {
  const Offset end = partition.log_end_offset();
  return high_watermark != kafka::kNoOffset && end >= high_watermark &&
         (partition.log().latest_epoch() == epoch || (epoch_start && end >= *epoch_start));
}

bool FetcherState::Followed::keeps_up(base::MonoTime now) const {
  return has_caught_up || caught_up_at > now - kJoinTime;
}

FetchClass FetcherState::Followed::fetch_class(const Partition& partition, base::MonoTime now) const {
  return fetch_class_of(partition, keeps_up(now));
}

Partition* FetcherState::follower(const PartitionKey& key, const Followed& followed) const {
  Partition* partition = set_.find(key);
  const bool is_following = partition != nullptr && partition->role() == Role::kFollower &&
                            partition->leader_epoch() == followed.epoch;
  return is_following ? partition : nullptr;
}

base::MonoTime FetcherState::due_of(const PartitionKey& key, const Followed& followed, base::MonoTime now) {
  if (followed.has_stopped || followed.needs_restart || followed.is_waiting_for_refetch())
    return base::MonoTime::max();
  const Partition* partition = follower(key, followed);
  if (partition == nullptr || partition->is_flush_awaited()) return base::MonoTime::max();
  const base::MonoTime free = is_throttled(*partition, followed, now)
                                  ? std::min(throttled_until(now), now + kThrottleRecheck)
                                  : base::MonoTime::min();
  return std::max({followed.not_before, not_before_, free});
}

base::MonoTime FetcherState::due(base::MonoTime now) {
  // A partition of the session is almost always ready, so the others are rarely visited.
  const auto usual = session_.is_empty() ? followed_.end() : followed_.find(session_.first());
  base::MonoTime due =
      usual == followed_.end() ? base::MonoTime::max() : due_of(usual->first, usual->second, now);
  for (const auto& [key, followed] : followed_) {
    if (due <= std::max(now, not_before_)) break;
    if (followed.not_before < due) due = std::min(due, due_of(key, followed, now));
  }
  return due;
}

// A fetch that leaves a partition out must return in time.
bool FetcherState::is_ready(const Partition& partition, Followed& followed, base::MonoTime now,
                            base::Duration& wait_max) {
  if (followed.is_waiting_for_refetch()) {
    if (followed.refetch) wait_max = std::min(wait_max, kRefetchWaitMax);
    return false;
  }
  if (followed.has_stopped || followed.is_out_of_range || followed.needs_restart) return false;
  if (partition.is_flush_awaited()) {
    if (!followed.flush_awaited_since) followed.flush_awaited_since = now;
    wait_max = std::min(wait_max, (now - *followed.flush_awaited_since) / kFlushWaitDivisor);
    return false;
  }
  followed.flush_awaited_since.reset();
  if (!is_throttled(partition, followed, now)) return true;
  const base::MonoTime unthrottled_at = throttled_until(now);
  if (unthrottled_at > now) wait_max = std::min(wait_max, unthrottled_at - now);
  return unthrottled_at <= now;
}

bool FetcherState::examine(const PartitionKey& key, base::MonoTime now, base::Duration& wait_max) {
  base::count_records();
  const auto known = followed_.find(key);
  if (known == followed_.end()) {
    session_.erase(key);
    return true;
  }
  Followed& followed = known->second;
  if (now < followed.not_before && !followed.is_out_of_range) {
    session_.erase(key);
    postponed_.emplace(followed.not_before, key);
    return true;
  }
  Partition* partition = follower(key, followed);
  if (partition == nullptr || !is_ready(*partition, followed, now, wait_max)) {
    session_.erase(key);
    return false;
  }
  if (session_.find(key) == nullptr && ++additions_ > kAdditionsMax) {
    postponed_.emplace(now, key);
    return true;
  }
  if (followed.fetch_class(*partition, now) != options_.fetch_class) reclassified_.insert(key);
  const FollowerPosition position = followed.position(*partition);
  FetchRequest::FetchPartition wanted;
  wanted.partition = key.partition.value();
  wanted.current_leader_epoch = position.leader_epoch.value();
  wanted.fetch_offset = position.fetch_offset.value();
  wanted.last_fetched_epoch = position.last_epoch.value();
  wanted.log_start_offset = position.log_start_offset.value();
  wanted.partition_max_bytes = options_.partition_bytes_max;
  if (is_throttled(*partition, followed, now)) {
    wanted.partition_max_bytes = set_.quotas()->follower.limit_response(wanted.partition_max_bytes);
    requests_throttled_ = true;
  } else if (!followed.has_caught_up) {
    requests_unthrottled_ = true;
  }
  if (followed.lacks_disk_space)
    followed.lacks_disk_space =
        !partition->disk_account().has_space(wanted.partition_max_bytes, partition->as_follower()->writer());
  if (followed.lacks_disk_space)
    wanted.partition_max_bytes = std::min(wanted.partition_max_bytes, kFetchBytesWithoutSpace);
  const DiskShortage shortage = partition->disk_account().shortage();
  wanted.disk_shortage = std::to_underlying(shortage);
  session_.set(key, followed.topic, wanted);
  // A leader need not mention a quiet partition in a new epoch, so has_caught_up can stay false in the ISR.
  const bool is_in_sync =
      options_.fetch_class == FetchClass::kInSync && !partition->is_out_of_sync_follower();
  // A throttle, a refetch or disk space can change what the next request must say without any response.
  if (followed.lacks_disk_space || shortage != DiskShortage::kNone) return false;
  if (followed.refetch || (!followed.has_caught_up && !is_in_sync)) return false;
  partition->changes().report_next_change(unsettled_);
  return true;
}

std::optional<FetchRequest> FetcherState::make_request(kafka::BrokerEpoch epoch, base::MonoTime now,
                                                       std::int64_t wall_ms) {
  if (now < not_before_) return std::nullopt;
  base::Duration wait_max = base::milliseconds(options_.wait_max_ms);
  requests_throttled_ = requests_unthrottled_ = false;
  const bool checks_shortages = now >= shortage_check_at_ && set_.disk_admission().is_low();
  additions_ = 0;
  if (checks_shortages) {
    shortage_check_at_ = now + kShortageCheckInterval;
    for (const auto& [key, followed] : followed_) {
      if (!examine(key, now, wait_max)) unsettled_->insert(key);
    }
  }
  std::erase_if(*unsettled_, [&](const PartitionKey& key) { return examine(key, now, wait_max); });
  while (additions_ < kAdditionsMax && !postponed_.empty() && postponed_.begin()->first <= now) {
    const PartitionKey key = postponed_.extract(postponed_.begin()).value().second;
    if (!examine(key, now, wait_max)) unsettled_->insert(key);
  }
  if (session_.is_empty()) return std::nullopt;
  if (!postponed_.empty()) wait_max = std::min(wait_max, postponed_.begin()->first - now);
  requested_ = {.monotonic = now, .wall_ms = wall_ms};
  FetchRequest request;
  request.replica_state = {.replica_id = options_.self.value(), .replica_epoch = epoch.value()};
  request.max_wait_ms =
      std::max(static_cast<std::int32_t>(std::chrono::ceil<base::milliseconds>(wait_max).count()), 1);
  request.min_bytes = options_.bytes_min;
  request.max_bytes = options_.response_bytes_max;
  if (requests_throttled_ && !requests_unthrottled_)
    request.max_bytes = set_.quotas()->follower.limit_response(request.max_bytes);
  session_.fill(request);
  return request;
}

void FetcherState::on_response(const kafka::FetchResponse& response, base::MonoTime now,
                               std::int64_t wall_ms) {
  if (!session_.on_response(response)) {
    const auto error = static_cast<ErrorCode>(response.error_code);
    logger.debug("Fetch session was reset: {}", kafka::error_name(error));
    const bool is_session_over = error == ErrorCode::kFetchSessionIdNotFound ||
                                 error == ErrorCode::kInvalidFetchSessionEpoch ||
                                 error == ErrorCode::kFetchSessionTopicIdError;
    // A second time in a row is no end of a session.
    if (!is_session_over || failures_ > 0) {
      not_before_ = now + aio::Backoff(kBackoffMin, options_.backoff_max).after(failures_);
    }
    ++failures_;
    return;
  }
  failures_ = 0;
  for (const auto& topic : response.responses) {
    for (const Answer& answer : topic.partitions) {
      take({.topic_id = topic.topic_id, .partition = kafka::PartitionId(answer.partition_index)}, answer,
           std::nullopt, now, wall_ms);
    }
  }
}

void FetcherState::on_slice(const ResponseSlice& slice, base::MonoTime now, std::int64_t wall_ms) {
  session_.note_served(slice.key);
  take(slice.key, slice.data, slice.from, now, wall_ms);
}

void FetcherState::on_no_response(base::MonoTime now, bool is_failure) {
  session_.on_failure();
  if (!is_failure) return;
  not_before_ = now + aio::Backoff(kBackoffMin, options_.backoff_max).after(failures_);
  ++failures_;
}

void FetcherState::take(const PartitionKey& key, const Answer& answer, std::optional<Offset> from,
                        base::MonoTime now, std::int64_t wall_ms) {
  const auto known = followed_.find(key);
  const FollowerSession::Wanted* asked = session_.find(key);
  if (known == followed_.end() || asked == nullptr) return;
  unsettled_->insert(key);
  Followed& followed = known->second;
  Partition* partition = follower(key, followed);
  if (partition == nullptr) return;
  // A reassignment can raise the epoch without changing the leader. The data in flight is then applied as if
  // it had arrived before the metadata, and the next fetch checks for divergence. Fetching records again on a
  // full link could outlast a leader handover, and a session reports a new offset only once.
  const bool is_diverging = answer.diverging_epoch.epoch >= 0 || answer.diverging_epoch.end_offset >= 0;
  const bool has_data = answer.error_code == 0 && !is_diverging;
  const kafka::LeaderEpoch oldest_epoch = has_data ? followed.first_epoch : followed.epoch;
  if (asked->partition.current_leader_epoch < oldest_epoch.value()) return;
  if (from.value_or(Offset(asked->partition.fetch_offset)) != followed.position(*partition).fetch_offset)
    return;
  // An earlier slice may have started a truncation, which must be saved before the next append.
  if (from && partition->is_truncation_unsaved()) return;
  if (followed.refetch)
    return take_refetched(*partition, followed, answer, {.monotonic = now, .wall_ms = wall_ms});
  switch (const auto error = static_cast<ErrorCode>(answer.error_code)) {
    case ErrorCode::kNone:
      if (is_diverging) {
        truncate(*partition, followed, answer, now);
      } else {
        take_records(*partition, followed, answer, now, wall_ms);
      }
      set_.start_background_work(*partition);
      break;
    case ErrorCode::kOffsetOutOfRange:
      followed.is_out_of_range = true;
      break;
    case ErrorCode::kOffsetMovedToTieredStorage:
      schedule_restart(key, followed);
      break;
    default:
      logger.debug("Fetch for partition {} failed: the leader returned {}", partition->name(),
                   kafka::error_name(error));
      back_off(followed, now);
  }
}

bool FetcherState::skips_uploaded_records(const Partition& partition, const Followed& followed) const {
  const storage::Log& log = partition.log();
  if (!log.config().is_tiered || !set_.skips_uploaded_records() || followed.has_skipped) return false;
  // Producers may already be waiting for a replica that has caught up.
  if (followed.has_caught_up || set_.reactor().now() < skips_paused_until_) return false;
  return log.local_start_offset() == log.log_end_offset() && !log.config().may_be_compacted() &&
         partition.is_out_of_sync_follower();
}

void FetcherState::schedule_restart(const PartitionKey& key, Followed& followed) {
  followed.needs_restart = true;
  followed.has_caught_up = false;
  restarts_waiting_.insert(key);
}

void FetcherState::take_records(Partition& partition, Followed& followed, const Answer& answer,
                                base::MonoTime now, std::int64_t wall_ms) {
  LeaderData data = data_of(answer);
  if (!data.records.empty() && skips_uploaded_records(partition, followed))
    return schedule_restart(partition.key(), followed);
  const bool is_refused = drop_refused_records(partition, data);
  if (!data.records.empty() && partition.log().is_cold(wall_ms)) {
    // Asked again, the leader sends the same.
    set_.wake(partition);
    return back_off(followed, now);
  }
  const bool appends = !partition.as_follower()->unconfirmed_gap();
  if (appends && !check_gaps(partition, followed, data, {.monotonic = now, .wall_ms = wall_ms})) return;
  const base::Result<> taken = partition.run_as_follower(&Follower::append_from_leader, data, wall_ms);
  if (!taken && storage::is_retriable_append_error(taken.error())) {
    logger.warn("{}: {}", partition.name(), taken.error().what());
    return back_off(followed, now);
  }
  if (!taken) return refuse(partition, followed, taken.error(), now);
  spend_quota(partition, followed, data, now);
  followed.refusals = 0;
  if (is_refused) {
    followed.lacks_disk_space = true;
    back_off(followed, now);
  } else if (!followed.lacks_disk_space || !data.records.empty()) {
    followed.failures = 0;
  }
  followed.has_caught_up = partition.as_follower()->position().fetch_offset >= data.high_watermark;
  if (followed.has_caught_up) followed.caught_up_at = now;
  if (followed.fetch_class(partition, now) != options_.fetch_class) reclassified_.insert(partition.key());
  // Until a record of its own epoch is committed, a leader's high watermark can be far behind.
  if (followed.has_caught_up && partition.log().latest_epoch() == followed.epoch)
    followed.gaps.on_caught_up(requested_);
}

void FetcherState::spend_quota(const Partition& partition, const Followed& followed, const LeaderData& data,
                               base::MonoTime now) {
  if (set_.quotas() == nullptr || !partition.is_throttled_as_follower() || data.records.empty()) return;
  using enum ReplicationThrottle::Traffic;
  const bool is_catching_up = is_throttled(partition, followed, now);
  set_.quotas()->follower.spend(is_catching_up ? kCatchUp : kInSync, std::ssize(data.records), now);
  if (is_catching_up) throttle_turn_.end();
}

bool FetcherState::check_gaps(Partition& partition, Followed& followed, const LeaderData& data,
                              GapGuard::Time received) {
  const storage::LogConfig& config = partition.log().config();
  // In a log that is not compacted a gap is corruption on the leader, whose log must not replace this one.
  if (!config.may_be_compacted() && !followed.refetch) return true;
  const LogRefetch* refetch = followed.refetch.get();
  const Offset end = followed.position(partition).fetch_offset;
  // An open transaction outlives its records when retention deletes them, and still needs its marker.
  const bool is_log_empty = partition.log_start_offset() == end && !partition.log().oldest_transaction();
  // A mirror or a restore appends the gaps of its source, and needs this replica to commit them.
  const bool is_current = refetch == nullptr && followed.has_all_committed(partition, data.high_watermark);
  GapGuard::Response response{.requested = requested_,
                              .received = received,
                              .has_gap = !is_current && has_offset_gap(data.records, end),
                              .is_log_empty = refetch != nullptr ? refetch->is_empty() : is_log_empty,
                              .delete_retention_ms = config.compaction.delete_retention_ms,
                              .replica_lag_max = partition.config().replica_lag_max};
  if (response.has_gap && refetch == nullptr)
    response.appended_after_ms = partition.as_follower()->newest_append_lower_bound_ms();
  const GapGuard::Verdict verdict = followed.gaps.check(response);
  if (verdict == GapGuard::Verdict::kAppendSlowCopy) {
    logger.warn(
        "Copying {} from broker {} is taking longer than half of delete.retention.ms ({}). If that broker "
        "runs Apache Kafka or the copy was interrupted, this replica can miss tombstones; raise "
        "delete.retention.ms.",
        partition.name(), partition.leader(), response.delete_retention_ms);
  }
  if (verdict != GapGuard::Verdict::kRefetch) return true;
  logger.warn(
      "Refetching {} from broker {}: the leader has compacted records after offset {}, and tombstones or "
      "transaction markers among them may have expired (delete.retention.ms={})",
      partition.name(), partition.leader(), end, response.delete_retention_ms);
  abandon_refetch(followed);
  followed.refetch_from = data.log_start_offset;
  followed.has_caught_up = false;
  refetching_.insert(partition.key());
  return false;
}

void FetcherState::take_refetched(Partition& partition, Followed& followed, const Answer& answer,
                                  GapGuard::Time received) {
  const auto error = static_cast<ErrorCode>(answer.error_code);
  // The leader's retention has overtaken the copy. A normal fetch finds out what to do next.
  if (error == ErrorCode::kOffsetOutOfRange || error == ErrorCode::kOffsetMovedToTieredStorage)
    abandon_refetch(followed);
  if (error != ErrorCode::kNone) return back_off(followed, received.monotonic);
  if (followed.refetch->is_probing()) {
    if (answer.diverging_epoch.end_offset < 0) return back_off(followed, received.monotonic);
    followed.epoch_start = Offset(answer.diverging_epoch.end_offset);
    return followed.refetch->set_epoch_start(*followed.epoch_start);
  }
  const LeaderData data = data_of(answer);
  spend_quota(partition, followed, data, received.monotonic);
  if (followed.has_all_committed(partition, data.high_watermark)) {
    logger.info("Cancelled the refetch of {}, because this replica has all committed records",
                partition.name());
    return abandon_refetch(followed);
  }
  if (!check_gaps(partition, followed, data, received)) return;
  if (followed.refetch->take(data)) {
    followed.failures = 0;
  } else if (!data.records.empty()) {
    back_off(followed, received.monotonic);  // The leader's high watermark has to advance first.
  }
}

void FetcherState::abandon_refetch(Followed& followed) {
  if (const auto refetch = std::exchange(followed.refetch, nullptr)) refetch->cancel();
  followed.refetch_from.reset();
  followed.gaps.forget_copy();
}

void FetcherState::finish_refetch(const Partition& partition, Followed& followed, base::MonoTime now) {
  const base::Result<> outcome = *followed.refetch->outcome();
  if (outcome) {
    followed.refetch.reset();
    followed.refetch_failures = 0;
    return;
  }
  abandon_refetch(followed);
  const base::Duration pause = kRefetchBackoff.after(followed.refetch_failures++);
  followed.not_before = now + pause;
  logger.warn(
      "Failed to refetch {} from broker {}: {}; the replica keeps its log and stays out of sync; retrying in "
      "{} s",
      partition.name(), partition.leader(), outcome.error().what(), pause / base::seconds(1));
}

std::vector<std::shared_ptr<LogRefetch>> FetcherState::update_refetches(base::MonoTime now) {
  std::size_t running = 0;
  std::erase_if(refetching_, [&](const PartitionKey& key) {
    const auto known = followed_.find(key);
    if (known == followed_.end()) return true;
    Followed& followed = known->second;
    const Partition* partition = follower(key, followed);
    if (partition == nullptr) {
      abandon_refetch(followed);
    } else if (followed.refetch && followed.refetch->outcome()) {
      finish_refetch(*partition, followed, now);
    }
    if (followed.refetch) ++running;
    return !followed.refetch && !followed.refetch_from;
  });
  std::vector<std::shared_ptr<LogRefetch>> started;
  for (const PartitionKey& key : refetching_) {
    if (running + started.size() >= kRefetchesMax) break;
    Followed& followed = followed_.at(key);
    const auto from = std::exchange(followed.refetch_from, std::nullopt);
    if (!from) continue;
    followed.refetch = std::make_shared<LogRefetch>(set_, *set_.find(key), *from);
    started.push_back(followed.refetch);
  }
  return started;
}

void FetcherState::cancel_refetches() {
  for (auto& [key, followed] : followed_) abandon_refetch(followed);
}

std::vector<TieredRestart> FetcherState::take_restarts() {
  std::vector<TieredRestart> started;
  for (auto key = restarts_waiting_.begin();
       key != restarts_waiting_.end() && restarts_running_.size() < kRestartsMax;) {
    // The restart of an earlier leader epoch has to end first.
    if (restarts_running_.contains(*key)) {
      ++key;
      continue;
    }
    const auto known = followed_.find(*key);
    if (known != followed_.end() && known->second.needs_restart) {
      const Partition* partition = follower(*key, known->second);
      started.push_back({*key, known->second.topic, options_.self, known->second.epoch,
                         partition != nullptr && skips_uploaded_records(*partition, known->second)});
      restarts_running_.insert(*key);
    }
    key = restarts_waiting_.erase(key);
  }
  return started;
}

void FetcherState::on_restart_ended(const TieredRestart& restart, const base::Result<>& outcome,
                                    base::MonoTime now) {
  restarts_running_.erase(restart.key);
  const auto known = followed_.find(restart.key);
  if (known == followed_.end() || known->second.epoch != restart.leader_epoch) return;
  Followed& followed = known->second;
  followed.needs_restart = false;
  if (restart.skips_uploaded_records) {
    followed.has_skipped = outcome.has_value();
    const base::MonoTime since = skips_failing_since_.value_or(now);
    if (!outcome && now - since > kSkipTimeout) skips_paused_until_ = now + kSkipTimeout;
    skips_failing_since_ = outcome || now < skips_paused_until_ ? std::nullopt : std::optional(since);
  }
  // During a long pause, the leader's local retention could pass the new end of this log again.
  if (outcome) followed.failures = 0;
  back_off(followed, now);
  // The first attempts often precede the remote log metadata.
  if (outcome || followed.failures < kRefusalsMax) return;
  logger.warn(
      "Failed to restart the log of {}-{} from remote storage: {}; the replica stays out of sync and "
      "retries{}",
      restart.topic, restart.key.partition, outcome.error().what(),
      restart.skips_uploaded_records ? " for a minute, and then copies the leader's local log" : "");
}

bool FetcherState::is_throttled(const Partition& partition, const Followed& followed,
                                base::MonoTime now) const {
  return set_.quotas() != nullptr && partition.is_out_of_sync_follower() && !followed.keeps_up(now) &&
         partition.is_throttled_as_follower();
}

base::MonoTime FetcherState::throttled_until(base::MonoTime now) {
  const base::MonoTime due = throttle_turn_.due(set_.quotas()->follower.ready_at());
  base::count_delay(base::Limit::kFollowerReplicationThrottle, throttle_turn_.take_delay(now));
  return due;
}

void FetcherState::truncate(Partition& partition, Followed& followed, const Answer& answer,
                            base::MonoTime now) {
  const FollowerPosition before = partition.as_follower()->position();
  const base::Result<> truncated = partition.run_as_follower(
      &Follower::truncate_to_agreement, {.epoch = kafka::LeaderEpoch(answer.diverging_epoch.epoch),
                                         .end_offset = Offset(answer.diverging_epoch.end_offset)});
  if (!truncated) return refuse(partition, followed, truncated.error(), now);
  const FollowerPosition after = partition.as_follower()->position();
  if (after.fetch_offset == before.fetch_offset && after.last_epoch == before.last_epoch) {
    refuse(partition, followed,
           base::Error(base::Errc::kCorrupt,
                       "the leader reported a diverging epoch, but there is nothing to truncate"),
           now);
  }
}

void FetcherState::back_off(Followed& followed, base::MonoTime now) const {
  followed.not_before = now + aio::Backoff(kBackoffMin, options_.backoff_max).after(followed.failures);
  ++followed.failures;
}

void FetcherState::refuse(const Partition& partition, Followed& followed, const base::Error& error,
                          base::MonoTime now) {
  back_off(followed, now);
  followed.has_stopped = ++followed.refusals >= kRefusalsMax;
  logger.error("Failed to replicate partition {} from leader {}: {}{}", partition.name(), partition.leader(),
               error.what(),
               followed.has_stopped ? "; this replica stops fetching until the next leader epoch" : "");
}

bool FetcherState::has_lookups() const {
  return std::ranges::any_of(*unsettled_, [this](const PartitionKey& key) {
    const auto known = followed_.find(key);
    return known != followed_.end() && known->second.is_out_of_range;
  });
}

kafka::ListOffsetsRequest FetcherState::make_lookup(std::int64_t timestamp) const {
  kafka::ListOffsetsRequest request;
  request.replica_id = options_.self.value();
  for (const auto& [key, followed] : followed_) {
    if (!followed.is_out_of_range) continue;
    if (request.topics.empty() || request.topics.back().name != followed.topic) {
      request.topics.emplace_back().name = followed.topic;
    }
    auto& partition = request.topics.back().partitions.emplace_back();
    partition.partition_index = key.partition.value();
    partition.current_leader_epoch = followed.epoch.value();
    partition.timestamp = timestamp;
  }
  return request;
}

namespace {

std::optional<Offset> offset_in(const std::optional<kafka::ListOffsetsResponse>& response,
                                const std::string& topic, std::int32_t partition) {
  if (!response) return std::nullopt;
  for (const auto& data : response->topics) {
    if (data.name != topic) continue;
    for (const auto& row : data.partitions) {
      if (row.partition_index == partition && row.error_code == 0 && row.offset >= 0) {
        return Offset(row.offset);
      }
    }
  }
  return std::nullopt;
}

}  // namespace

void FetcherState::on_lookups(const std::optional<kafka::ListOffsetsResponse>& earliest,
                              const std::optional<kafka::ListOffsetsResponse>& latest, base::MonoTime now) {
  for (auto& [key, followed] : followed_) {
    if (!followed.is_out_of_range) continue;
    const std::int32_t index = key.partition.value();
    restart(key, followed, offset_in(earliest, followed.topic, index),
            offset_in(latest, followed.topic, index), now);
  }
}

void FetcherState::restart(const PartitionKey& key, Followed& followed, std::optional<Offset> earliest,
                           std::optional<Offset> latest, base::MonoTime now) {
  followed.is_out_of_range = false;
  Partition* partition = follower(key, followed);
  if (partition == nullptr) return;
  // Each time later: a leader whose answers contradict each other is not asked in a circle.
  back_off(followed, now);
  if (!earliest || !latest || *earliest > *latest) return;
  if (const auto restarted = partition->run_as_follower(&Follower::restart_within, *earliest, *latest);
      !restarted) {
    return refuse(*partition, followed, restarted.error(), now);
  }
  set_.start_background_work(*partition);
}

}  // namespace penstock::replication
