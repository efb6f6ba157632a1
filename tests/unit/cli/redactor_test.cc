#include "cli/bundle/redactor.h"

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

namespace penstock::cli::redactor_test {
namespace {

TEST(Redactor, RemovesTheConfigsAndErrorsOfConnectors) {
  nlohmann::json objects = nlohmann::json::parse(R"([
      {"kind":"KafkaConnector","spec":{"config":{"azblob.account.key":"hunter2","topics":"orders"}},
       "status":{"cause":"Bad record hunter3","tasks":[{"state":"Failed","cause":"hunter4"}]}},
      {"kind":"Event","involvedObject":{"kind":"KafkaConnector"},"reason":"TaskFailed","message":"hunter5"}])");
  Redactor redactor;
  redactor.clean(objects);
  const std::string text = objects.dump() + redactor.text("The doctor says: Bad record hunter3");
  EXPECT_FALSE(text.contains("hunter")) << text;
  for (const char* kept : {"orders", "Failed", "TaskFailed"}) EXPECT_TRUE(text.contains(kept)) << kept;
}

}  // namespace
}  // namespace penstock::cli::redactor_test
