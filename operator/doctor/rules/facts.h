// What one look at a cluster has seen. Nothing here is a judgement: diagnose.h makes those.
//
// Times are milliseconds since 1970 by the clock of who looked; -1 is "not known" wherever a number has it.
// Threads: values.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "kafka/client/traffic.h"
#include "kafka/groups/group.h"
#include "operator/doctor/rules/account_metrics.h"
#include "operator/doctor/rules/balancing_status.h"
#include "operator/doctor/rules/finding.h"
#include "operator/doctor/rules/mirror_metrics.h"
#include "operator/doctor/rules/object_storage_metrics.h"
#include "operator/resources/cluster/fault_tolerance.h"

namespace penstock::diagnosis {

// These name two entries of Facts::unseen.
inline constexpr const char* kQuorumCheck = "the metadata quorum";
inline constexpr const char* kTopicsCheck = "topics and consumer groups";

// What came of connecting to an address.
struct Contact {
  enum Outcome {
    kNotTried,
    kAnswers,
    kUnreached,  // No such name, no route, or nothing listens.
    kSilent,     // It takes the connection and says nothing.
    kOtherNode,  // Another broker answers, or one of another cluster.
    kOtherProtocol,
    kCertificateExpired,
    kCertificateRefused,
    kLoginRefused,
  };
  std::string address;
  Outcome outcome = kNotTried;
  std::string error{};
};

// Of a broker's metrics, what the rules read. Counters count from its start.
struct Gauges {
  struct Calls {
    double seconds = 0;
    double count = 0;
  };
  struct Throttled {
    std::string quota;  // "producer_byte_rate"
    std::string user;
    std::string client;
    double seconds = 0;
  };
  std::int32_t node_id = -1;
  std::string cluster_id;
  std::optional<std::int64_t> clock_ahead_ms;  // At least so far; negative when it is behind.
  bool is_disk_full = false;
  bool are_keys_unusable = false;
  std::int64_t topics = 0;
  std::int64_t replicas = 0;
  std::int64_t damaged_segments = 0;
  std::int64_t uncleanable_partitions = 0;
  std::int64_t unreadable_config_topics = 0;
  std::int64_t unopened_logs = 0;
  std::int64_t isolated = 0;
  std::int64_t stray_logs = 0;
  std::int64_t waiting_for_memory = 0;
  std::int64_t open_files = 0;
  std::int64_t open_files_max = 0;
  std::int64_t connections_refused = 0;
  std::int64_t logins_refused = 0;
  std::int64_t accesses_refused = 0;
  double disk_wait_seconds = 0;                          // Of the oldest call that is under way.
  std::map<std::string, Calls> disk_calls;               // By kind: "read", "flush".
  std::map<std::string, std::int64_t> certificate_ends;  // By listener.
  std::vector<Throttled> throttled;
  std::map<std::int32_t, std::string> demotions{};  // The active controller lists the cause for each broker.
  std::map<std::string, std::int64_t> acks_one_batches{};  // The key is the topic.
  ObjectStorageMetrics object_storage{};
  MirrorsMetrics mirrors{};
  AccountMetrics accounts{};
  std::map<std::string, double> limit_delay_seconds{};  // The key is a name from base/limit_delay.h.
  // These are the CPU times of the reactors that serve clients, and the time at which they were read.
  std::map<std::int32_t, double> reactor_cpu_seconds{};
  std::int64_t reactors_read_ms = -1;
};

struct DiskFacts {
  std::string path;
  std::string error{};  // Why the broker cannot use it.
  std::int64_t total_bytes = -1;
  std::int64_t free_bytes = -1;
  std::int64_t log_bytes = 0;
  std::string largest_topic{};
  std::int64_t largest_topic_bytes = 0;
  std::int64_t largest_partition_bytes = 0;  // Of that topic.
};

// The client that causes the most load of one kind on a broker. A quota applies to a user, so the client IDs
// of an authenticated user count as one client.
struct HeaviestClient {
  static constexpr std::string_view kAnonymous = "User:ANONYMOUS";

  std::string principal{};
  std::string client_id{};  // This is the busiest one of an authenticated user.
  view::TrafficRates rates{};
  view::TrafficRates total{};  // This covers all of the broker's clients.

