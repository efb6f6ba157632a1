#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "operator/doctor/rules/sources.h"

namespace penstock::diagnosis::connectors_test {
namespace {

TEST(ConnectFacts, IncludeFailedTasksAndMissingInputs) {
  const auto all = nlohmann::json::parse(R"([
    {"metadata":{"name":"demo","namespace":"kafka"}},
    {"kind":"KafkaConnect","metadata":{"name":"shop","namespace":"kafka"},"spec":{"clusterRef":{"name":"demo"}},
     "status":{"conditions":[{"type":"Ready","reason":"SecretNotFound"}]}},
    {"kind":"KafkaConnector","metadata":{"name":"typo","namespace":"kafka"},
     "status":{"conditions":[{"type":"Ready","reason":"ConnectNotFound"}]}},
    {"kind":"KafkaConnector","metadata":{"name":"outbox","namespace":"kafka"},
     "status":{"clusterName":"demo","clusterNamespace":"kafka","failedTasks":1,"cause":"Refused"}},
    {"kind":"KafkaConnector","metadata":{"name":"other","namespace":"kafka"},
     "status":{"clusterName":"other","clusterNamespace":"kafka","failedTasks":1}}])");
  const ResourceFacts facts = read_resources(all[0], {}, {&all[1], &all[2], &all[3], &all[4]});
  EXPECT_EQ(facts.problems.size(), 2U);
  ASSERT_EQ(facts.failed_connectors.size(), 1U);
  EXPECT_EQ(facts.failed_connectors[0].words, "Refused");
}

}  // namespace
}  // namespace penstock::diagnosis::connectors_test
