// A cluster's brokers, topics and partitions at one moment, read through Kafka's protocol alone.
//
// Bounds:  a few requests for each broker and one for each 2,000 topics, whatever there is in them.
// Threads: values; read_cluster() on the client's reactor.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/uuid.h"
#include "kafka/client/admin_client.h"
#include "kafka/client/gap.h"

namespace penstock::view {

using BrokerIds = std::vector<std::int32_t>;

struct ReplicaSize {
  TopicPartition where;
  std::int64_t bytes = 0;
  std::int64_t offset_lag = 0;
  bool is_future = false;  // It is the copy that will replace the replica in another directory.
};

struct LogDir {
  std::string path;
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  std::int64_t bytes = 0;                                 // This is the sum of `replicas`.
  std::optional<std::int64_t> total_bytes, usable_bytes;  // These describe its file system.
  bool is_cordoned = false;
  std::vector<ReplicaSize> replicas;  // These are the requested ones.
};

struct Broker {
  std::int32_t id = 0;
  std::string host;  // As it is advertised. Empty when only its replicas tell of it.
  std::int32_t port = 0;
  std::string rack;
  bool is_fenced = false;        // The controller takes it for down.
  std::optional<bool> answers;   // At that address; unknown when it was asked nothing.
  std::vector<LogDir> log_dirs;  // With sizes.
  // Of the topics that were asked for.
  std::int32_t leaders = 0, replicas = 0, replicas_out_of_sync = 0;

  bool is_down() const { return is_fenced || answers == false; }
  std::string address() const;
  std::optional<std::int64_t> bytes() const;
};

struct Partition {
  std::int32_t index = 0;
  std::optional<std::int32_t> leader;
  std::int32_t leader_epoch = -1;
  BrokerIds replicas, in_sync, offline;
  BrokerIds adding, removing;                            // With moves.
  std::optional<std::int64_t> start_offset, end_offset;  // With offsets. The end is the high watermark.
  std::map<std::int32_t, std::int64_t> replica_bytes;    // With sizes; by broker.
  // An in-sync replica does not respond, or there is no active controller, so the metadata may be outdated.
  bool is_stale = false;

  // While it moves, the replicas that it gains do not count.
  std::size_t replication_factor() const { return replicas.size() - adding.size(); }
  bool is_under_replicated() const { return in_sync.size() < replication_factor(); }
  bool is_moving() const { return !adding.empty() || !removing.empty(); }
  // End less start: what compaction has dropped and the markers of transactions count too.
  std::optional<std::int64_t> records() const;
  // Of one copy: the leader's, else the largest.
  std::optional<std::int64_t> bytes() const;
};

// Each is worse than the one before it.
enum class Health { kHealthy, kMoving, kUnknown, kUnderReplicated, kUnderMinIsr, kOffline };
// "healthy", "moving", "unknown", "under-replicated", "under-min-isr", "offline".
std::string_view health_name(Health health);

// These are bits of the authorized operations (KIP-430).
enum class Operation : std::uint8_t {
  kRead = 3,
  kWrite = 4,
  kAlter = 7,
  kDescribe = 8,
  kDescribeConfigs = 10
};
constexpr bool is_allowed(std::int32_t operations, Operation operation) {
  return (operations >> static_cast<int>(operation) & 1) != 0;
}

struct Topic {
  std::string name;
  base::Uuid id;
  bool is_internal = false;
  std::int32_t operations = 0;          // With operations.
  std::vector<Partition> partitions;    // By index.
  std::optional<std::int32_t> min_isr;  // With min_isr: min.insync.replicas as it is set.
  // With min_isr, this is true while a restore that is running or has failed owns the topic.
  bool is_restoring = false;

  bool allows(Operation operation) const { return is_allowed(operations, operation); }
  const Partition* partition(std::int32_t index) const;
  // Returns the partitions that have a leader.
  std::set<TopicPartition> online() const;
  std::size_t replication_factor() const;
  Health health_of(const Partition& partition) const;
  Health health() const;  // Of its worst partition.
  // Unknown as soon as one partition's is.
  std::optional<std::int64_t> records() const;
  std::optional<std::int64_t> bytes() const;
};

struct QuorumNode {
  std::int32_t id = 0;
  bool is_voter = false;
  std::int64_t end_offset = -1;
  std::optional<std::int64_t> last_fetch_ms;  // Since 1970, by the leader's clock.
  base::Uuid directory;
};

struct Quorum {
  std::int32_t leader = -1;  // The active controller.
  std::int32_t epoch = 0;
  std::int64_t high_watermark = 0;
  std::vector<QuorumNode> nodes;  // By id. A node with a new disk is there twice.

  // Returns the number of records that a node is behind the high watermark.
  std::optional<std::int64_t> lag_of(const QuorumNode& node) const;
  // Returns the time since the leader last heard from a node.
  std::optional<std::int64_t> silence_ms_of(const QuorumNode& node) const;
};

struct Cluster {
  std::string id;
  std::vector<Broker> brokers;   // By id; also those that are down.
  std::vector<Topic> topics;     // By name; those that the user may see.
  std::optional<Quorum> quorum;  // With quorum.
  Gaps gaps;
  std::map<std::string, kafka::ErrorCode> refused{};  // These topics were requested, but not described.
  bool lacks_controller = false;                      // A request for the active controller has timed out.

  // Null when there is none.
  const Broker* broker(std::int32_t broker_id) const;
  const Topic* topic(std::string_view name) const;
  std::expected<kafka::NodeId, kafka::ErrorCode> leader_of(const TopicPartition& where) const;
  // Fails if a topic was refused, unless it does not exist.
  base::Result<> check_topics() const;
};

struct TopicQuery {
  std::optional<std::vector<std::string>>
      names{};  // Without a list, it selects all that the user may describe.
  bool with_operations = false;
  bool creates_topics = false;
};

// These send one Metadata request, and retry it. ERRORS: those of the client.
aio::Task<base::Result<Cluster>> describe_topics(kafka::AdminClient& admin, TopicQuery query);
// ERRORS: also those of response_error(), naming the topic.
aio::Task<base::Result<Topic>> describe_topic(kafka::AdminClient& admin, std::string name,
                                              bool with_operations = false);
// Without a list, it describes all replicas. ERRORS: those of the client and of response_error().
aio::Task<base::Result<std::vector<LogDir>>> describe_log_dirs(
    kafka::AdminClient& admin, std::int32_t broker, std::optional<std::vector<TopicPartition>> partitions);

struct ClusterQuery {
  // None: all. One that is missing or forbidden is a gap, "topic NAME".
  std::optional<std::vector<std::string>> topics{};
  bool with_contact = false;  // It checks whether each broker responds.
  bool with_offsets = false;
  bool with_sizes = false;
  bool with_min_isr = false;
  bool with_moves = false;
  bool with_quorum = false;
  base::Duration patience = kPatience;
};

// ERRORS: those of the client, when no broker at all tells what there is.
aio::Task<base::Result<Cluster>> read_cluster(kafka::AdminClient& admin, ClusterQuery query);

}  // namespace penstock::view