  bool is_anonymous() const { return principal == kAnonymous; }
};
enum class ClientLoad : std::uint8_t { kBytesIn, kBytesOut, kCpu };
std::map<ClientLoad, HeaviestClient> heaviest_clients(const std::vector<view::ClientTraffic>& clients);

struct BrokerFacts {
  bool is_fenced = false;           // Or not registered at all.
  Contact contact;                  // At the address that it advertises.
  std::int64_t heard_ago_ms = -1;   // By the leader of the metadata quorum.
  bool is_controller = false;       // As it says itself.
  std::int64_t leader_rate = -1;    // Bytes per second of throttled replication, as it sends
  std::int64_t follower_rate = -1;  // and as it receives.
  std::vector<DiskFacts> disks;
  std::optional<Gauges> gauges;
  std::string restoring_backup{};  // This names the backup of an unfinished restore.
  bool requires_restore = false;   // The broker is configured to wait for a restore, and none has completed.
  // These are the values of DescribeConfigs' config_source that need another command than a broker's own.
  enum ConfigSource : std::int8_t { kClusterDefault = 3, kStatic = 4 };
  std::map<std::string, std::int8_t> config_sources{};
  std::map<ClientLoad, HeaviestClient> heaviest_clients{};
  bool elects_leaders = true;  // This is auto.leader.rebalance.enable.
};

struct QuorumFacts {
  enum State { kNotAsked, kLed, kWithoutLeader };
  State state = kNotAsked;
  std::string error;
  std::string addresses;  // Where brokers look for controllers.
  std::int32_t leader = -1;
  std::map<std::int32_t, std::int64_t> voters;  // And how long ago each was heard.
};

struct PartitionFacts {
  std::int32_t leader = -1;
  std::vector<std::int32_t> replicas;
  std::vector<std::int32_t> isr;
  std::vector<std::int32_t> adding{};  // By a reassignment.
  std::int64_t start = -1;
  std::int64_t stable = -1;  // Readers of committed records get no further.
  std::int64_t end = -1;
  std::int64_t bytes = -1;  // Of the largest replica that is in sync.
};

struct TopicFacts {
  bool is_internal = false;
  std::int32_t min_isr = -1;
  std::vector<PartitionFacts> partitions;  // By index.
  std::string config_error{};              // Why the broker cannot read the config. Empty if it can.
  std::int64_t segment_bytes = -1;
  bool is_acks_all_forced = false;
  // Each entry of these two configs is PARTITION:BROKER, or "*".
  std::vector<std::string> leader_throttled_replicas{};
  std::vector<std::string> follower_throttled_replicas{};
};

using PartitionName = std::pair<std::string, std::int32_t>;

// What reassignments copy to one broker.
struct InflowFacts {
  std::int64_t wanted_bytes = 0;
  std::int64_t copied_bytes = 0;
  std::int64_t moved_ms = 0;  // See carry_over().
};

struct MemberFacts {
  std::string id;
  std::string client;
  std::string host;
  std::string instance{};  // Of a static member.
  bool is_reconciling =
      false;  // It has not reached its target assignment. Classic groups do not report this.
};

// Where a group is in one partition.
struct PositionFacts {
  std::int64_t committed = -1;
  std::int32_t member = -1;           // Who holds it: an index of the group's members.
  std::int64_t unread_since_ms = -1;  // The time of its oldest record that is not committed.
  // See carry_over(): when it last moved or had nothing to read, and the moment since which it falls behind.
  std::int64_t moved_ms = 0;
  struct Mark {
    std::int64_t wall_ms = 0;
    std::int64_t committed = -1;
    std::int64_t end = -1;
  } mark{};
  // For a share group, `committed` is the start offset. Completed records after it are not part of this lag.
  std::int64_t share_lag = -1;

  std::int64_t lag(std::int64_t end) const { return share_lag >= 0 ? share_lag : end - committed; }
};

struct GroupFacts {
  using Type = view::GroupType;
  using enum view::GroupType;
  std::int32_t coordinator = -1;
  bool is_rebalancing = false;
  std::int64_t settled_ms = 0;  // See carry_over().
  std::vector<MemberFacts> members;
  std::map<PartitionName, PositionFacts> positions;
  Type type = kClassic;
  bool is_not_ready = false;  // A streams group in this state is assigned no tasks.
  // These are the first few missing topics that members subscribe to, or that the topology has as sources.
  std::set<std::string> missing_topics{};
  std::set<std::string> missing_internal_topics{};
  // Members are assigned partitions of these topics, which the brokers did not list. Their lag is unknown.
  std::set<std::string> hidden_topics{};
};

// The first open transaction of a partition.
struct TransactionFacts {
  std::int64_t producer_id = -1;
  std::int64_t start_offset = -1;
  std::int64_t written_ms = -1;  // Its last record there.
  // The rest as its coordinator has it; the id is empty when none has this partition in that transaction.
  std::string id{};
  std::int64_t started_ms = -1;
  std::int64_t timeout_ms = 0;
};

// What Kubernetes and the operator say.
struct ResourceFacts {
  struct Pod {
    std::string name;
    std::string ip{};
    std::int32_t metrics_port = 0;
    bool is_ready = true;
    bool is_disk_full = false;
    bool has_run_out_of_memory = false;  // When it last ended.
    std::string state{};                 // Why it does not run, or how it last ended.
    std::string lost{};                  // What to do about a volume that is gone.
    std::vector<std::string> damage{};
    bool has_sidecar = false;
    std::string demotion{};   // This is the cause, if the broker is demoted.
    bool is_running = false;  // This and the next field refer to the broker's container.
    bool has_exited_before = false;
    bool is_terminating = false;
    std::string node{};

