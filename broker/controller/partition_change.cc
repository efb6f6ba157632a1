#include "broker/controller/partition_change.h"

#include <algorithm>
#include <set>

#include "base/work.h"
#include "broker/controller/handovers.h"
#include "broker/metadata/broker_ids.h"

namespace penstock::metadata {
namespace {

bool contains_all(const Ids& ids, const Ids& wanted) {
  return std::ranges::all_of(wanted, [&](std::int32_t id) { return contains(ids, id); });
}

bool is_same_set(Ids a, Ids b) {
  std::ranges::sort(a);
  std::ranges::sort(b);
  return a == b;
}

// Works on the wanted change and fills the record.
class Builder {
 public:
  explicit Builder(PartitionChange change) : change_(std::move(change)), elr_(change_.partition.elr) {
    record_.topic_id = change_.topic_id;
    record_.partition_id = change_.partition_index;
  }

  std::optional<kafka::PartitionChangeRecord> build(bool keeps_leader = false) {
    if (!keeps_leader) complete_reassignment();
    populate_elr();
    if (!keeps_leader) elect();
    const bool has_lost_replica = !contains_all(change_.replicas, partition().replicas);
    if (!is_leader_set() && has_lost_replica) record_.leader = partition().leader;
    set_in_sync();
    set_last_known_leader();
    set_assignment();
    if (!is_unclean_ && change_.recovery_state != partition().leader_recovery_state) {
      record_.leader_recovery_state = change_.recovery_state;
    }
    if (is_no_op()) return std::nullopt;
    return std::move(record_);
  }

 private:
  static constexpr std::int32_t kNoLeaderChange = -2;

  const Partition& partition() const { return change_.partition; }
  bool is_leader_set() const { return record_.leader != kNoLeaderChange; }
  std::size_t min_isr() const {
    return std::min(static_cast<std::size_t>(change_.min_isr), change_.replicas.size());
  }

  // A reassignment waits for the new replicas. If it lowers the replication factor, it waits for all that
  // stay, because it could otherwise shrink the ISR (KAFKA-19975).
  void complete_reassignment() {
    if (change_.removing.empty() && change_.adding.empty()) return;
    const Ids isr = without(change_.isr, change_.removing);
    const Ids replicas = without(change_.replicas, change_.removing);
    const Ids& awaited = change_.adding.size() < change_.removing.size() ? replicas : change_.adding;
    if (isr.empty() || replicas.empty() || !contains_all(isr, awaited)) return;
    change_.isr = isr;
    change_.replicas = replicas;
    change_.removing.clear();
    change_.adding.clear();
  }

  // While fewer than min.insync.replicas are in sync nothing is committed, so whoever leaves the ISR still
  // has all that is.
  void populate_elr() {
    if (!change_.is_elr_enabled) return;
    std::set<std::int32_t> eligible;
    if (change_.isr.size() < min_isr()) {
      eligible.insert(partition().elr.begin(), partition().elr.end());
      eligible.insert(partition().isr.begin(), partition().isr.end());
    }
    elr_.clear();
    for (const std::int32_t id : eligible) {
      if (!contains(change_.isr, id) && contains(change_.replicas, id) && id != change_.lossy_broker) {
        elr_.push_back(id);
      }
    }
  }

  bool is_clean_candidate(std::int32_t id) const {
    const bool has_everything = contains(change_.isr, id) || (change_.isr.empty() && contains(elr_, id));
    return has_everything && change_.may_lead(id);
  }

  // The one that led last, when no ISR and no ELR is left to choose from.
  std::optional<std::int32_t> last_known_leader() const {
    const Ids& known = partition().last_known_elr;
    if (!change_.is_elr_enabled || !elr_.empty() || !change_.isr.empty() || known.size() != 1) return {};
    if (!contains(change_.replicas, known.front()) || !change_.may_lead(known.front())) return {};
    if (has_moved(known.front())) return {};
    return known.front();
  }

  // To another directory than the one that was known: what it had is not there.
  bool has_moved(std::int32_t id) const {
    const auto changed = change_.directories.find(id);
    const base::Uuid before = partition().directory_of(kafka::NodeId(id));
    return changed != change_.directories.end() && changed->second != before && before != kUnassigned &&
           before != kMigrating;
  }

  // Of those that may.
  template <typename May>
  std::optional<std::int32_t> choose(May may) const {
    const Ids& replicas = change_.replicas;
    if (change_.election == Election::kPreferred && may(replicas.front())) return replicas.front();
    if (may(partition().leader)) return partition().leader;
    const auto found = std::ranges::find_if(replicas, may);
    return found == replicas.end() ? std::nullopt : std::optional(*found);
  }

