// What the reconcilers ask of a Kafka cluster. The real one is KafkaTopicAdmin; tests have a fake.
//
// Threads: one reactor.
// ERRORS of every call: kUnavailable and kTimedOut when no broker answered or it said to try again; otherwise
// the broker's refusal, as "INVALID_CONFIG: its message": see kafka/client/errors.h.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/aio/task.h"
#include "base/config.h"
#include "base/error.h"
#include "operator/admin/quorum.h"

namespace penstock::kafka {
class AccessAdmin;
}

namespace penstock::mirror {
struct MirrorStates;
}

namespace penstock::view {
struct ClusterTraffic;
}

namespace penstock::reconcile {

using Configs = std::map<std::string, std::string>;
// A value to set, or none to go back to the default.
using ConfigChanges = std::map<std::string, std::optional<std::string>>;

// The levels of features, by their names in Kafka.
using FeatureLevels = std::map<std::string, std::int16_t>;

struct ConfigKind {
  base::ConfigType type = base::ConfigType::kString;
  bool is_read_only = true;  // Only a restart changes it.
};
using ConfigKinds = std::map<std::string, ConfigKind>;

// A partition and, when asked for, what it is being moved to.
struct PartitionState {
  std::int32_t leader = -1;
  std::vector<std::int32_t> replicas;  // While it is moved: those that come and those that go are among them.
  std::vector<std::int32_t> isr;
  std::vector<std::int32_t> adding;
  std::vector<std::int32_t> removing;

  bool is_moving() const { return !adding.empty() || !removing.empty(); }
  // The replicas that it has, or will have when the move is done.
  std::vector<std::int32_t> target() const;
};

struct TopicState {
  std::string id;
  std::int32_t partitions = 0;
  std::int32_t replication_factor = 0;   // Of the partition that has fewest.
  Configs configs;                       // Those set on the topic itself.
  std::vector<PartitionState> layout{};  // By index; without moves.
  std::int32_t min_isr = 1;              // In effect, wherever it is set.
  std::string config_error{};            // Why the broker cannot read the config. Empty if it can.
};

// By name: those that there are, each with its state or why it is not told.
using TopicStates = std::map<std::string, base::Result<TopicState>>;

struct BrokerState {
  std::int32_t id = 0;
  std::string rack;
};

// Every topic and the brokers that are there, moves included.
struct ClusterLayout {
  std::vector<BrokerState> brokers;
  std::map<std::string, std::vector<PartitionState>> topics;
};

struct PartitionMove {
  std::string topic;
  std::int32_t partition = 0;
  std::vector<std::int32_t> replicas;
  // If it is set, the controller rejects the move when it would change the replication factor. That happens
  // if the move was planned on outdated metadata.
  bool keeps_factor = false;
};

using PartitionLists = std::map<std::string, std::vector<std::int32_t>>;  // These are indexes by topic.

// The log directories of one broker, added up.
struct LogDirs {
  std::int64_t total_bytes = 0;  // It is 0 if the broker does not report its volumes.
  std::int64_t usable_bytes = 0;
  bool is_cordoned = false;  // No directory accepts new replicas.
  // These are the index and the size of each replica, by topic.
  std::map<std::string, std::vector<std::pair<std::int32_t, std::int64_t>>> replicas{};
};

// The moves that are under way, by topic and partition.
using Moves = std::map<std::string, std::map<std::int32_t, PartitionState>>;

// A directory of a broker's logs, and the volume that it is on.
struct VolumeState {
  std::int32_t broker = -1;
  std::int64_t total_bytes = 0;
  std::int64_t usable_bytes = 0;
  std::map<std::string, std::int64_t> topics{};  // What those that were asked for take there.
};

struct NewTopic {
  std::string name;
  std::int32_t partitions = -1;  // -1: the cluster's default.
  std::int32_t replication_factor = -1;
  Configs configs;
};

using KeyedRecords = std::vector<std::pair<std::string, std::string>>;
// A tombstone has no value. An error ends the replay.
using RecordVisitor =
    std::function<base::Result<>(std::string_view key, std::optional<std::string_view> value)>;

class TopicAdmin {
 public:
  virtual ~TopicAdmin() = default;

  // None when there is no such topic.
  virtual aio::Task<base::Result<std::optional<TopicState>>> describe(std::string topic) = 0;
  // The same of many at once.
  virtual aio::Task<base::Result<TopicStates>> describe_topics(std::vector<std::string> topics) = 0;
  virtual aio::Task<base::Result<TopicState>> create(NewTopic topic) = 0;
  virtual aio::Task<base::Result<>> set_partitions(std::string topic, std::int32_t partitions) = 0;
  // All or nothing.
  virtual aio::Task<base::Result<>> alter_configs(std::string topic, ConfigChanges changes) = 0;
  // By its id, so that another one that has its name by now stays. Success when it is gone, whoever removed
  // it.
  virtual aio::Task<base::Result<>> remove(std::string topic_id) = 0;