    // Returns what kubectl needs to select the broker's container in a pod that has no default container.
    const char* container_option() const { return has_sidecar ? " -c broker" : ""; }
  };
  // A Kubernetes node on which a pod of the cluster is not ready.
  struct Node {
    std::vector<std::string> unready_pods;
    bool has_terminating_pod = false;
    bool is_down = false;     // If `condition` is empty, this is inferred from the pods.
    std::string condition{};  // This describes the Node's Ready condition, if the Node was read.
  };
  struct Problem {
    std::string kind;  // "kafkatopic"
    std::string ns;
    std::string name;
    std::string words;  // Of its condition.
  };
  std::string ns;
  std::string name;
  std::string cluster_id;
  bool is_asleep = false;
  bool lacks_controller = false;
  std::int64_t unseen_generation = 0;  // That the operator has not come to; 0 for none.
  std::map<std::int32_t, Pod> pods;    // By node id.
  std::vector<Problem> problems;
  std::vector<Finding> findings;  // The operator's own, as its condition has them.
  std::string kubeconfig{};       // That this was read by, unless kubectl takes the same by itself.
  std::string context{};          // Likewise.
  BalancingStatus balancing{};
  std::optional<resources::FaultTolerance> fault_tolerance{};
  bool can_spread_quorum = false;  // One domain has a majority of the voters, although others could run them.
  bool has_max_volume_size = false;
  // These are the reason and message of a condition that is False, and are empty otherwise.
  std::string object_storage_failure{};
  std::string backup_failure{};
  bool has_backup_schedule = false;
  bool is_operator_stopped = false;
  std::string restore_state{};  // This and the message are those of status.restore.
  std::string restore_message{};
  std::vector<Problem> failed_connectors{};  // The words are the cause of the first failure.
  std::map<std::string, Node> nodes{};
  // This has the namespace and the name of each KafkaUser, by its principal.
  std::map<std::string, std::pair<std::string, std::string>> users{};
};

// Commands that authenticate as a KafkaUser name the KafkaCluster instead of an address.
struct UserLogin {
  std::string program;  // This is "penstock" or "kubectl penstock".
  std::string user;
  std::string cluster;
};

struct Facts {
  std::int64_t wall_ms = 0;
  // For so long something must not have moved before it counts as standing still.
  std::int64_t patience_ms = 35'000;
  std::string viewpoint = "this machine";
  std::string address;     // The --bootstrap-server of each command,
  std::string connection;  // and what follows it: " --command-config FILE".
  std::vector<Contact> bootstrap;
  bool is_address_guessed = false;  // Nobody has said that it can be reached from here.
  bool is_reached = false;
  bool lacks_rights = false;  // So what brokers have refused may have been asked by this very look.
  std::string cluster_id;
  std::map<std::int32_t, BrokerFacts> brokers;
  QuorumFacts quorum;
  std::map<std::string, TopicFacts> topics;
  std::map<std::int32_t, InflowFacts> inflows;
  std::map<std::string, GroupFacts> groups;
  std::map<PartitionName, TransactionFacts> transactions;
  std::optional<ResourceFacts> resource;
  std::vector<Unseen> unseen;
  bool is_managed = false;  // An operator manages the cluster, even if `resource` could not be read.
  std::optional<UserLogin> user_login{};
  bool has_topics = false;           // The list of topics was read, although it may be empty.
  bool has_too_many_topics = false;  // The topics, the groups and the traffic were therefore not read.
  // Brokers have replicas of these topics, but did not list them. They are new, deleted, or hidden by ACLs.
  std::set<std::string> unlisted_topics{};
  // It is empty unless every broker has counted its traffic for long enough.
  std::map<view::TopicPartition, view::SustainedTraffic> sustained_traffic{};
  bool is_balanced_continuously = false;  // This is the balancing mode, for a caller that has no `resource`.

  // Null when there is none.
  const BrokerFacts* broker(std::int32_t id) const;
  const PartitionFacts* partition(const PartitionName& name) const;
  const ResourceFacts::Pod* pod(std::int32_t id) const;

  // `address`, unless that was a guess and another one has answered.
  std::string address_that_answers() const;
  // Whether some transactions may have no coordinator now. Those may be committed, and nobody tells.
  bool may_lack_coordinator() const;
};

// Fills in since when things have been as they are: from `before` where they have not changed, else it is the
// time of this look. `before` is empty for the first.
void carry_over(const Facts& before, Facts& now);

// What has not moved since `start_ms`, and not for long enough to tell: "group billing". Empty when looking
// on would tell nothing more.
std::vector<std::string> undecided(const Facts& now, std::int64_t start_ms);

// Fewer records than this are no lag: the markers of transactions are never read.
inline constexpr std::int64_t kLagMin = 10;

}  // namespace penstock::diagnosis
