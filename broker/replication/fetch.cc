#include "broker/replication/fetch.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include "base/aio/sleep.h"
#include "base/limit_delay.h"
#include "base/work.h"
#include "broker/replication/disk_reads.h"
#include "broker/replication/partition_set.h"
#include "broker/replication/remote_tier.h"
#include "broker/replication/replica_manager.h"
#include "broker/replication/scatter.h"

namespace penstock::replication {

namespace {

// How often a read that waits for the disk begins anew, when its log was truncated or cleaned meanwhile.
constexpr int kColdReadsMax = 3;
// With some records in hand, no more are read from a disk that takes so long.
constexpr base::Duration kColdReadMax = base::seconds(1);
// Who waits so long for others to read asks again. Its client may have given up otherwise, and be served all
// the same.
constexpr base::Duration kPlaceWaitMax = base::seconds(10);
constexpr base::Duration kMixedWaitMax = base::milliseconds(50);

bool is_cold(const FetchOutcome& outcome) { return outcome.read.cold != nullptr; }
bool has_bytes(const FetchOutcome& outcome) { return outcome.read.records.size() > 0; }

// As in Kafka, the bytes that are readable count towards fetch.min.bytes, not only those that are returned. A
// read that stopped early could return no more after a wait, so it counts as its limit. A reader that is a
// segment behind does not wait.
std::int64_t readable_bytes(const FetchOutcome& outcome) {
  const auto size = static_cast<std::int64_t>(outcome.read.records.size());
  if (size > 0 && outcome.read.is_in_older_segment) return INT32_MAX;
  return size > 0 && outcome.read.is_partial ? std::max<std::int64_t>(size, outcome.bytes_max) : size;
}

// The answer to a consumer that has a nearer replica: no records, and who it is.
ReadOutcome redirect(const Partition& partition, kafka::NodeId reader) {
  ReadOutcome outcome;
  outcome.preferred_reader = reader;
  outcome.high_watermark = partition.high_watermark();
  outcome.last_stable_offset = partition.readable_end(Isolation::kReadCommitted);
  outcome.log_start_offset = partition.log_start_offset();
  return outcome;
}

}  // namespace

// A follower that has lost its leader still serves the records that it has, because the leader may be down.
bool is_stale_follower(const PartitionSet& set, const Partition& partition, const ReadRequest& request) {
  return partition.is_out_of_sync_follower() || (set.is_leader_lost(partition.leader()) &&
                                                 request.offset >= partition.readable_end(request.isolation));
}

FetchShare::FetchShare(PartitionSet& set, std::vector<FetchItem> items, OnChange on_change)
    : set_(set), items_(std::move(items)), on_change_(std::move(on_change)) {}

void FetchShare::add(std::vector<FetchItem> items) {
  if (items.empty()) return;
  items_.insert(items_.end(), std::make_move_iterator(items.begin()), std::make_move_iterator(items.end()));
  watches_.reset();
}

void FetchShare::arm() {
  if (!watches_) watches_ = std::make_unique<Watch[]>(items_.size());
  changed_bytes_ = 0;
  wanted_bytes_ = 1;
  for (std::size_t i = 0; i < items_.size(); ++i) {
    Watch& watch = watches_[i];
    watch.bytes_wanted = 1;
    watch.bytes_seen = 0;
    if (watch.is_waiting()) continue;
    watch.share = this;
    watch.isolation = items_[i].request.isolation;
    watch.hears_of_commits = items_[i].known_high_watermark != kafka::kNoOffset;
    if (Partition* partition = set_.find(items_[i].key)) partition->changes().add(watch);
  }
}

void FetchShare::changed(std::int64_t bytes, bool must_answer) {
  // What must be answered is found by the read that follows; any number of bytes makes it happen.
  changed_bytes_ = must_answer ? kMustAnswerBytes : changed_bytes_ + bytes;
  announce_if_enough();
}

void FetchShare::want(std::int64_t bytes) {
  if (!watches_) return;
  wanted_bytes_ = bytes;
  if (items_.size() == 1) {
    // The partition counts; this share is not even looked at before it is enough.
    changed_bytes_ += std::exchange(watches_[0].bytes_seen, 0);
    watches_[0].bytes_wanted = std::max<std::int64_t>(bytes - changed_bytes_, 1);
  }
  announce_if_enough();
}

void FetchShare::announce_if_enough() {
  if (changed_bytes_ < wanted_bytes_ || std::exchange(is_change_posted_, true)) return;
  // All appends of this turn of the loop wake the reader once.
  set_.reactor().post([self = shared_from_this()] {
    self->is_change_posted_ = false;
    if (!self->is_closed_) self->on_change_(std::exchange(self->changed_bytes_, 0));
  });
}

void FetchShare::close() {
  is_closed_ = true;
  watches_.reset();
}

FetchOutcome FetchShare::read_item(std::size_t i, Budget& budget) {
  const FetchItem& item = items_[i];
  FetchOutcome outcome;
  Partition* partition = set_.find(item.key);
  if (partition == nullptr) {
    outcome.read.error = kafka::ErrorCode::kNotLeaderOrFollower;
    return outcome;
  }
  ReadRequest request = item.request;
  request.is_one_batch_guaranteed = !budget.has_records;
  request.bytes_max = static_cast<std::int32_t>(std::min<std::int64_t>(request.bytes_max, budget.bytes_left));
  if (is_throttled(*partition, item)) {
    outcome.traffic = ReplicationThrottle::Traffic::kCatchUp;
    request.bytes_max = set_.quotas()->leader.limit_response(request.bytes_max);
  }
  if (withhold(outcome)) {
    request.bytes_max = 0;
    request.is_one_batch_guaranteed = false;
  }
  outcome.bytes_max = request.bytes_max;
  if (!item.rack.empty() && partition->role() == Role::kLeader) {
    outcome.read.preferred_reader = partition->as_leader()->preferred_reader(item.rack, request.offset);
  }
  if (outcome.read.preferred_reader != kafka::kNoNode) {
    outcome.read = redirect(*partition, outcome.read.preferred_reader);
  } else if (!item.rack.empty() && is_stale_follower(set_, *partition, request)) {
    // This error makes a rack-aware consumer return to the leader.
    outcome.read.error = kafka::ErrorCode::kNotLeaderOrFollower;
  } else {
    outcome.read = partition->read(request);
    if (outcome.read.remote) read_remote(*partition, outcome);
  }
  if (item.follower.node != kafka::kNoNode) note_follower(*partition, i, outcome);
  outcome.is_provisional =
      request.isolation == Isolation::kLogEnd &&
      std::min(request.offset, outcome.read.high_watermark) < partition->log_end_offset();
  outcome.leader = partition->leader();
  outcome.leader_epoch = partition->leader_epoch();
  const auto bytes = static_cast<std::int64_t>(outcome.read.records.size());
  budget.bytes_left = std::max<std::int64_t>(budget.bytes_left - bytes, 0);
  budget.has_records = budget.has_records || bytes > 0 || outcome.read.cold;
  return outcome;
}

// The fetch parks as usual during a download, so a slow object store never delays its other partitions.
void FetchShare::read_remote(Partition& partition, FetchOutcome& outcome) {
  RemoteTier* tier = set_.remote_tier();
  using Polled = std::optional<base::Result<storage::ReadResult>>;
  Polled result = tier != nullptr
                      ? tier->poll_read(partition, *outcome.read.remote)
                      : Polled(base::fail(base::Errc::kUnsupported, "this broker has no tiered storage"));
  if (!result) {
    outcome.read.remote.reset();
    outcome.is_downloading = true;
    return;
  }
  // Waiting for fetch.min.bytes would discard the records and download them again.
  outcome.has_more = !*result || (*result)->records.size() > 0;
  const bool is_current = partition.finish_remote_read(outcome.read, std::move(*result));
  BASE_ASSERT(is_current, "the log cannot change within one turn");
}

// Only a fetch without complaint proves that the follower has what it says: an old epoch or a log that parts
// from ours does not.
void FetchShare::note_follower(Partition& partition, std::size_t i, FetchOutcome& outcome) {
  const FetchItem& item = items_[i];
  ReadOutcome& read = outcome.read;
  if (!read.is_ok()) return;
  if (const Leader* leader = partition.as_leader();
      leader == nullptr || !leader->isr().has_follower(item.follower.node)) {
    // A reassignment that we have not heard of yet, or nobody's replica.
    const bool has_epoch = item.request.current_leader_epoch != kafka::kNoLeaderEpoch;
    read = {};
    read.error = has_epoch ? kafka::ErrorCode::kUnknownLeaderEpoch : kafka::ErrorCode::kNotLeaderOrFollower;
    return;
  }
  if (read.diverging) return;
  if (i >= noted_items_) set_.on_follower_fetch(partition, item.follower);
  // This fetch may have shown that the follower keeps up. The withheld records are then read again at once.
  if (outcome.throttled_until != base::MonoTime::max() && !is_throttled(partition, item))
    outcome.throttled_until = set_.reactor().now();
  read.high_watermark = partition.high_watermark();
  outcome.has_high_watermark_news =
      item.known_high_watermark != kafka::kNoOffset && read.high_watermark > item.known_high_watermark;
  spend_quota(partition, item, outcome);
}

void FetchShare::spend_quota(const Partition& partition, const FetchItem& item, FetchOutcome& outcome) {
  if (item.follower.node == kafka::kNoNode || set_.quotas() == nullptr) return;
  if (!partition.is_throttled_as_leader()) return;
  outcome.charged = &set_.quotas()->leader;
  outcome.charged->spend(outcome.traffic, static_cast<std::int64_t>(outcome.read.records.size()),
                         set_.reactor().now());
  if (outcome.traffic == ReplicationThrottle::Traffic::kCatchUp && has_bytes(outcome)) throttle_turn_.end();
}

bool FetchShare::is_throttled(const Partition& partition, const FetchItem& item) const {
  return item.follower.node != kafka::kNoNode && set_.quotas() != nullptr &&
         partition.is_throttled_as_leader() && item.request.offset < partition.log_end_offset() &&
         !(partition.role() == Role::kLeader &&
           partition.as_leader()->is_awaited(item.follower.node, set_.reactor().now()));
}

bool FetchShare::withhold(FetchOutcome& outcome) {
  if (outcome.traffic != ReplicationThrottle::Traffic::kCatchUp) return false;
  const base::MonoTime now = set_.reactor().now();
  const base::MonoTime due = throttle_turn_.due(set_.quotas()->leader.ready_at());
  base::count_delay(base::Limit::kLeaderReplicationThrottle, throttle_turn_.take_delay(now));
  if (due > now) outcome.throttled_until = due;
  return due > now;
}

aio::Task<std::vector<FetchOutcome>> FetchShare::read(std::int64_t bytes_max, bool is_armed) {
  if (is_armed) arm();
  Budget budget{.bytes_left = bytes_max};
  std::vector<FetchOutcome> outcomes;
  outcomes.reserve(items_.size());
  base::count_records(items_.size());
  for (std::size_t i = 0; i < items_.size(); ++i) outcomes.push_back(read_item(i, budget));
  noted_items_ = items_.size();
  for (int i = 0; i < kColdReadsMax && std::ranges::any_of(outcomes, is_cold); ++i)
    co_await read_cold(outcomes, budget);
  for (FetchOutcome& outcome : outcomes) {
    if (!outcome.read.cold) continue;
    // Its log changes faster than it is read: the reader asks again.
    outcome.read = {};
    outcome.read.error = kafka::ErrorCode::kNotLeaderOrFollower;
  }
  co_return outcomes;
}

// One after the other, and not for longer than readers wait: those who want much old data share the places.
// Records that are in hand wait for none of the places, or for a consumer a moment. A follower that lags with
// some partitions is back soon for those that it has in sync, and does not queue behind those who copy
// everything: it takes the places of loads, which are few.
aio::Task<> FetchShare::read_cold(std::vector<FetchOutcome>& outcomes, Budget& budget) {
  const bool is_consumer = items_.front().follower.node == kafka::kNoNode;
  const auto is_in_sync = [this](const FetchItem& item) {
    const Leader* leader = set_.find_leader(item.key);
    return leader != nullptr && leader->isr().is_in_sync(item.follower.node);
  };
  const bool is_mixed = !is_consumer && std::ranges::any_of(items_, is_in_sync);
  const auto places = is_consumer ? &DiskReads::consumers
                      : is_mixed  ? &DiskReads::loads
                                  : &DiskReads::followers;
  const base::Duration patience = is_mixed ? kMixedWaitMax : kPlaceWaitMax;
  const base::MonoTime begin = set_.reactor().now();
  const base::MonoTime until = begin + kColdReadMax;
  std::vector<std::unique_ptr<ColdRead>> left_out;
  bool has_records = std::ranges::any_of(outcomes, has_bytes);
  for (std::size_t i = 0; i < outcomes.size(); ++i) {
    ReadOutcome& read = outcomes[i].read;
    if (!read.cold) continue;
    const bool is_full = budget.bytes_left == 0 && !read.cold->request.is_one_batch_required;
    // An earlier partition's records may have used up the throttle.
    if (is_full || (has_records && (set_.reactor().now() >= until || withhold(outcomes[i])))) {
      left_out.push_back(std::move(read.cold));
      outcomes[i].has_more = true;
      continue;
    }
    auto run = [&read, left = budget.bytes_left]() -> base::Result<std::int64_t> {
      return read.cold->run(left);
    };
    const base::MonoTime place_until = !has_records || is_mixed ? begin + patience
                                       : is_consumer            ? until
                                                                : begin;
    const auto bytes =
        co_await run_read(set_.disk_reads(), places, set_.reactor(), std::move(run), place_until);
    if (!bytes) {
      left_out.push_back(std::move(read.cold));
      outcomes[i].has_more = bytes.error().code() == base::Errc::kTimedOut;
      if (!outcomes[i].has_more) read.error = kafka::ErrorCode::kNotLeaderOrFollower;
      continue;
    }
    budget.bytes_left = std::max<std::int64_t>(budget.bytes_left - *bytes, 0);
    has_records |= *bytes > 0;
    Partition* partition = set_.find(items_[i].key);
    if (partition != nullptr && partition->finish_read(read)) {
      spend_quota(*partition, items_[i], outcomes[i]);
    } else {
      budget.has_records = std::ranges::any_of(outcomes, has_bytes);
      outcomes[i] = read_item(i, budget);
    }
  }
  // What they hold may be the last of a removed file.
  if (!left_out.empty()) set_.reactor().run_blocking([held = std::move(left_out)] {}, [] {});
}

namespace {

using kafka::ErrorCode;

// What the shares tell the fetch, on its home reactor. Outlives the fetch when word is still under way.
struct Signal {
  std::int64_t bytes = 0;
  std::optional<aio::Completion<bool>> waiter;
  std::vector<bool> changed_parts;