  // Of a broker's properties, by name.
  virtual aio::Task<base::Result<ConfigKinds>> describe_kinds(std::int32_t broker) = 0;
  // The dynamic defaults of all brokers.
  virtual aio::Task<base::Result<Configs>> describe_defaults() = 0;
  virtual aio::Task<base::Result<>> alter_defaults(ConfigChanges changes) = 0;
  // Whether these could be set, without setting them.
  virtual aio::Task<base::Result<>> check_defaults(Configs configs) = 0;

  virtual aio::Task<base::Result<ClusterLayout>> describe_layout() = 0;
  virtual aio::Task<base::Result<Moves>> list_moves() = 0;
  // Begins them, or turns those that are under way to other replicas. Some may have begun when one is
  // refused.
  virtual aio::Task<base::Result<>> move(std::vector<PartitionMove> moves) = 0;
  // Skips partitions that are not being reassigned, or that do not exist.
  virtual aio::Task<base::Result<>> cancel_moves(PartitionLists partitions) = 0;
  // Skips partitions whose preferred replica cannot lead.
  virtual aio::Task<base::Result<>> elect_preferred_leaders(PartitionLists partitions) = 0;
  // Lists all of the broker's replicas if `partitions` is unset.
  virtual aio::Task<base::Result<LogDirs>> describe_log_dirs(std::int32_t broker,
                                                             std::optional<PartitionLists> partitions) = 0;
  // Returns each broker's traffic with its history, or a gap in its place. See kafka/client/traffic.h.
  virtual aio::Task<view::ClusterTraffic> describe_traffic(std::vector<std::int32_t> brokers) = 0;
  // Those of `keys` that are set on the topics themselves; topics with none of them are left out.
  virtual aio::Task<base::Result<std::map<std::string, Configs>>> describe_topic_configs(
      std::vector<std::string> topics, std::vector<std::string> keys) = 0;
  // Returns the values of `keys` that apply to each topic, wherever they are set.
  virtual aio::Task<base::Result<std::map<std::string, Configs>>> describe_effective_configs(
      std::vector<std::string> topics, std::vector<std::string> keys) = 0;
  // Returns the configs that a new topic inherits, by their topic-level names.
  virtual aio::Task<base::Result<Configs>> describe_topic_defaults() = 0;
  // Those of `keys` that are set on each broker.
  virtual aio::Task<base::Result<std::map<std::int32_t, Configs>>> describe_broker_configs(
      std::vector<std::int32_t> brokers, std::vector<std::string> keys) = 0;
  // `topics`: those whose sizes are wanted, and how many partitions they have. Directories of which a broker
  // does not know the volume are left out.
  virtual aio::Task<base::Result<std::vector<VolumeState>>> describe_volumes(
      std::vector<std::int32_t> brokers, std::map<std::string, std::int32_t> topics) = 0;
  // Success when no such broker is registered.
  virtual aio::Task<base::Result<>> unregister(std::int32_t broker) = 0;
  virtual aio::Task<base::Result<QuorumState>> describe_quorum() = 0;
  // Success when it does not vote, and that is committed. kTimedOut: it may be done yet.
  virtual aio::Task<base::Result<>> remove_voter(QuorumReplica voter) = 0;
  virtual aio::Task<base::Result<>> alter_broker_configs(std::int32_t broker, ConfigChanges changes) = 0;

  // Returns the finalized levels above 0, as one broker knows them.
  virtual aio::Task<base::Result<FeatureLevels>> describe_features() = 0;
  // Changes all of the levels or none.
  virtual aio::Task<base::Result<>> update_features(FeatureLevels levels, bool is_downgrade) = 0;
  // Succeeds also if no such controller is registered.
  virtual aio::Task<base::Result<>> unregister_controller(std::int32_t controller) = 0;

  // Visits the committed, keyed records of partition 0. It succeeds only if it reaches the high watermark.
  virtual aio::Task<base::Result<>> replay_records(std::string topic, RecordVisitor visit) = 0;
  // Appends one batch to partition 0 with acks=all. A retry can append it twice.
  virtual aio::Task<base::Result<>> append_records(std::string topic, KeyedRecords records,
                                                   std::int64_t wall_ms) = 0;

  // Mirrors are defined by dynamic defaults, and this reads what their coordinator last reported.
  virtual aio::Task<base::Result<>> describe_mirrors(mirror::MirrorStates& into) = 0;
  // For users. It lives as long as this.
  virtual kafka::AccessAdmin& access() = 0;
};

class TopicAdmins {
 public:
  virtual ~TopicAdmins() = default;
  // The admin of a cluster, reached by any of `endpoints` ("10.0.0.1:9092"). Whoever calls it holds it: other
  // endpoints make another one, and the old one goes when nobody holds it any more.
  virtual std::shared_ptr<TopicAdmin> of(const std::string& cluster_key, const std::string& endpoints) = 0;
  // The cluster is gone.
  virtual void forget(const std::string& cluster_key) = 0;
};

}  // namespace penstock::reconcile
