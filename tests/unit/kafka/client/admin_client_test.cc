#include "kafka/client/admin_client.h"

#include <gtest/gtest.h>

#include "kafka/error_codes.h"
#include "kafka/messages/create_topics_request.h"
#include "kafka/messages/create_topics_response.h"
#include "kafka/messages/describe_configs_request.h"
#include "kafka/messages/describe_configs_response.h"
#include "kafka/messages/find_coordinator_request.h"
#include "kafka/messages/find_coordinator_response.h"
#include "kafka/messages/list_offsets_request.h"
#include "kafka/messages/list_offsets_response.h"
#include "kafka/messages/metadata_request.h"
#include "kafka/messages/metadata_response.h"
#include "kafka/messages/offset_commit_request.h"
#include "kafka/messages/offset_commit_response.h"
#include "kafka/messages/write_txn_markers_request.h"
#include "kafka/messages/write_txn_markers_response.h"
#include "tests/unit/kafka/client/fake_cluster.h"

namespace penstock::kafka::admin_client_test {
namespace {

using base::Errc;
using base::Result;
using fake::answer;
using fake::Call;
using fake::Stream;

class AdminClientTest : public ::testing::Test {
 protected:
  AdminClientTest() : scheduler_(7), reactor_(scheduler_), cluster_(reactor_), random_(7) {}

  void TearDown() override { client_.reset(); }

  fake::Broker& broker(std::uint16_t port) {
    fake::Broker& made = cluster_.brokers[{"host", port}];
    made.versions = {{ApiKey::kMetadata, {0, 12}},       {ApiKey::kCreateTopics, {2, 7}},
                     {ApiKey::kDescribeConfigs, {1, 4}}, {ApiKey::kFindCoordinator, {0, 6}},
                     {ApiKey::kOffsetCommit, {2, 10}},   {ApiKey::kListOffsets, {1, 7}},
                     {ApiKey::kWriteTxnMarkers, {1, 2}}};
    return made;
  }

  AdminClient& client(std::vector<Endpoint> bootstrap, AdminClientOptions options = {}) {
    options.bootstrap = std::move(bootstrap);
    client_ = std::make_unique<AdminClient>(reactor_, cluster_, random_, options);
    return *client_;
  }

  template <typename T>
  std::shared_ptr<std::optional<T>> start(aio::Task<T> task) {
    auto result = std::make_shared<std::optional<T>>();
    aio::spawn(gate_, "test", fake::keep_result(std::move(task), *result));
    return result;
  }
  template <typename T>
  T finish(aio::Task<T> task) {
    auto result = start(std::move(task));
    for (int i = 0; i < 100 && !*result; ++i) scheduler_.run_for(base::seconds(1));
    EXPECT_TRUE(result->has_value()) << "the task did not end";
    return std::move(**result);
  }
  aio::Task<bool> stop_client() {
    co_await client_->stop();
    co_return true;
  }
  void stop() { EXPECT_TRUE(finish(stop_client())); }

  static MetadataResponse two_brokers() {
    MetadataResponse response;
    response.brokers = {{1, "host", 1001, {}}, {2, "host", 1002, {}}};
    return response;
  }
  static CreateTopicsResponse created(ErrorCode code) {
    CreateTopicsResponse response;
    auto& topic = response.topics.emplace_back();
    topic.name = "t";
    topic.error_code = to_wire(code);
    return response;
  }

