// What the rules share. A rule reads the facts and adds findings; it may name as causes only what rules
// before it have added, so their order (diagnose.cc) runs from machines to clients.
//
// Threads: pure functions over one Case.
#pragma once

#include <deque>
#include <initializer_list>
#include <map>
#include <string>
#include <string_view>

#include <fmt/format.h>

#include "operator/doctor/rules/facts.h"
#include "operator/doctor/rules/words.h"

namespace penstock::diagnosis {

class Case {
 public:
  static constexpr std::size_t kOfOneReasonMax = 10;

  Case(const Facts& earlier, const Facts& later) : before(earlier), now(later) {}

  // To be filled in before the next one is added.
  Finding& add(std::string reason, Severity severity, std::string subject, std::string summary);
  // What has been found about `subject` for one of these reasons is a cause of `effect`.
  // If `limit` is set, a cause must be about that limit.
  void blame(Finding& effect, const std::string& subject, std::initializer_list<std::string_view> reasons,
             std::optional<base::Limit> limit = {}) const;
  bool has(const std::string& subject, std::initializer_list<std::string_view> reasons) const;

  // A command that asks this cluster.
  std::string ask(std::string_view command) const;
  // " --kubeconfig FILE --context NAME", as far as commands need it. REQUIRES: there is a resource.
  std::string kubeconfig() const;
  // A command about the cluster's namespace. REQUIRES: there is a resource.
  std::string kubectl(std::string_view words) const;
  // Lines of a broker's log with `pattern`, or its end.
  std::string log_of(std::int32_t broker, std::string_view pattern = {}) const;
  // Null when the earlier look has none.
  const Gauges* earlier_gauges(std::int32_t broker) const;
  std::int64_t between_ms() const { return now.wall_ms - before.wall_ms; }

  const std::deque<Finding>& findings() const { return findings_; }
  std::size_t left_out() const { return left_out_; }

  const Facts& before;
  const Facts& now;

 private:
  std::deque<Finding> findings_;
  std::map<std::string, std::size_t> counts_;  // By reason.
  std::size_t left_out_ = 0;
  Finding spare_;  // For those.
};

inline constexpr const char* kCluster = "cluster";
inline std::string broker_name(std::int32_t id) { return fmt::format("broker {}", id); }
inline std::string partition_name(const PartitionName& name) {
  return fmt::format("{}-{}", name.first, name.second);
}

// Why a broker may serve nobody, or badly.
void blame_broker(const Case& found, Finding& effect, std::int32_t broker);

// Returns how to set spec.balancing.mode to Continuous. `purpose` begins the sentence.
Remedy continuous_mode_remedy(const Case& found, const std::string& purpose);
// Returns how to make the operator balance traffic if auto.leader.rebalance.enable is false.
Remedy leader_elections_remedy(const Case& found);
// Returns how to move replicas off a nearly full broker, if another broker has disk space for them.
std::optional<Remedy> disk_relief_remedy(const Case& found, std::int32_t id);
// Returns how to raise a replication throttle, if Penstock has set it for a rebalance.
std::optional<Remedy> own_throttle_remedy(const Case& found, std::int64_t rate);
// Returns whether the broker's leader or follower throttle applies to a running replica of the partition that
// is out of sync, but is not being added.
bool throttles_recovery(const Facts& facts, const TopicFacts& topic, std::size_t index, std::int32_t id,
                        bool is_leader);
// Returns how to lift the leader or follower replication throttle of a known broker.
Remedy throttle_remedy(const Case& found, std::int32_t id, bool is_leader);

void check_resources(Case& found);
void check_object_storage(Case& found);
void check_disks(Case& found);
void check_logs(Case& found);
void check_certificates(Case& found);
void check_limits(Case& found);
void check_clocks(Case& found);
void check_bootstrap(Case& found);
void check_brokers(Case& found);
void check_quorum(Case& found);
void check_moves(Case& found);
void check_limit_delays(Case& found);
void check_replicas(Case& found);
void check_min_isr(Case& found);
void check_acks(Case& found);
void check_topic_configs(Case& found);
void check_refusals(Case& found);
void check_quotas(Case& found);
void check_dominant_clients(Case& found);
void check_transactions(Case& found);
void check_hot_partitions(Case& found);
void check_groups(Case& found);
void check_mirrors(Case& found);
void check_accounts(Case& found);
void check_balance(Case& found);
void check_rebalance(Case& found);
void check_fault_tolerance(Case& found);
void check_replica_spread(Case& found);
void check_hot_brokers(Case& found);
void repeat_operator(Case& found);

}  // namespace penstock::diagnosis