  std::int32_t choose_leader() {
    if (const auto last = change_.awaited_leader; last && change_.isr.empty() && contains(elr_, *last)) {
      if (change_.may_lead(*last)) return *last;
      if (change_.defers_unclean_election) return kNoLeader;
    }
    if (change_.rests) {
      if (const auto awake = choose([&](auto id) { return is_clean_candidate(id) && !change_.rests(id); }))
        return *awake;
    }
    if (const auto clean = choose([&](auto id) { return is_clean_candidate(id); })) return *clean;
    if (change_.defers_unclean_election && change_.replicas.size() > 1) return kNoLeader;
    std::int32_t leader = unclean_candidate();
    if (leader != kNoLeader && change_.revise_unclean_leader) leader = change_.revise_unclean_leader(leader);
    is_unclean_ = leader != kNoLeader;
    return leader;
  }

  std::int32_t unclean_candidate() const {
    if (const auto known = last_known_leader()) return *known;
    if (change_.election != Election::kUnclean) return kNoLeader;
    const auto any = std::ranges::find_if(change_.replicas, change_.may_lead);
    return any == change_.replicas.end() ? kNoLeader : *any;
  }

  void elect() {
    const std::int32_t leader = choose_leader();
    if (leader == partition().leader && !is_unclean_) return;
    record_.leader = leader;
    if (is_unclean_) {
      change_.isr = {leader};
      elr_.clear();
      if (partition().leader_recovery_state != kRecovering) record_.leader_recovery_state = kRecovering;
    } else if (contains(elr_, leader)) {
      change_.isr = {leader};
      std::erase(elr_, leader);
    }
  }

  void set_in_sync() {
    if (!change_.is_elr_enabled || change_.isr.size() >= min_isr()) elr_.clear();
    if (!is_same_set(elr_, partition().elr)) record_.eligible_leader_replicas = elr_;
    // Without the ELR the last of the ISR stays in it: only it has every committed record.
    const bool may_set = !change_.isr.empty() || change_.is_elr_enabled;
    if (may_set && change_.isr != partition().isr) record_.isr = change_.isr;
  }

  void set_last_known_leader() {
    const Ids& known = partition().last_known_elr;
    if (!change_.is_elr_enabled) {
      if (!known.empty()) record_.last_known_elr = Ids{};
    } else if (record_.leader == kNoLeader && known.empty() && partition().leader != kNoLeader) {
      record_.last_known_elr = Ids{partition().leader};
    } else if (record_.leader >= 0 && !known.empty()) {
      record_.last_known_elr = Ids{};
    } else if (known.size() == 1 && has_moved(known.front())) {
      record_.last_known_elr = Ids{};
    }
  }

  void set_assignment() {
    std::vector<base::Uuid> directories;
    for (const std::int32_t id : change_.replicas) {
      const auto changed = change_.directories.find(id);
      directories.push_back(changed == change_.directories.end() ? partition().directory_of(kafka::NodeId(id))
                                                                 : changed->second);
    }
    if (directories != partition().directories) record_.directories = std::move(directories);
    if (change_.replicas != partition().replicas) record_.replicas = change_.replicas;
    if (change_.removing != partition().removing_replicas) record_.removing_replicas = change_.removing;
    if (change_.adding != partition().adding_replicas) record_.adding_replicas = change_.adding;
  }

  bool is_no_op() const {
    return !record_.isr && !record_.eligible_leader_replicas && !record_.last_known_elr && !is_leader_set() &&
           !record_.replicas && !record_.removing_replicas && !record_.adding_replicas &&
           !record_.directories && record_.leader_recovery_state < 0;
  }

  PartitionChange change_;
  Ids elr_;
  bool is_unclean_ = false;
  kafka::PartitionChangeRecord record_;
};

}  // namespace

PartitionChange::PartitionChange(const base::Uuid& topic, std::int32_t index, const Partition& from)
    : topic_id(topic),
      partition_index(index),
      partition(from),
      isr(from.isr),
      replicas(from.replicas),
      removing(from.removing_replicas),
      adding(from.adding_replicas),
      recovery_state(from.leader_recovery_state) {}

std::optional<kafka::PartitionChangeRecord> build_change(PartitionChange change) {
  base::count_records();
  if (change.handovers == nullptr) return Builder(std::move(change)).build();
  auto record = Builder(change).build();
  const std::int32_t leader = change.partition.leader;
  const bool has_successor = record && record->leader != leader && contains(change.isr, record->leader);
  if (!has_successor || !change.handovers->defers(change, record->leader)) return record;
  if (!contains(change.isr, leader)) return std::nullopt;
  return Builder(std::move(change)).build(/*keeps_leader=*/true);
}

}  // namespace penstock::metadata