  aio::SimScheduler scheduler_;
  aio::SimReactor reactor_;
  fake::Cluster cluster_;
  base::SeededRandom random_;
  aio::Gate gate_;
  std::unique_ptr<AdminClient> client_;
};

TEST_F(AdminClientTest, TakesTheHighestCommonVersion) {
  auto& one = broker(1001);
  one.handler = [](const Call& call, Stream& stream) { stream.deliver(answer(call, two_brokers())); };
  const auto response = finish(client({{"host", 1001}}).metadata({}));
  ASSERT_TRUE(response.has_value()) << response.error().what();
  EXPECT_EQ(response->brokers.size(), 2u);
  EXPECT_EQ(one.calls.at(0).version, 12);
  stop();
}

TEST_F(AdminClientTest, AnOldBrokerIsAskedAgainInAVersionThatItHas) {
  auto& one = broker(1001);
  one.api_versions_highest = 3;
  one.handler = [](const Call& call, Stream& stream) { stream.deliver(answer(call, two_brokers())); };
  EXPECT_TRUE(finish(client({{"host", 1001}}).metadata({})).has_value());
  stop();
}

TEST_F(AdminClientTest, NoCommonVersionIsUnsupported) {
  broker(1001).versions[ApiKey::kMetadata] = {14, 15};
  EXPECT_EQ(finish(client({{"host", 1001}}).metadata({})).error().code(), Errc::kUnsupported);
  stop();
}

TEST_F(AdminClientTest, AnswersInAnyOrderFindTheirCalls) {
  auto& one = broker(1001);
  std::vector<base::Bytes> held;
  one.handler = [&](const Call& call, Stream& stream) {
    MetadataResponse response;
    response.cluster_id = call.as<MetadataRequest>().topics->at(0).name;
    held.push_back(answer(call, response));
    if (held.size() < 3) return;
    for (auto frame = held.rbegin(); frame != held.rend(); ++frame) stream.deliver(*frame);
  };
  AdminClient& admin = client({{"host", 1001}});
  auto call_for = [&](const std::string& topic) {
    MetadataRequest request;
    request.topics->emplace_back().name = topic;
    return start(admin.metadata(std::move(request)));
  };
  auto first = call_for("a");
  scheduler_.run_for(base::milliseconds(10));
  auto second = call_for("b");
  auto third = call_for("c");
  scheduler_.run_for(base::seconds(1));
  EXPECT_EQ((*first)->value().cluster_id, "a");
  EXPECT_EQ((*second)->value().cluster_id, "b");
  EXPECT_EQ((*third)->value().cluster_id, "c");
  EXPECT_EQ(one.connections, 1);
  stop();
}

TEST_F(AdminClientTest, TheNextBootstrapAddressIsTried) {
  auto& two = broker(1002);
  two.handler = [](const Call& call, Stream& stream) { stream.deliver(answer(call, two_brokers())); };
  EXPECT_TRUE(finish(client({{"gone", 1}, {"host", 1002}}).metadata({})).has_value());
  stop();
}

TEST_F(AdminClientTest, OneCallTriesWhileTheClusterIsSilentAndTheOthersFailAtOnce) {
  auto& one = broker(1001);
  AdminClientOptions options;
  options.bootstrap = {{"host", 1001}};
  options.call_timeout = base::seconds(4);
  options.request_timeout = base::seconds(3);
  options.rest_after_silence = base::seconds(2);
  client_ = std::make_unique<AdminClient>(reactor_, cluster_, random_, options);
  EXPECT_EQ(finish(client_->metadata({})).error().code(), Errc::kTimedOut);
  const auto fails_at_once = [&] {
    const auto call = start(client_->metadata({}));
    scheduler_.run_for(base::milliseconds(1));
    return call->has_value() && !(*call)->has_value();
  };
  const std::size_t asked = one.calls.size();
  for (int i = 0; i < 100; ++i) EXPECT_TRUE(fails_at_once());
  EXPECT_EQ(one.calls.size(), asked);
  scheduler_.run_for(base::seconds(2));
  const auto trial = start(client_->metadata({}));
  scheduler_.run_for(base::seconds(1));
  EXPECT_FALSE(trial->has_value());
  EXPECT_TRUE(fails_at_once());
  scheduler_.run_for(base::seconds(6));
  one.handler = [](const Call& call, Stream& stream) { stream.deliver(answer(call, two_brokers())); };
  EXPECT_TRUE(finish(client_->metadata({})).has_value());
  EXPECT_TRUE(finish(client_->metadata({})).has_value());
  stop();
}

TEST_F(AdminClientTest, WhenNoneAnswersTheCauseIsNamedWhenTimeIsUp) {
  const auto response = finish(client({{"gone", 1}}).metadata({}));
  EXPECT_EQ(response.error().code(), Errc::kUnavailable);
  EXPECT_NE(response.error().what().find("gone:1: connection refused"), std::string::npos);
  EXPECT_GT(scheduler_.now().time_since_epoch(), base::seconds(50));
  stop();
}

TEST_F(AdminClientTest, ARetriableErrorIsAskedAgain) {
  auto& one = broker(1001);
  one.handler = [&](const Call& call, Stream& stream) {
    stream.deliver(
        answer(call, created(one.calls.size() < 3 ? ErrorCode::kNotController : ErrorCode::kNone)));
  };
  const auto response = finish(client({{"host", 1001}}).create_topics({}));
  EXPECT_EQ(response->topics.at(0).error_code, 0);
  EXPECT_EQ(one.calls.size(), 3u);
  stop();
}

TEST_F(AdminClientTest, AnOrdinaryErrorIsAnAnswer) {
  auto& one = broker(1001);
  one.handler = [](const Call& call, Stream& stream) {
    stream.deliver(answer(call, created(ErrorCode::kTopicAlreadyExists)));
  };
  const auto response = finish(client({{"host", 1001}}).create_topics({}));
  EXPECT_EQ(response->topics.at(0).error_code, to_wire(ErrorCode::kTopicAlreadyExists));
  EXPECT_EQ(one.calls.size(), 1u);
  stop();
}

TEST_F(AdminClientTest, ALostConnectionAndSilenceAreRetriedOnNewConnections) {
  auto& one = broker(1001);
  one.handler = [&](const Call& call, Stream& stream) {
    if (one.calls.size() == 1) return stream.end();
    if (one.calls.size() == 2) return;  // Silence until the request times out.
    stream.deliver(answer(call, two_brokers()));
  };
  EXPECT_TRUE(finish(client({{"host", 1001}}).metadata({})).has_value());
  EXPECT_EQ(one.connections, 3);
  stop();
}

TEST_F(AdminClientTest, AnImpossibleSizeEndsTheConnection) {
  auto& one = broker(1001);
  one.handler = [](const Call&, Stream& stream) { stream.deliver({0x7f, 0xff, 0xff, 0xff, 0, 0, 0, 1}); };
  EXPECT_EQ(finish(client({{"host", 1001}}).metadata({})).error().code(), Errc::kCorrupt);
  stop();
}

TEST_F(AdminClientTest, ConfigsOfABrokerAreAskedOfThatBroker) {
  for (std::uint16_t port : {1001, 1002}) {
    broker(port).handler = [](const Call& call, Stream& stream) {
      if (call.key == ApiKey::kMetadata) return stream.deliver(answer(call, two_brokers()));
      DescribeConfigsResponse response;
      for (const auto& resource : call.as<DescribeConfigsRequest>().resources) {
        response.results.emplace_back().resource_name = resource.resource_name;
      }
      stream.deliver(answer(call, response));
    };
  }
  DescribeConfigsRequest request;
  request.resources = {{kResourceTopic, "t", {}}, {kResourceBroker, "2", {}}};
  const auto response = finish(client({{"host", 1001}}).describe_configs(request));
  EXPECT_EQ(response->results.size(), 2u);
  EXPECT_EQ(cluster_.brokers.at({"host", 1002})
                .calls.at(0)
                .as<DescribeConfigsRequest>()
                .resources.at(0)
                .resource_name,
            "2");
  stop();
}

TEST_F(AdminClientTest, OffsetsAreAskedOfLeadersAndFollowThem) {
  std::int32_t leader_of_1 = 1;
  for (std::uint16_t port : {1001, 1002}) {
    broker(port).handler = [&, port](const Call& call, Stream& stream) {
      if (call.key == ApiKey::kMetadata) {
        MetadataResponse response = two_brokers();
        auto& topic = response.topics.emplace_back();
        topic.name = "t";
        topic.partitions = {{0, 0, 2, 1, {}, {}, {}}, {0, 1, leader_of_1, 1, {}, {}, {}}};
        return stream.deliver(answer(call, response));
      }
      ListOffsetsResponse response;
      response.topics.push_back({"t", {}});
      for (const auto& asked : call.as<ListOffsetsRequest>().topics.at(0).partitions) {
        auto& one = response.topics[0].partitions.emplace_back();
        one.partition_index = asked.partition_index;
        one.offset = port;
        if (port == 1001) {  // It has just handed over partition 1.
          one.error_code = to_wire(ErrorCode::kNotLeaderOrFollower);
          leader_of_1 = 2;
        }
      }
      stream.deliver(answer(call, response));
    };
  }
  AdminClient& admin = client({{"host", 1001}});
  const view::ListedOffsets expected = {
      {{"t", 0}, 1002}, {{"t", 1}, 1002}, {{"t", 9}, std::unexpected(ErrorCode::kUnknownTopicOrPartition)}};
  EXPECT_EQ(finish(admin.list_offsets({{"t", 0}, {"t", 1}, {"t", 9}}, kLatestTimestamp)).value(), expected);

  const auto lookups = [this] {
    return std::ranges::count(broker(1001).calls, ApiKey::kMetadata, &Call::key) +
           std::ranges::count(broker(1002).calls, ApiKey::kMetadata, &Call::key);
  };
  const auto before = lookups();
  for (const std::int32_t partition : {0, 1, 0})
    EXPECT_TRUE(finish(admin.list_offsets({{"t", partition}}, kLatestTimestamp)));
  EXPECT_EQ(lookups(), before);
  stop();
}

TEST_F(AdminClientTest, ARetryHasTheErrorCodeOfTheCoordinatorLookup) {
  broker(1001).handler = [](const Call& call, Stream& stream) {
    FindCoordinatorResponse response;
    response.coordinators.emplace_back().error_code = to_wire(ErrorCode::kCoordinatorNotAvailable);
    stream.deliver(answer(call, response));
  };
  std::vector<ErrorCode> codes;
  AdminClientOptions options;
  options.on_retry = [&codes](const base::Error&, ErrorCode code) { codes.push_back(code); };
  EXPECT_FALSE(finish(client({{"host", 1001}}, options).ask_coordinator("g", OffsetCommitRequest())));
  EXPECT_EQ(codes.at(0), ErrorCode::kCoordinatorNotAvailable);
  stop();
}

TEST_F(AdminClientTest, AClientThatDoesNotWaitForAQuotaLeavesTheMutedConnection) {
  auto& one = broker(1001);
  one.handler = [](const Call& call, Stream& stream) {
    if (call.key == ApiKey::kMetadata) return stream.deliver(answer(call, two_brokers()));
    CreateTopicsResponse response = created(ErrorCode::kThrottlingQuotaExceeded);
    response.throttle_time_ms = 60'000;
    stream.deliver(answer(call, response));
  };
  AdminClientOptions options;
  options.waits_for_mutation_quota = false;
  AdminClient& admin = client({{"host", 1001}}, options);
  const auto response = finish(admin.create_topics({}));
  ASSERT_TRUE(response.has_value()) << response.error().what();
  EXPECT_EQ(response->topics.at(0).error_code, to_wire(ErrorCode::kThrottlingQuotaExceeded));
  EXPECT_EQ(one.calls.size(), 1U);
  EXPECT_TRUE(finish(admin.metadata({})));
  EXPECT_EQ(one.connections, 2);
  stop();
}

TEST_F(AdminClientTest, AGroupsCoordinatorIsFollowedAndTopicsGoByName) {
  std::int32_t coordinator = 1;
  std::vector<std::pair<std::uint16_t, std::int16_t>> commits;  // Port and version.
  for (std::uint16_t port : {1001, 1002}) {
    broker(port).handler = [&, port](const Call& call, Stream& stream) {
      if (call.key == ApiKey::kFindCoordinator) {
        FindCoordinatorResponse response;
        auto& found = response.coordinators.emplace_back();
        found.key = call.as<FindCoordinatorRequest>().coordinator_keys.at(0);
        found.node_id = coordinator;
        found.host = "host";
        found.port = 1000 + coordinator;
        return stream.deliver(answer(call, response));
      }
      commits.emplace_back(port, call.version);
      const auto asked = call.as<OffsetCommitRequest>().topics.at(0);
      OffsetCommitResponse response;
      auto& topic = response.topics.emplace_back();
      topic.name = asked.name;
      const bool has_moved = port == 1001;
      topic.partitions = {{0, to_wire(has_moved ? ErrorCode::kNotCoordinator : ErrorCode::kNone)}};
      coordinator = 2;
      stream.deliver(answer(call, response));
    };
  }
  OffsetCommitRequest request;
  request.group_id = "g";
  auto& topic = request.topics.emplace_back();
  topic.name = "t";
  topic.partitions.emplace_back().committed_metadata = "";
  const auto response = finish(client({{"host", 1001}}).ask_coordinator("g", request));
  ASSERT_TRUE(response.has_value()) << response.error().what();
  EXPECT_EQ(response->topics.at(0).name, "t");
  EXPECT_EQ(response->topics.at(0).partitions.at(0).error_code, 0);
  EXPECT_EQ(commits, (std::vector<std::pair<std::uint16_t, std::int16_t>>{{1001, 9}, {1002, 9}}));
  stop();
}

TEST_F(AdminClientTest, APartitionsLeaderIsFollowed) {
  std::int32_t leader = 1;
  std::vector<std::uint16_t> asked;
  for (std::uint16_t port : {1001, 1002}) {
    broker(port).handler = [&, port](const Call& call, Stream& stream) {
      if (call.key == ApiKey::kMetadata) {
        MetadataResponse response = two_brokers();
        auto& topic = response.topics.emplace_back();
        topic.name = "t";
        auto& partition = topic.partitions.emplace_back();
        partition.partition_index = 3;
        partition.leader_id = leader;
        return stream.deliver(answer(call, response));
      }
      asked.push_back(port);
      leader = 2;
      const ErrorCode code = port == 1001 ? ErrorCode::kNotLeaderOrFollower : ErrorCode::kNone;
      WriteTxnMarkersResponse response;
      response.markers = {{7, {{"t", {{3, to_wire(code)}}}}}};
      stream.deliver(answer(call, response));
    };
  }
  WriteTxnMarkersRequest request;
  request.markers.emplace_back().topics = {{"t", {3}}};
  AdminClient& admin = client({{"host", 1001}});
  const auto response = finish(admin.ask_leader("t", 3, request));
  ASSERT_TRUE(response.has_value()) << response.error().what();
  EXPECT_EQ(response->markers.at(0).topics.at(0).partitions.at(0).error_code, 0);
  EXPECT_EQ(asked, (std::vector<std::uint16_t>{1001, 1002}));
  EXPECT_EQ(finish(admin.ask_leader("t", 9, request)).error().code(), Errc::kNotFound);
  stop();
}

TEST_F(AdminClientTest, StopEndsCallsUnderWay) {
  broker(1001);  // Never answers.
  AdminClient& admin = client({{"host", 1001}});
  auto waiting = start(admin.metadata({}));
  scheduler_.run_for(base::milliseconds(10));
  EXPECT_FALSE(waiting->has_value());
  stop();
  EXPECT_EQ((*waiting)->error().code(), Errc::kShuttingDown);
  EXPECT_EQ(finish(admin.metadata({})).error().code(), Errc::kShuttingDown);
}

aio::Task<Result<MetadataResponse>> call_twice(AdminClient& admin) {
  (void)co_await admin.metadata({});
  co_return co_await admin.metadata({});
}

TEST_F(AdminClientTest, ACallerThatStopResumesOpensNoConnection) {
  const fake::Broker& silent = broker(1001);
  auto waiting = start(call_twice(client({{"host", 1001}})));
  scheduler_.run_for(base::milliseconds(10));
  stop();
  EXPECT_EQ((*waiting)->error().code(), Errc::kShuttingDown);
  EXPECT_EQ(silent.connections, 1);
}

}  // namespace
}  // namespace penstock::kafka::admin_client_test
