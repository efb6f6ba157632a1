#include "broker/replication/idle_partitions.h"

#include <atomic>
#include <optional>
#include <unordered_map>
#include <utility>

#include "base/aio/sleep.h"
#include "broker/replication/fetch.h"
#include "broker/replication/partition_set.h"
#include "broker/replication/replica_manager.h"

namespace penstock::replication {

namespace {

bool is_still_idle(const PartitionSet& set, Partition& partition, const IdlePartition& idle) {
  ReadRequest request = idle.request;
  request.bytes_max = 0;
  request.is_one_batch_guaranteed = false;
  const ReadOutcome read = partition.read(request);
  if (!read.is_ok() || read.diverging) return false;
  if (read.high_watermark != request.offset || read.log_start_offset != idle.log_start_offset) return false;
  if (idle.rack.empty()) return true;
  const Leader* leader = partition.as_leader();
  return leader != nullptr ? leader->preferred_reader(idle.rack, request.offset) == kafka::kNoNode
                           : !is_stale_follower(set, partition, request);
}

}  // namespace

// Holds the watches of one reactor, and is used only there.
class IdlePartitions::Watches : public std::enable_shared_from_this<Watches> {
 public:
  Watches(PartitionSet& set, std::shared_ptr<IdleChanges> changes)
      : set_(set), reactor_(set.reactor()), changes_(std::move(changes)) {}

  // Calls `work(*this)` on this object's reactor. The home reactor calls this and the next two functions.
  template <typename Work>
  void run(Work work) {
    if (&reactor_ == &changes_->home()) return work(*this);
    ++posted_;
    reactor_.post([self = shared_from_this(), work = std::move(work)] {
      work(*self);
      --self->posted_;
    });
  }
  bool has_posted_work() const { return posted_ > 0; }
  aio::Reactor& reactor() const { return reactor_; }

  void add(const IdlePartition& idle) {
    watches_.try_emplace(idle.key, *this, idle.key).first->second.start(idle);
  }
  void remove(const PartitionKey& key) { watches_.erase(key); }
  void clear() { watches_.clear(); }

 private:
  class Watch final : public ChangeWaiter, public IdleFollower {
   public:
    Watch(Watches& owner, const PartitionKey& key) : owner_(owner), key_(key) {}
    ~Watch() override { end_idle(); }

    void start(const IdlePartition& idle) {
      end_idle();
      leave();
      round_.reset();
      Partition* partition = owner_.set_.find(key_);
      if (partition == nullptr || !is_still_idle(owner_.set_, *partition, idle)) return interrupt();
      if (idle.follower.node != kafka::kNoNode) {
        Leader* leader = partition->as_leader();
        if (leader == nullptr || !leader->begin_idle(idle.follower, *this)) return interrupt();
        followed_ = partition;
      }
      // A read_committed consumer is also told of a high watermark that makes no records readable.
      isolation = followed_ == nullptr ? Isolation::kReadUncommitted : Isolation::kLogEnd;
      hears_of_replicas = !idle.rack.empty();
      partition->changes().add(*this);
    }
    void on_change(std::int64_t bytes, bool must_answer) override {
      end_idle();
      const bool keeps_counting =
          owner_.changes_->add(owner_.reactor_, key_, must_answer ? kMustAnswerBytes : bytes, round_);
      if (must_answer || !keeps_counting) leave();
    }
    base::MonoTime fetched_at() const override { return owner_.changes_->fetched_at(); }
    void interrupt() override { on_change(0, true); }
    // The watch stays, so that an append does not wait for the deferred read.
    void interrupt_later() override {
      end_idle();
      owner_.changes_->add_deferred(owner_.reactor_, key_);
    }

   private:
    void end_idle() {
      Partition* partition = std::exchange(followed_, nullptr);
      if (partition != nullptr && partition->role() == Role::kLeader) partition->as_leader()->end_idle(*this);
    }

    Watches& owner_;
    const PartitionKey key_;
    Partition* followed_ = nullptr;  // A partition calls on_change() before it is destroyed.
    std::optional<std::uint64_t> round_;
  };

  PartitionSet& set_;
  aio::Reactor& reactor_;
  const std::shared_ptr<IdleChanges> changes_;
  std::unordered_map<PartitionKey, Watch> watches_;  // Their destructors use changes_.
  std::atomic<std::size_t> posted_ = 0;
};

IdlePartitions::IdlePartitions(ReplicaManager& replicas, aio::Reactor& home)
    : replicas_(replicas),
      changes_(std::make_shared<IdleChanges>(home)),
      watches_(replicas.reactor_count()) {}

void IdlePartitions::watch(const std::vector<IdlePartition>& partitions) {
  if (is_closed_ || partitions.empty()) return;
  std::vector<std::vector<IdlePartition>> by_owner(watches_.size());
  for (const IdlePartition& idle : partitions) by_owner[replicas_.owner(idle.key)].push_back(idle);
  for (std::size_t owner = 0; owner < by_owner.size(); ++owner) {
    if (by_owner[owner].empty()) continue;
    if (!watches_[owner]) watches_[owner] = std::make_shared<Watches>(replicas_.set(owner), changes_);
    watches_[owner]->run([owned = std::move(by_owner[owner])](Watches& watches) {
      for (const IdlePartition& idle : owned) watches.add(idle);
    });
  }
}

void IdlePartitions::forget(const PartitionKey& key) {
  if (const auto& owner = watches_[replicas_.owner(key)])
    owner->run([key](Watches& watches) { watches.remove(key); });
}

aio::Task<> IdlePartitions::await_watches() {
  for (const std::shared_ptr<Watches>& owner : watches_) {
    // Posts from one reactor to another run in order.
    if (owner && owner->has_posted_work())
      co_await aio::run_on(changes_->home(), owner->reactor(), [] { return true; });
  }
}

void IdlePartitions::close() {
  if (std::exchange(is_closed_, true)) return;
  for (std::shared_ptr<Watches>& slot : watches_) {
    if (const auto owner = std::exchange(slot, nullptr))
      owner->run([](Watches& watches) { watches.clear(); });
  }
  changes_->interrupt();
}

}  // namespace penstock::replication
