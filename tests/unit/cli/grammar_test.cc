#include <gtest/gtest.h>

#include "cli/bundle/redactor.h"
#include "cli/completion.h"
#include "cli/framework/command.h"
#include "cli/framework/words.h"
#include "cli/kube/manifests.h"
#include "cli/plan/plan.h"

namespace penstock::cli::grammar_test {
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

TEST(Completion, OffersKubectlNothingThatItsScriptWouldRun) {
  const auto names = [](std::string_view, const Options&) {
    return Words{"$(id)", "`id`", "a b", "a.b-c_1"};
  };
  const Words line{"groups", "describe", ""};
  EXPECT_EQ(completions_of("kubectl_complete-penstock", line, names).lines, Words{"a.b-c_1"});
  EXPECT_EQ(completions_of("penstock", line, names).lines.size(), 4u);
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
  EXPECT_EQ(shell_word(R"(a\';id)"), R"('a'\\''\'';id')");
  EXPECT_EQ(printable("a\x1b\xc2\x9b\xc3\xa4"), "a\\x1b\\xc2\\x9b\xc3\xa4");
  EXPECT_EQ(printable("\x9b \xe2\x80\xae \xe2\x82"), R"(\x9b \xe2\x80\xae \xe2\x82)");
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

TEST(Redactor, TakesOutOptionsWithinALineOfAShell) {
  json args = {"sh", "-c", "tool --password hunter2 --api-key 'two words'", "tool --token-file /a/b"};
  Redactor redactor;
  redactor.clean(args);
  redactor.clean_texts(args);
  EXPECT_EQ(args[2], "tool --password [redacted]");
  EXPECT_EQ(args[3], "tool --token-file /a/b");
  EXPECT_EQ(redactor.text("hunter2, two words"), "[redacted], [redacted]");
  EXPECT_EQ(redactor.text("ran x -pass \\\n abc\nthe token is old"),
            "ran x -pass \\\n [redacted]\nthe token is old");
}

TEST(Redactor, TakesOutWhatPeopleWriteIntoAnnotations) {
  json object = json::parse(R"({"annotations": {
    "clientSecret": "hidden-1", "basic.auth.user.info": "me:hidden-2", "delegation.token.master.key": "hidden-3",
    "yaml": "password:\n  hidden-4\nkept: 1", "block": "token: |\n  hidden-5\n\n  hidden-6\nkept: 2",
    "properties": "sasl.jaas.config=X required \\\n user_bob=hidden-7;\nkept=3", "xml": "<password>hidden-8</password>",
    "slash": "https://me:a/hidden-9@kept/", "at": "https://me:a@hidden-10@kept/", "curl": "curl -u me:hidden-11 kept",
    "header": "Authorization: Basic hidden-12 kept", "signed": "https://a/b?X-Amz-Signature=hidden-13&kept",
    "image": "pullable://kept:5000/a@sha256:1"},
    "httpHeaders": [{"name": "authorization", "value": "Basic hidden-14"}, {"name": "Cookie", "value": "id=hidden-15"}]})");
  Redactor redactor;
  redactor.clean(object);
  redactor.clean_texts(object);
  EXPECT_FALSE(object.dump().contains("hidden")) << object;
  for (const char* key : {"yaml", "block", "properties", "slash", "at", "curl", "header", "signed", "image"})
    EXPECT_TRUE(object["annotations"][key].dump().contains("kept")) << key;
}

