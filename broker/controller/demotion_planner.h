// Turns health reports into the records that demote, fence and restore brokers.
//
// Threads: It belongs to the control reactor. It keeps the reports also while another node is active.
#pragma once

#include <utility>

#include "broker/controller/broker_heartbeats.h"
#include "broker/controller/decide/view.h"
#include "broker/controller/demotions.h"
#include "broker/controller/due_work.h"
#include "broker/health/health_table.h"

namespace penstock::metadata {

class DemotionPlanner {
 public:
  explicit DemotionPlanner(kafka::NodeId self) : self_(self), reports_(self) {}

  health::HealthTable& reports() { return reports_; }
  const health::HealthTable& reports() const { return reports_; }
  const health::Causes& demoted() const { return demotions_.causes(); }
  const health::BrokerIds& on_probation() const { return demotions_.on_probation(); }

  void activate(const MetadataImage& image, base::MonoTime now);
  // Returns whether plan() should be called because of a report that was just recorded.
  bool notice(const health::Report& report);
  // Tells it that a broker may not stop, for which a demoted broker may be to blame.
  void notice_refused_stop(kafka::NodeId broker, base::MonoTime now);
  // Returns one piece of work, or none. Call it again when the records have been replayed.
  DueWork plan(const ControllerView& view, const BrokerHeartbeats& heartbeats, const At& at);

  // Returns whether a broker was restored since the last call.
  bool take_restored() { return std::exchange(has_restored_, false); }
  // Returns whether the broker must stay fenced although it sends heartbeats.
  bool is_hung(kafka::NodeId broker, base::MonoTime now) const;
  // Returns whether the partition keeps its leader until that has handed over. A leader that is silent or
  // blocked keeps only its marked partitions.
  bool must_hand_over(const MetadataImage& image, const PartitionChange& change) const;
  // Returns whether `leader` may have records of the partition that no other replica has, although no
  // producer waits for them.
  bool may_be_marked(const MetadataImage& image, std::int32_t leader, const PartitionChange& change) const;

 private:
  DueWork store_and_relieve(const ControllerView& view, const Demotions::Changes& changes, const At& at);
  DueWork fence_unresponsive(const MetadataImage& image) const;

  const kafka::NodeId self_;
  health::HealthTable reports_;
  Demotions demotions_;
  bool is_due_ = false;
  bool has_restored_ = false;
  // While the log ends here, demoted brokers have no partition left to give up.
  kafka::Offset relieved_at_ = kafka::kNoOffset;
};

}  // namespace penstock::metadata
