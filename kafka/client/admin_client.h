// Kafka's admin calls, as tasks: routed to the right broker, retried, over whichever bootstrap address works.
//
// Requests and answers are the generated messages; include kafka/messages/<name>.h of those that you use. A
// call fails only when no answer came: per-topic errors are in the answer. A call whose every item failed
// with a retriable error is sent again, with growing, jittered pauses, until the call's time is up. Lifetime:
// stop() before destruction; it ends calls under way with kShuttingDown and waits for them. Threads:  one
// reactor.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/aio/cancel.h"
#include "base/aio/gate.h"
#include "base/aio/reactor.h"
#include "base/aio/transport.h"
#include "base/random.h"
#include "kafka/client/connection.h"
#include "kafka/client/endpoint.h"
#include "kafka/client/errors.h"
#include "kafka/groups/topic_partition.h"
#include "kafka/ids.h"

namespace penstock::view {

// An offset is -1 if the partition has no record at or after the timestamp.
using ListedOffsets = std::map<TopicPartition, std::expected<std::int64_t, kafka::ErrorCode>>;

}  // namespace penstock::view

namespace penstock::kafka {

struct AlterPartitionReassignmentsRequest;
struct AlterPartitionReassignmentsResponse;
struct CreatePartitionsRequest;
struct CreatePartitionsResponse;
struct CreateTopicsRequest;
struct CreateTopicsResponse;
struct DeleteTopicsRequest;
struct DeleteTopicsResponse;
struct DescribeClusterRequest;
struct DescribeClusterResponse;
struct DescribeConfigsRequest;
struct DescribeConfigsResponse;
struct DescribeLogDirsRequest;
struct DescribeLogDirsResponse;
struct DescribeQuorumRequest;
struct DescribeQuorumResponse;
struct DescribeTopicPartitionsRequest;
struct DescribeTopicPartitionsResponse;
struct FindCoordinatorRequest;
struct FindCoordinatorResponse;
struct IncrementalAlterConfigsRequest;
struct IncrementalAlterConfigsResponse;
struct ListGroupsRequest;
struct ListGroupsResponse;
struct ListPartitionReassignmentsRequest;
struct ListPartitionReassignmentsResponse;
struct MetadataRequest;
struct MetadataResponse;
struct RemoveRaftVoterRequest;
struct RemoveRaftVoterResponse;
struct UnregisterBrokerRequest;
struct UnregisterBrokerResponse;

struct AdminClientOptions {
  std::vector<Endpoint> bootstrap;  // At least one.
  std::string client_id = "penstock-admin";
  base::Duration call_timeout = base::seconds(60);     // Of a call with all its retries.
  base::Duration request_timeout = base::seconds(30);  // Of one try.
  base::Duration connect_timeout = base::seconds(10);
  base::Duration backoff_min = base::milliseconds(100);
  base::Duration backoff_max = base::seconds(1);
  // After a call that no broker answered, others fail at once for so long, and then while one of them tries
  // again: a thousand callers do not each wait for a cluster that is silent. Zero: never.
  base::Duration rest_after_silence{};
  // If it is false, a response of THROTTLING_QUOTA_EXCEEDED is returned at once. Its connection is closed,
  // because the broker mutes it, and other calls would time out there.
  bool waits_for_mutation_quota = true;
  // It is called before each backoff, and may be empty. `code` is kNone unless a broker has returned one.
  std::function<void(const base::Error& cause, ErrorCode code)> on_retry{};
};

// resource_type of configs requests.
inline constexpr std::int8_t kResourceTopic = 2;
inline constexpr std::int8_t kResourceBroker = 4;
// config_operation of IncrementalAlterConfigs.
inline constexpr std::int8_t kConfigSet = 0;
inline constexpr std::int8_t kConfigDelete = 1;
inline constexpr std::int8_t kConfigAppend = 2;
inline constexpr std::int8_t kConfigSubtract = 3;
// timestamp of ListOffsets.
inline constexpr std::int64_t kLatestTimestamp = -1;
inline constexpr std::int64_t kEarliestTimestamp = -2;

class AdminClient {
 public:
  // All references outlive the client.
  AdminClient(aio::Reactor& reactor, aio::Transport& transport, base::Random& random,
              AdminClientOptions options);
  ~AdminClient();
  AdminClient(const AdminClient&) = delete;
  AdminClient& operator=(const AdminClient&) = delete;