  void part_changed(std::size_t part, std::int64_t more) {
    changed_parts[part] = true;
    changed(more);
  }
  void changed(std::int64_t more) {
    bytes = std::min(bytes + more, kMustAnswerBytes);
    if (waiter) waiter->set(true);
  }
};

class Gather {
 public:
  Gather(ReplicaManager& replicas, aio::Reactor& home, FetchPlan plan)
      : replicas_(replicas), home_(home), plan_(std::move(plan)), signal_(std::make_shared<Signal>()) {
    add(std::move(plan_.items));
    if (plan_.idle)
      idle_ticket_ =
          plan_.idle->changes().listen([signal = signal_](std::int64_t bytes) { signal->changed(bytes); });
  }

  bool may_wait() const { return home_.now() < plan_.deadline && !plan_.interrupted.is_cancelled(); }
  bool can_change() const { return plan_.idle ? !plan_.idle->is_closed() : !parts_.empty(); }

  aio::Task<> read(bool is_armed) {
    signal_->bytes = 0;
    if (plan_.idle) add(plan_.take_woken());
    // A fetch that waits for its first byte is woken by any readable record, so the other parts have none.
    // One that waits for more is woken once they have enough together, which not all of them have announced.
    const bool reads_all = !is_armed || plan_.bytes_min > 1;
    std::vector<DuePart> due;
    due.reserve(parts_.size());
    for (std::size_t i = 0; i < parts_.size(); ++i) {
      if (reads_all || parts_[i].is_provisional || !parts_[i].items.empty() || signal_->changed_parts[i])
        due.push_back({parts_[i].reactor, i});
    }
    signal_->changed_parts.assign(parts_.size(), false);
    co_await scatter(home_, due, [this, is_armed](DuePart& part) { return read_part(part.index, is_armed); });
    merge();
  }