TEST(Redactor, TakesOutObjectStoreCredentials) {
  json objects = json::parse(R"json([
    {"config": {"penstock.object.store.access.key.id": "hidden-1", "penstock.object.store.bucket": "kept-1",
                "penstock.object.store.secret.access.key": "hidden/2+"}},
    {"data": {"server.properties": "penstock.object.store.secret.access.key=hidden-3\nx=kept-2"}},
    {"configs": [{"name": "penstock.object.store.access.key.id", "value": "hidden-4"}]},
    {"env": [{"name": "AWS_ACCESS_KEY_ID", "value": "hidden-5"},
             {"name": "AWS_SECRET_ACCESS_KEY", "value": "hidden-6"},
             {"name": "AZURE_STORAGE_KEY", "value": "hidden-key"},
             {"name": "AZURE_STORAGE_SAS_TOKEN", "value": "sv=1&sig=hidden-sas"},
             {"name": "AWS_SESSION_TOKEN", "value": "hidden-7"}]},
    {"endpoint": "https://hidden-8:hidden-9@kept-3/", "credentialsSecretRef": {"name": "kept-4"}}])json");
  Redactor redactor;
  redactor.clean(objects);
  redactor.clean_texts(objects);
  EXPECT_FALSE(objects.dump().contains("hidden")) << objects;
  for (const char* kept : {"kept-1", "kept-2", "kept-3", "kept-4"})
    EXPECT_TRUE(objects.dump().contains(kept));
  EXPECT_FALSE(
      redactor.text("hidden-1 hidden/2+ hidden-3 hidden-4 hidden-5 hidden-6 hidden-7").contains("hidden"));
}

json demo_cluster() {
  return plan::as_applied(json::parse(R"({"apiVersion": "penstock.dev/v1alpha1", "kind": "KafkaCluster",
    "metadata": {"name": "demo", "namespace": "kafka"}, "spec": {"replicas": 3, "storage": {"size": "1Gi"}}})"),
                          {});
}

TEST(Plan, ARetentionThatIsTakenAwayMayDeleteRecords) {
  json before = demo_cluster();
  before["spec"]["config"]["log.retention.ms"] = "-1";
  const plan::LiveCluster live{before, json::array({json::object()}), json::array({json::object()})};
  const std::string text =
      plan::plan_text(plan::make_plan({{before, demo_cluster()}}, {{"kafka/demo", live}}));
  EXPECT_TRUE(text.contains("log.retention.ms changes, which may delete records")) << text;
}

TEST(Plan, ATopicThatKafkaDoesNotListMayBeThere) {
  const json after =
      plan::as_applied(json::parse(R"({"apiVersion": "penstock.dev/v1alpha1", "kind": "KafkaTopic",
    "metadata": {"name": "orders", "namespace": "kafka"}, "spec": {"clusterRef": {"name": "demo"}}})"),
                       {});
  json before = after;
  before["spec"]["deletionPolicy"] = "Delete";
  before["status"] = {{"partitions", 3}, {"replicationFactor", 3}};
  const plan::LiveClusters live{{"kafka/demo", {.resource = demo_cluster(), .kafka = plan::LiveKafka{}}}};
  const auto kept = plan::make_plan({{before, after}}, live);
  EXPECT_EQ(plan::exit_status(kept), 3);
  EXPECT_FALSE(plan::plan_text(kept).contains("is created"));
  EXPECT_EQ(plan::exit_status(plan::make_plan({{before, json()}}, live)), 3);
}

TEST(Plan, TellsWhatWeAloneAppliedAndApplyNoLonger) {
  const json manifest = json::parse(R"({"apiVersion": "v1", "kind": "Secret", "data": {"kept": "YQ=="}})");
  json live = json::parse(R"({"apiVersion": "v1", "kind": "Secret", "data": {"kept": "YQ==", "old": "YQ=="},
    "metadata": {"labels": {"ours": "", "shared": "b", "theirs": "c"}, "managedFields": [
      {"manager": "penstock", "operation": "Apply", "fieldsV1": {"f:data": {".": {}, "f:kept": {}, "f:old": {}},
        "f:metadata": {"f:labels": {"f:ours": {}, "f:shared": {}}}}},
      {"manager": "other", "operation": "Apply",
       "fieldsV1": {"f:metadata": {"f:labels": {"f:shared": {}, "f:theirs": {}}}}}]}})");
  for (const std::string name : {kDirectoryAnnotation, kOwnNamespaceAnnotation}) {
    live["metadata"]["annotations"][name] = "a";
    live["metadata"]["managedFields"][0]["fieldsV1"]["f:metadata"]["f:annotations"]["f:" + name] =
        json::object();
  }
  const auto items = plan::make_plan({{live, plan::as_applied(manifest, live)}}, {});
  Words told;
  for (const plan::Step& step : items.at(0).steps) told.push_back(step.text);
  EXPECT_EQ(told, (Words{"data.old is removed", "metadata.labels.ours is removed"}));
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
}  // namespace penstock::cli::grammar_test
