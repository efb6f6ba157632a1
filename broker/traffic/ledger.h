// Sums the reactors' tallies into a broker's current rates, the history of its partitions, and its totals.
//
// Time passes in ticks. An interval has kTicksPerInterval of them, and begins at a multiple of its length on
// the wall clock, so that the histories of all brokers line up.
//
// Bounds:  it has a row for each partition that had records in the last kIntervals intervals.
// Threads: one at a time. It is deterministic.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <unordered_map>
#include <vector>

#include "broker/traffic/client_ledger.h"
#include "broker/traffic/topic_use.h"
#include "kafka/messages/describe_log_dirs_response.h"

namespace penstock::traffic {

using Report = kafka::DescribeLogDirsResponse::BrokerTraffic;

// These never fall while the broker runs. All followers of a kind of zone count as the follower 0.
struct Totals {
  std::map<Flow, Counts> flows;
  ClientLedger::Rows clients;
};

class Ledger {
 public:
  static constexpr std::int64_t kTicksPerInterval = 12;
  // Readers use five complete intervals, and skip one that another broker has not completed yet.
  static constexpr std::size_t kIntervals = 7;

  Ledger(std::int64_t interval_ms, std::int64_t now_ms, TopicUseTable topic_use);

  void add_tick(const std::vector<TallyCounts>& tallies, const metadata::MetadataImage& image,
                kafka::NodeId self, std::int64_t now_ms);

  Report report(bool with_history) const;
  Totals totals() const { return {flow_totals_, clients_.totals()}; }
  // Returns the topics whose records clients wrote or read in the last ten minutes, the most recent first.
  std::vector<base::Uuid> busy_topics() const;
  TopicUseTable& topic_use() { return topic_use_; }

 private:
  struct IntervalBytes {
    float in = 0;
    float leader_out = 0;
    float zone_out = 0;
  };
  struct PartitionRow {
    Recent recent;
    std::array<IntervalBytes, kIntervals> history{};  // The first is the current interval.

    bool is_empty() const;
  };

  std::int64_t interval_at(std::int64_t now_ms) const;
  void advance_intervals(std::int64_t now_ms);
  double per_second(std::int64_t count) const;
  template <typename Row>
  void set_rates(Row& row, const Counts& counts) const;
  void report_topics(bool with_history, Report& report) const;

  const std::int64_t interval_ms_;
  std::int64_t counting_since_ms_;
  std::int64_t interval_;
  std::array<std::int64_t, 3> tick_times_ms_;  // The newest is the first.
  std::map<Flow, Recent> flows_;
  std::map<Flow, Counts> flow_totals_;
  ClientLedger clients_;
  std::unordered_map<replication::PartitionKey, PartitionRow> partitions_;
  TopicUseTable topic_use_;
};

}  // namespace penstock::traffic