  bool is_satisfied() const {
    return must_answer_ || bytes_ >= plan_.bytes_min || (plan_.idle && plan_.idle->changes().has_deferred());
  }

  // Until enough changed, a throttle or the deadline ends, or the reader has gone.
  aio::Task<> wait(const aio::CancelToken& disconnected) {
    const std::int64_t wanted = std::max<std::int64_t>(plan_.bytes_min - bytes_, 1);
    std::int64_t each = 1;
    while (signal_->bytes < wanted) {
      // As long as no reactor has its part of what is missing, all together do not have it.
      const auto parts = std::max<std::int64_t>(std::ssize(parts_) + (plan_.idle ? 1 : 0), 1);
      const std::int64_t missing = wanted - signal_->bytes;
      if (const std::int64_t part = (missing + parts - 1) / parts; part != std::exchange(each, part))
        want(part);
      const aio::Completion<bool> done;
      signal_->waiter = done;
      const aio::TimerId timer = home_.call_at(read_again_at_, [done] { done.set(false); });
      const auto registration = disconnected.on_cancel([done] { done.set(false); });
      const auto interruption = plan_.interrupted.on_cancel([done] { done.set(false); });
      const bool has_changed = co_await done.wait();
      home_.cancel(timer);
      signal_->waiter.reset();
      if (!has_changed) co_return;
    }
  }

