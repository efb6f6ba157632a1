// Whatever a client sends, what the controller makes of it fits into a record and into an answer.
#include "kafka/codec.h"
#include "tests/unit/broker/controller/controller_fixture.h"

namespace penstock::metadata::request_bounds_test {
namespace {

// As long as a string of a request can be.
constexpr std::size_t kLongest = 32'767;
constexpr const char* kList = "leader.replication.throttled.replicas";

class RequestBoundsTest : public ControllerFixture {
 protected:
  RequestBoundsTest() {
    beat(1, register_broker(1));
    create("orders");
  }

  kafka::IncrementalAlterConfigsResponse alter(const Resource& resource, const std::string& name,
                                               std::int8_t operation, const std::string& value) {
    kafka::IncrementalAlterConfigsRequest request;
    auto& asked = request.resources.emplace_back();
    asked.resource_type = static_cast<std::int8_t>(resource.type);
    asked.resource_name = resource.name;
    auto& config = asked.configs.emplace_back();
    config.name = name;
    config.config_operation = operation;
    config.value = value;
    auto decision = controller_.decide(request, at());
    apply(decision.records);
    return decision.response;
  }

  template <typename Response>
  static void expect_encodes(const Response& response) {
    base::ByteWriter writer;
    const auto encoded = kafka::encode(response, Response::kHighestVersion, writer);
    EXPECT_TRUE(encoded.has_value()) << encoded.error().what();
  }
};

TEST_F(RequestBoundsTest, AListGrowsOnlyAsLongAsARecordHoldsIt) {
  const Resource orders{ResourceType::kTopic, "orders"};
  const std::string first = "0:" + std::string(kLongest - 12, '1');
  ASSERT_EQ(alter(orders, kList, 0, first).responses.at(0).error_code, 0);
  const auto refused = alter(orders, kList, 2, "0:" + std::string(100, '2'));
  EXPECT_EQ(refused.responses.at(0).error_code, to_wire(ErrorCode::kInvalidConfig));
  EXPECT_NE(refused.responses.at(0).error_message->find("32767"), std::string::npos);
  EXPECT_EQ(controller_.image().configs(orders).at(kList), first);
  // It can still be made shorter, and then longer again.
  EXPECT_EQ(alter(orders, kList, 3, first).responses.at(0).error_code, 0);
  EXPECT_EQ(alter(orders, kList, 2, "0:7").responses.at(0).error_code, 0);
}

TEST_F(RequestBoundsTest, ARefusalThatQuotesLongTextCanBeSent) {
  const std::string text(kLongest, 'x');
  expect_encodes(alter({ResourceType::kBroker, text}, "log.retention.ms", 0, "1"));
  expect_encodes(alter({ResourceType::kTopic, text}, "retention.ms", 0, "1"));
  expect_encodes(alter({ResourceType::kTopic, "orders"}, "retention.ms", 0, text));
  expect_encodes(alter({ResourceType::kTopic, "orders"}, text, 0, "1"));
  expect_encodes(alter({ResourceType::kTopic, "orders"}, text, 2, "1"));

  kafka::CreateTopicsRequest topics;
  auto& topic = topics.topics.emplace_back();
  topic.name = text;
  topic.num_partitions = 1;
  topic.replication_factor = 1;
  expect_encodes(controller_.decide(topics, at()).response);

  kafka::UpdateFeaturesRequest features;
  features.feature_updates.emplace_back().feature = text;
  expect_encodes(controller_.decide(features, at()).response);
}

// What a broker says of itself is in every node's memory from then on, and read again at each start.
TEST_F(RequestBoundsTest, ABrokerSaysOnlySoMuchOfItself) {
  const auto answer_to = [this](const kafka::BrokerRegistrationRequest& request) {
    const auto decision = controller_.decide(request, at());
    EXPECT_EQ(decision.records.empty(), decision.response.error_code != 0);
    return static_cast<ErrorCode>(decision.response.error_code);
  };
  auto request = registration(7, 1);
  request.listeners.resize(64);
  request.listeners[0].host = std::string(255, 'h');
  request.log_dirs.clear();
  for (std::uint64_t i = 1; i <= 1000; ++i) request.log_dirs.push_back({8, i});
  EXPECT_EQ(answer_to(request), ErrorCode::kNone);

  auto many = request;
  many.listeners.resize(65);
  EXPECT_EQ(answer_to(many), ErrorCode::kInvalidRegistration);
  many = request;
  many.listeners[0].host += "h";
  EXPECT_EQ(answer_to(many), ErrorCode::kInvalidRegistration);
  many = request;
  many.features.resize(65, many.features.front());
  EXPECT_EQ(answer_to(many), ErrorCode::kInvalidRegistration);
  many = request;
  many.rack = std::string(256, 'r');
  EXPECT_EQ(answer_to(many), ErrorCode::kInvalidRegistration);
  many = request;
  many.log_dirs.push_back({8, 1001});
  EXPECT_EQ(answer_to(many), ErrorCode::kInvalidRegistration);
}

TEST_F(RequestBoundsTest, ABrokerSaysWhereAReplicaIsOnceAndOfSoMany) {
  kafka::AssignReplicasToDirsRequest request;
  request.broker_id = 1;
  request.broker_epoch = controller_.image().broker(kafka::NodeId(1))->epoch.value();
  auto& directory = request.directories.emplace_back();
  directory.id = {7, 77};
  auto& topic = directory.topics.emplace_back();
  topic.topic_id = controller_.image().topic("orders")->id;
  topic.partitions.resize(3);
  const auto twice = controller_.decide(request, at());
  EXPECT_EQ(twice.records.size(), 1U);
  const auto& results = twice.response.directories.at(0).topics.at(0).partitions;
  EXPECT_EQ(results.at(0).error_code, 0);
  EXPECT_EQ(results.at(2).error_code, to_wire(ErrorCode::kInvalidRequest));

  for (const char* name : {"many", "more"}) {
    create(name, 6000);
    auto& all = directory.topics.emplace_back();
    all.topic_id = controller_.image().topic(name)->id;
    for (std::int32_t i = 0; i < 6000; ++i) all.partitions.push_back({.partition_index = i});
  }
  const auto refused = controller_.decide(request, at());
  EXPECT_TRUE(refused.records.empty());
  EXPECT_EQ(refused.response.error_code, to_wire(ErrorCode::kPolicyViolation));
}

}  // namespace
}  // namespace penstock::metadata::request_bounds_test
