// What one request may change at most: as much as fits into one batch of the metadata log, or nothing.
#include <string>

#include <gtest/gtest.h>

#include "controller_fixture.h"

namespace penstock::metadata::large_requests_test {
namespace {

constexpr auto kTooLarge = "Unable to perform excessively large batch operation.";

class LargeRequests : public ControllerFixture {
 protected:
  LargeRequests() { start_brokers(1); }
  static std::string name_of(int topic) { return "t_" + std::to_string(topic); }
  // Each is two records: the topic and its partition.
  static kafka::CreateTopicsRequest topics(int count) {
    kafka::CreateTopicsRequest request;
    for (int i = 0; i < count; ++i) {
      auto& topic = request.topics.emplace_back();
      topic.name = name_of(i);
      topic.num_partitions = topic.replication_factor = 1;
    }
    return request;
  }
};

TEST_F(LargeRequests, AreDoneAsAWholeOrNotAtAll) {
  for (const int count : {5001, 40'000}) {
    const auto refused = controller_.decide(topics(count), at());
    EXPECT_TRUE(refused.records.empty());
    ASSERT_EQ(refused.response.topics.size(), static_cast<std::size_t>(count));
    for (const auto& topic : refused.response.topics) {
      ASSERT_EQ(topic.error_code, to_wire(ErrorCode::kPolicyViolation));
      ASSERT_EQ(topic.error_message, kTooLarge);
    }
  }
  const auto created = controller_.decide(topics(5000), at());
  EXPECT_EQ(created.records.size(), 10'000U);
  apply(created.records);
  EXPECT_EQ(controller_.image().topic_count(), 5000U);

  kafka::CreatePartitionsRequest grow;
  kafka::IncrementalAlterConfigsRequest alter;
  for (int i = 0; i < 4000; ++i) {
    auto& topic = grow.topics.emplace_back();
    topic.name = name_of(i);
    topic.count = 4;
    topic.assignments.reset();
    auto& resource = alter.resources.emplace_back();
    resource.resource_type = static_cast<std::int8_t>(ResourceType::kTopic);
    resource.resource_name = name_of(i);
    for (const char* name : {"retention.ms", "segment.ms", "flush.ms"}) {
      resource.configs.emplace_back().name = name;
      resource.configs.back().value = "60000";
    }
  }
  const auto grown = controller_.decide(grow, at());
  EXPECT_TRUE(grown.records.empty());
  EXPECT_EQ(grown.response.results.at(0).error_message, kTooLarge);
  const auto altered = controller_.decide(alter, at());
  EXPECT_TRUE(altered.records.empty());
  EXPECT_EQ(altered.response.responses.at(0).error_message, kTooLarge);
}

TEST_F(LargeRequests, MayNotAppendToManyLongListsAtOnce) {
  apply(controller_.decide(topics(300), at()).records);
  const auto alter = [&](int from, int to, std::int8_t operation, const std::string& value) {
    kafka::IncrementalAlterConfigsRequest request;
    for (int i = from; i < to; ++i) {
      auto& resource = request.resources.emplace_back();
      resource.resource_type = static_cast<std::int8_t>(ResourceType::kTopic);
      resource.resource_name = name_of(i);
      auto& config = resource.configs.emplace_back();
      config.name = "leader.replication.throttled.replicas";
      config.config_operation = operation;
      config.value = value;
    }
    auto decision = controller_.decide(request, at());
    apply(decision.records);
    return decision.response.responses.at(0).error_code;
  };
  const std::string list = "0:" + std::string(29'998, '1');
  EXPECT_EQ(alter(0, 150, 0, list), 0);
  EXPECT_EQ(alter(150, 300, 0, list), 0);
  EXPECT_EQ(alter(0, 300, 2, "0:2"), to_wire(ErrorCode::kPolicyViolation));
  EXPECT_EQ(alter(0, 200, 2, "0:2"), 0);
}

// The names and numbers of partitions that are not there are short on the wire.
TEST_F(LargeRequests, ALongNameIsNotRepeatedForEachPartition) {
  const std::string name(32'767, 'n');
  for (const int count : {100, 100'001}) {
    const auto expected = to_wire(count == 100 ? ErrorCode::kNone : ErrorCode::kPolicyViolation);
    kafka::ElectLeadersRequest elect;
    auto& elected = elect.topic_partitions.emplace().emplace_back();
    elected.topic = name;
    elected.partitions.resize(static_cast<std::size_t>(count));
    const auto election = controller_.decide(elect, at()).response;
    EXPECT_EQ(election.error_code, expected);
    for (const auto& topic : election.replica_election_results) {
      for (const auto& result : topic.partition_result) {
        ASSERT_EQ(result.error_code, to_wire(ErrorCode::kUnknownTopicOrPartition));
        ASSERT_LT(result.error_message->size(), 300U);
      }
    }
    kafka::AlterPartitionReassignmentsRequest reassign;
    auto& reassigned = reassign.topics.emplace_back();
    reassigned.name = name;
    reassigned.partitions.resize(static_cast<std::size_t>(count));
    const auto reassignment = controller_.decide(reassign, at()).response;
    EXPECT_EQ(reassignment.error_code, expected);
    for (const auto& topic : reassignment.responses) {
      for (const auto& result : topic.partitions) {
        ASSERT_EQ(result.error_code, to_wire(ErrorCode::kUnknownTopicOrPartition));
        ASSERT_LT(result.error_message->size(), 300U);
      }
    }
  }
}

TEST_F(LargeRequests, NamesOfOneRequestMayNotCollideEither) {
  auto request = topics(1);
  request.topics.push_back(request.topics.front());
  request.topics.back().name = "t.0";
  auto& fine = request.topics.emplace_back(request.topics.front());
  fine.name = "t-0";
  const auto decision = controller_.decide(request, at());
  EXPECT_EQ(decision.response.topics.at(0).error_code, 0);
  EXPECT_EQ(decision.response.topics.at(1).error_message, "Topic 't.0' collides with existing topic: t_0");
  EXPECT_EQ(decision.response.topics.at(2).error_code, 0);
}

TEST_F(LargeRequests, ANewTopicShowsItsConfigs) {
  auto request = topics(1);
  request.topics[0].configs.emplace_back().name = "retention.ms";
  request.topics[0].configs[0].value = "5000";
  const auto decision = controller_.decide(request, at());
  std::map<std::string, kafka::CreateTopicsResponse::CreatableTopicConfigs> shown;
  for (const auto& config : *decision.response.topics.at(0).configs) shown.emplace(config.name, config);
  EXPECT_EQ(shown.at("retention.ms").value, "5000");
  EXPECT_EQ(shown.at("retention.ms").config_source, static_cast<std::int8_t>(ConfigSource::kTopic));
  EXPECT_EQ(shown.at("segment.ms").value, "604800000");
  EXPECT_EQ(shown.at("segment.ms").config_source, static_cast<std::int8_t>(ConfigSource::kDefault));
}

}  // namespace
}  // namespace penstock::metadata::large_requests_test