  void close() {
    if (plan_.idle) plan_.idle->changes().stop_listening(idle_ticket_);
    for (Part& part : parts_) {
      if (!part.share) continue;
      if (part.reactor == &home_) {
        part.share->close();
      } else {
        part.reactor->post([share = std::move(part.share)] { share->close(); });
      }
    }
  }

  std::vector<FetchOutcome> take() { return std::move(outcomes_); }

 private:
  struct Part {
    aio::Reactor* reactor = nullptr;
    PartitionSet* set = nullptr;
    std::vector<FetchItem> items;        // The share has not got these yet.
    std::vector<std::size_t> positions;  // Of the items, in the plan.
    std::shared_ptr<FetchShare> share;
    std::vector<FetchOutcome> outcomes;  // These are not merged yet.
    bool is_provisional = false;
  };
  struct DuePart {
    aio::Reactor* reactor = nullptr;
    std::size_t index = 0;
  };

  void add(std::vector<FetchItem> items) {
    std::size_t position = outcomes_.size();
    outcomes_.resize(position + items.size());
    const std::size_t items_per_part = items.size() / replicas_.reactor_count() + 1;
    parts_.reserve(std::min(items.size(), replicas_.reactor_count()));
    for (FetchItem& item : items) {
      PartitionSet* set = &replicas_.set_of(item.key);
      auto part = std::ranges::find(parts_, set, &Part::set);
      if (part == parts_.end()) {
        part = parts_.insert(part, Part{.reactor = &set->reactor(), .set = set});
        part->items.reserve(items_per_part);
        part->positions.reserve(items_per_part);
      }
      part->items.push_back(std::move(item));
      part->positions.push_back(position++);
    }
  }

