#include <gtest/gtest.h>

#include "cli/bundle/redactor.h"
#include "cli/command.h"
#include "cli/completion.h"
#include "cli/plan/plan.h"
#include "cli/words.h"

namespace penstock::cli {
namespace {

using Words = std::vector<std::string>;
using nlohmann::json;

// Without what they mean.
Words offered(const Words& words) {
  const auto names = [](std::string_view kind, const Options& where) {
    return Words{std::string(kind) + where.value_or("bootstrap-server", "")};
  };
  Words found = completions_of("penstock", words, names).lines;
  for (std::string& line : found) line = line.substr(0, line.find('\t'));
  return found;
}

TEST(Completion, GoesByWhatStandsThere) {
  EXPECT_EQ(offered({"topi"}), Words{"topics"});
  EXPECT_EQ(offered({"topics", "de"}), (Words{"describe", "delete"}));
  EXPECT_EQ(offered({"topics", "describe", "a", ""}), Words{"TOPIC"});
  EXPECT_EQ(offered({"groups", "reset", "g", "-t", ""}), Words{"TOPIC"});
  EXPECT_EQ(offered({"configs", "describe", "-o", "json", ""}), Words{"OWNER"});
  EXPECT_EQ(offered({"brokers", "list", "--output=j"}), Words{"--output=json"});
  EXPECT_EQ(offered({"groups", "--bootstrap-server", "a:1", "delete", ""}), Words{"GROUPa:1"});
  EXPECT_EQ(offered({"nothing", ""}), Words{});
}

TEST(Verbs, TheValueOfAnOptionIsNone) {
  const Command& topics = *find_command("topics");
  EXPECT_EQ(place_of_verb(topics, Words{"--describe", "--topic", "delete"}), 3u);
  EXPECT_EQ(place_of_verb(topics, Words{"-o", "json", "list"}), 2u);
}

TEST(Words, ForPeople) {
  EXPECT_EQ(size_text(1023), "1023 B");
  EXPECT_EQ(size_text((1 << 20) - 1), "1.0 MiB");
  EXPECT_EQ(size_text(INT64_MAX), "8.0 EiB");
  EXPECT_EQ(did_you_mean("orders", {"payments"}), "");
  EXPECT_EQ(shell_word("it's"), R"('it'\''s')");
  EXPECT_EQ(printable("a\x1b\xc2\x9b\xc3\xa4"), "a???\xc3\xa4");
}

TEST(Redactor, TakesOutValuesAndLeavesReferences) {
  json pod = json::parse(R"({"args": ["--token", "first-one", "--override", "ssl.key.password=second one"],
    "secretName": "keys", "clientsCASecret": "demo-ca", "topologyKey": "zone", "penstock.admin.token.file": "/a/token"})");
  json expected = pod;
  expected["args"][1] = "[redacted]";
  expected["args"][3] = "ssl.key.password=[redacted]";
  Redactor redactor;
  redactor.clean(pod);
  redactor.clean_texts(pod);
  EXPECT_EQ(pod, expected);
  EXPECT_EQ(redactor.text("\xff first-one, second one"), "\xff [redacted], [redacted]");
  EXPECT_EQ(redactor.text("a -----BEGIN EC PRIVATE KEY-----\ncut off"), "a [redacted]");
}

TEST(Plan, WhatWasScaledByHandStays) {
  const json manifest =
      json::parse(R"({"apiVersion": "penstock.dev/v1alpha1", "kind": "KafkaCluster", "spec": {}})");
  json live = json::parse(R"({"spec": {"replicas": 5}, "metadata": {"managedFields": [
    {"manager": "kubectl", "operation": "Update", "fieldsV1": {"f:spec": {"f:replicas": {}}}}]}})");
  EXPECT_EQ(plan::as_applied(manifest, live)["spec"]["replicas"], 5);
  live["metadata"]["managedFields"][0]["operation"] = "Apply";
  EXPECT_NE(plan::as_applied(manifest, live)["spec"]["replicas"], 5);
}

TEST(Plan, TellsThatASecretChangesAndNotHow) {
  const json manifest =
      json::parse(R"({"apiVersion": "v1", "kind": "Secret", "stringData": {"password": "abc"}})");
  json live = json::parse(R"({"apiVersion": "v1", "kind": "Secret", "data": {"password": "YWJj"}})");
  EXPECT_EQ(plan::exit_status(plan::make_plan({{live, plan::as_applied(manifest, live)}}, {})), 0);
  live["data"]["password"] = "eHl6";
  const auto items = plan::make_plan({{live, plan::as_applied(manifest, live)}}, {});
  EXPECT_EQ(plan::exit_status(items), 2);
  EXPECT_EQ(items.at(0).steps.at(0).text, "data changes");
}

}  // namespace
}  // namespace penstock::cli