  aio::Task<> stop();

  // ERRORS of all: kTimedOut and kUnavailable (naming the last cause), kUnsupported, kCorrupt, kShuttingDown.
  aio::Task<base::Result<MetadataResponse>> metadata(MetadataRequest request);
  aio::Task<base::Result<DescribeClusterResponse>> describe_cluster(DescribeClusterRequest request);
  aio::Task<base::Result<CreateTopicsResponse>> create_topics(CreateTopicsRequest request);
  aio::Task<base::Result<DeleteTopicsResponse>> delete_topics(DeleteTopicsRequest request);
  aio::Task<base::Result<CreatePartitionsResponse>> create_partitions(CreatePartitionsRequest request);
  aio::Task<base::Result<DescribeTopicPartitionsResponse>> describe_topic_partitions(
      DescribeTopicPartitionsRequest request);
  aio::Task<base::Result<FindCoordinatorResponse>> find_coordinator(FindCoordinatorRequest request);
  aio::Task<base::Result<ListPartitionReassignmentsResponse>> list_partition_reassignments(
      ListPartitionReassignmentsRequest request);
  aio::Task<base::Result<AlterPartitionReassignmentsResponse>> alter_partition_reassignments(
      AlterPartitionReassignmentsRequest request);

  aio::Task<base::Result<UnregisterBrokerResponse>> unregister_broker(UnregisterBrokerRequest request);
  // Of the metadata quorum.
  aio::Task<base::Result<DescribeQuorumResponse>> describe_quorum(DescribeQuorumRequest request);
  aio::Task<base::Result<RemoveRaftVoterResponse>> remove_raft_voter(RemoveRaftVoterRequest request);

  // Resources of one broker (type kResourceBroker with a name) go to that broker, the rest to any.
  aio::Task<base::Result<DescribeConfigsResponse>> describe_configs(DescribeConfigsRequest request);
  aio::Task<base::Result<IncrementalAlterConfigsResponse>> incremental_alter_configs(
      IncrementalAlterConfigsRequest request);

  // Asks one broker for what is on its disks.
  aio::Task<base::Result<DescribeLogDirsResponse>> describe_log_dirs(NodeId broker,
                                                                     DescribeLogDirsRequest request);

  // Returns a result for each partition. It sends one request to each leader, and retries the partitions
  // whose leader has moved. With `is_committed`, the latest offset is the last stable one.
  aio::Task<base::Result<view::ListedOffsets>> list_offsets(std::set<view::TopicPartition> partitions,
                                                            std::int64_t timestamp,
                                                            bool is_committed = false);
  // Leaders are cached for up to 5 s. Call this if a response of ask_leader() has an error for its partition.
  void forget_leaders(const std::string& topic);
  // Asks every broker.
  aio::Task<base::Result<ListGroupsResponse>> list_groups(ListGroupsRequest request);
  // Asks the coordinator of `group`, wherever it moves meanwhile: ConsumerGroupDescribe, DeleteGroups,
  // DescribeGroups, OffsetCommit, OffsetDelete and OffsetFetch about that one group, its topics by name.
  template <typename Request>
  aio::Task<base::Result<typename Request::Response>> ask_coordinator(std::string group, Request request);
  // The same for a transactional id: DescribeTransactions and InitProducerId.
  template <typename Request>
  aio::Task<base::Result<typename Request::Response>> ask_transaction_coordinator(
      std::string transactional_id, Request request);
  // Asks the leader of a partition, wherever it moves meanwhile, about that one partition: DescribeProducers
  // and WriteTxnMarkers. ERRORS: kNotFound when there is no such partition.
  template <typename Request>
  aio::Task<base::Result<typename Request::Response>> ask_leader(std::string topic, std::int32_t partition,
                                                                 Request request);
  // Asks one broker: DescribeProducers and ListTransactions.
  template <typename Request>
  aio::Task<base::Result<typename Request::Response>> ask_broker(NodeId broker, Request request);

