// Decides which brokers are demoted, and when they are restored. docs/adr/0032-health-reports.md has the
// rules.
//
// Threads: It belongs to the control reactor of the active controller.
// Bounds: At most half of the active brokers count as faulty. A relapse count is kept for 10 minutes.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "base/clock.h"
#include "broker/controller/broker_heartbeats.h"
#include "broker/health/demotion.h"
#include "broker/health/health_table.h"
#include "broker/health/limits.h"
#include "broker/metadata/image.h"

namespace penstock::metadata {

class Demotions {
 public:
  struct Evidence {
    const MetadataImage& image;
    const health::HealthTable& reports;
    const BrokerHeartbeats& heartbeats;
    std::vector<kafka::NodeId> voters;
    health::Limits limits;
  };
  struct Changes {
    std::vector<kafka::NodeId> demoted;
    std::vector<kafka::NodeId> restored;
  };

  // Continues the demotions of the previous active controller.
  void reset(const MetadataImage& image, base::MonoTime now);
  Changes update(const Evidence& evidence, base::MonoTime now);
  // Restores the brokers that are only slow or on probation, and tolerates slow disks for a minute. Otherwise
  // one slow broker would keep all others from restarting.
  void tolerate_slow_brokers(base::MonoTime now);

  const health::Causes& causes() const { return causes_; }
  const health::BrokerIds& on_probation() const { return on_probation_; }
  // Returns whether a demoted broker is silent, or has been blocked for a whole session timeout.
  bool is_unresponsive(kafka::NodeId broker) const { return unresponsive_.contains(broker); }
  // Returns whether a demoted broker is silent or blocked, and so cannot hand over.
  bool cannot_serve(kafka::NodeId broker) const {
    return is_unresponsive(broker) || blocked_.contains(broker);
  }

 private:
  struct Demoted {
    kafka::BrokerEpoch epoch{};
    base::MonoTime faulty_at{};
    bool was_unreachable = false;  // It is restored only once the other brokers have reached it again.
  };
  struct History {
    int relapses = 0;
    base::MonoTime demoted_at{};  // This is the last time at which it was still demoted.
  };

  health::Causes find_faults(const Evidence& evidence, base::MonoTime now) const;
  bool is_over(kafka::NodeId broker, const Evidence& evidence, base::MonoTime now) const;
  // Returns whether a broker that was unreachable still has to be reached, and then restarts its probation.
  bool awaits_probes(kafka::NodeId broker, const Evidence& evidence, base::MonoTime now);
  void demote(const BrokerRegistration& broker, health::Cause cause, base::MonoTime now, Changes& changes);

  health::Causes causes_;
  std::map<kafka::NodeId, Demoted> demoted_;  // It has the same keys as causes_.
  health::BrokerIds on_probation_;
  std::set<kafka::NodeId> unresponsive_;
  std::set<kafka::NodeId> blocked_;
  std::map<kafka::NodeId, History> history_;
  base::MonoTime tolerant_until_ = base::MonoTime::min();
};

}  // namespace penstock::metadata
