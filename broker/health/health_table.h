// The health reports that one voter has received, and the faults that they show.
//
// Every voter keeps a table, so that a new active controller can act at once.
//
// Threads: It belongs to the control reactor. Bounds: It has one entry for each registered node.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "base/clock.h"
#include "broker/health/demotion.h"
#include "broker/health/limits.h"
#include "broker/health/mark_table.h"
#include "broker/health/recent_values.h"
#include "broker/health/report.h"
#include "broker/metadata/image.h"
#include "kafka/ids.h"

namespace penstock::health {

class HealthTable {
 public:
  explicit HealthTable(kafka::NodeId self) : self_(self) {}

  // Returns false, and ignores the report, unless it comes from the registered incarnation of a node.
  bool record(const Report& report, const metadata::MetadataImage& image, base::MonoTime now);

  const MarkTable& marks() const { return marks_; }

  // Returns the topics that any broker has last reported as busy, each with the number of those brokers.
  const std::map<base::Uuid, int>& busy_topics() const { return busy_topics_; }
  // Returns whether a report has arrived that the node sent after that time.
  bool has_report_from_after(kafka::NodeId node, base::MonoTime time) const;

  // Returns the active brokers whose reports have stopped, for this voter's own report.
  std::vector<BrokerWait> silent_brokers(const metadata::MetadataImage& image, base::MonoTime now) const;

  // Returns whether every active broker has reported. Kafka and earlier releases do not.
  bool has_all_brokers(const metadata::MetadataImage& image) const;
  // Returns false for Kafka, for release 0.4.0 and earlier, and before the broker's first report.
  bool supports_handover(const metadata::BrokerRegistration& broker) const;
  // Returns whether the node's latest report is recent.
  bool is_reporting(kafka::NodeId node, base::MonoTime now) const;
  // Returns for how long this voter has listened without receiving a report from the node.
  base::Duration silence_of(kafka::NodeId node, base::MonoTime now) const;
  // Returns how long the node says that a reactor has been blocked, or zero without a recent report.
  base::Duration stall_of(kafka::NodeId node, base::MonoTime now) const;
  bool is_disk_full(kafka::NodeId node, base::MonoTime now) const;

  // Returns the fault that the node itself reports, if most of `peers` are much healthier.
  std::optional<Cause> own_fault(kafka::NodeId node, const std::vector<kafka::NodeId>& peers,
                                 const Limits& limits, base::MonoTime now) const;
  // Returns whether neither a majority of the voters, including this one, nor any follower has heard from the
  // broker. Time in which a voter was cut off itself does not count.
  bool is_silent(kafka::NodeId broker, const std::vector<kafka::NodeId>& voters, const Limits& limits,
                 base::MonoTime now) const;
  // Returns the brokers from which two followers get neither a byte nor a new connection, unless those are as
  // hard to reach.
  std::vector<kafka::NodeId> unreachable_leaders(const Limits& limits, base::MonoTime now) const;
  // Returns false while an active broker has not reached it with a probe. Brokers of 0.3.0 do not probe.
  bool is_reachable(kafka::NodeId broker, const metadata::MetadataImage& image, base::MonoTime now) const;

 private:
  struct Node {
    Report report{};
    base::MonoTime heard_at{};
    base::MonoTime previous_heard_at = base::MonoTime::min();
    std::optional<base::MonoTime> unheard_at{};          // The node was last cut off from this voter then.
    base::MonoTime progress_at = base::MonoTime::min();  // A follower last received bytes from it then.
    RecentValues stalls{};
    RecentValues disk_waits{};
    RecentValues write_latencies{};
  };

  void set_busy_topics(kafka::NodeId node, std::vector<base::Uuid> topics);
  const Node* recent(kafka::NodeId node, base::MonoTime now) const;
  bool has_reported(const metadata::BrokerRegistration& broker) const;
  // Returns how long this voter has been running without a pause.
  base::Duration listening_time(base::MonoTime now) const;
  bool exceeds_peers(base::Duration value, RecentValues Node::* values, kafka::NodeId node,
                     const std::vector<kafka::NodeId>& peers, base::MonoTime now) const;

  const kafka::NodeId self_;
  std::map<kafka::NodeId, Node> nodes_;
  MarkTable marks_;
  // A broker's list outlasts its process, because its partitions move after it has gone.
  std::map<kafka::NodeId, std::vector<base::Uuid>> busy_topics_of_;
  std::map<base::Uuid, int> busy_topics_;
  std::optional<base::MonoTime> recorded_at_;
  base::MonoTime listening_since_{};
  std::optional<base::MonoTime> other_heard_at_;  // A report from another node last arrived then.
  std::optional<base::MonoTime> cut_off_at_;      // A period without any such report last ended then.
};

}  // namespace penstock::health