 private:
  // The bodies are in kafka/client/admin_call.h, for this module's .cc files.
  struct CoordinatorOf {
    std::string key;
    bool is_transactional_id = false;  // Else it is a group.
  };
  using LeaderOf = view::TopicPartition;
  using Leaders = std::map<view::TopicPartition, std::expected<NodeId, ErrorCode>>;
  // To a NodeId, any broker when it is kNoNode, a CoordinatorOf or a LeaderOf, until it succeeds or time is
  // up.
  template <typename Where, typename Request>
  aio::Task<base::Result<typename Request::Response>> call(Where where, Request request);
  template <typename Where, typename Request>
  aio::Task<base::Result<typename Request::Response>> call_until(Where where, Request request,
                                                                 base::MonoTime deadline);
  // If `lookup_code` is not null, it receives the error of a FindCoordinator response.
  template <typename Where, typename Request>
  aio::Task<base::Result<typename Request::Response>> try_once(Where where, Request request,
                                                               base::MonoTime deadline,
                                                               ErrorCode* lookup_code = nullptr);

  // What to answer at once while the cluster rests; none when the call is to be tried.
  std::optional<base::Error> rest();
  // How a call ended; `is_any`: any broker could have answered it.
  void note_end(const base::Error* error, bool is_any);

  base::MonoTime call_deadline() const { return reactor_.now() + options_.call_timeout; }
  // Sleeps before try `tries` + 1. ERRORS: `cause`, when time is up; kShuttingDown.
  aio::Task<base::Result<>> back_off(std::uint32_t tries, base::MonoTime deadline, base::Error cause);
  aio::Task<base::Result<std::shared_ptr<Connection>>> connection_to(NodeId node, base::MonoTime deadline);
  aio::Task<base::Result<std::shared_ptr<Connection>>> connection_to(CoordinatorOf where,
                                                                     base::MonoTime deadline,
                                                                     ErrorCode* lookup_code = nullptr);
  aio::Task<base::Result<std::shared_ptr<Connection>>> connection_to(LeaderOf where, base::MonoTime deadline);
  aio::Task<base::Result<std::shared_ptr<Connection>>> connection_at(Endpoint endpoint,
                                                                     base::MonoTime deadline);
  aio::Task<base::Result<std::shared_ptr<Connection>>> any_connection(base::MonoTime deadline);
  void remember_brokers(const MetadataResponse& response);
  aio::Task<base::Result<Leaders>> find_leaders(std::set<view::TopicPartition> partitions,
                                                base::MonoTime deadline);
  aio::Task<base::Result<>> list_offsets_once(std::set<view::TopicPartition> partitions,
                                              std::int64_t timestamp, bool is_committed,
                                              base::MonoTime deadline, view::ListedOffsets& listed);

  aio::Reactor& reactor_;
  aio::Transport& transport_;
  base::Random& random_;
  const AdminClientOptions options_;
  std::map<Endpoint, std::shared_ptr<Connection>> connections_;
  std::map<NodeId, Endpoint> brokers_;  // As the last metadata said.
  std::map<view::TopicPartition, NodeId> leaders_;
  base::MonoTime leaders_expire_{};
  std::size_t next_bootstrap_ = 0;
  std::optional<base::Error> silence_;  // How the last call ended, when nobody answered it.
  base::MonoTime rests_until_{};
  aio::CancelSource stopping_;
  aio::Gate gate_;
};

}  // namespace penstock::kafka