  void want(std::int64_t bytes) {
    if (plan_.idle) plan_.idle->changes().want(idle_ticket_, bytes);
    for (Part& part : parts_) {
      if (part.reactor == &home_) {
        part.share->want(bytes);
      } else {
        part.reactor->post([share = part.share, bytes] { share->want(bytes); });
      }
    }
  }

  // On the part's reactor.
  aio::Task<bool> read_part(std::size_t index, bool is_armed) {
    Part& part = parts_[index];
    if (!part.share) {
      auto announce = [&home = home_, signal = signal_, index,
                       is_at_home = part.reactor == &home_](std::int64_t bytes) {
        if (is_at_home) return signal->part_changed(index, bytes);
        home.post([signal, index, bytes] { signal->part_changed(index, bytes); });
      };
      part.share =
          std::make_shared<FetchShare>(*part.set, std::exchange(part.items, {}), std::move(announce));
    }
    part.share->add(std::exchange(part.items, {}));
    part.outcomes = co_await part.share->read(plan_.bytes_max, is_armed);
    part.is_provisional = std::ranges::any_of(part.outcomes, &FetchOutcome::is_provisional);
    co_return true;
  }

  void merge() {
    for (Part& part : parts_) {
      for (std::size_t i = 0; i < part.outcomes.size(); ++i) {
        outcomes_[part.positions[i]] = std::move(part.outcomes[i]);
      }
      part.outcomes.clear();
    }
    std::int64_t returned = 0;
    bytes_ = 0;
    must_answer_ = false;
    read_again_at_ = plan_.deadline;
    for (FetchOutcome& outcome : outcomes_) {
      read_again_at_ = std::min(read_again_at_, std::max(outcome.throttled_until, base::MonoTime{}));
      const auto size = static_cast<std::int64_t>(outcome.read.records.size());
      bytes_ += readable_bytes(outcome);
      // Each reactor kept to the limit by itself; together they must too.
      if (returned > 0 && returned + size > plan_.bytes_max) {
        if (outcome.charged != nullptr) outcome.charged->refund(outcome.traffic, size, home_.now());
        outcome.read.records = {};
        outcome.read.aborted.clear();
      }
      returned += static_cast<std::int64_t>(outcome.read.records.size());
      must_answer_ = must_answer_ || !outcome.read.is_ok() || outcome.read.diverging.has_value() ||
                     outcome.read.preferred_reader != kafka::kNoNode || outcome.has_high_watermark_news ||
                     outcome.has_more;
    }
    // Reading again would charge the throttle for the same records.
    must_answer_ |= bytes_ > 0 && read_again_at_ < plan_.deadline;
  }

  ReplicaManager& replicas_;
  aio::Reactor& home_;
  FetchPlan plan_;
  std::shared_ptr<Signal> signal_;
  std::vector<Part> parts_;
  std::vector<FetchOutcome> outcomes_;
  std::int64_t bytes_ = 0;  // They count towards bytes_min.
  base::MonoTime read_again_at_;
  bool must_answer_ = false;
  std::uint64_t idle_ticket_ = 0;
};

}  // namespace

aio::Task<std::vector<FetchOutcome>> fetch(ReplicaManager& replicas, aio::Reactor& home, FetchPlan plan,
                                           aio::CancelToken disconnected) {
  Gather gather(replicas, home, std::move(plan));
  while (true) {
    const bool may_wait = gather.may_wait() && !disconnected.is_cancelled();
    co_await gather.read(may_wait);
    if (!may_wait || !gather.can_change() || gather.is_satisfied()) break;
    co_await gather.wait(disconnected);
  }
  gather.close();
  co_return gather.take();
}

}  // namespace penstock::replication
