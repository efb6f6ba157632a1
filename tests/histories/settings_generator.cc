// Generates edits and reverts of the settings of topics, on a cluster whose size changes.
#include "tests/histories/generator.h"

namespace penstock::histories {
namespace {

constexpr int kSettingsChanges = 20;

class SettingsGenerator {
 public:
  SettingsGenerator(History& history, std::uint64_t seed) : history_(history), random_(seed) {}

  void run() {
    history_.run({"racks", std::to_string(random_.below(4))});
    history_.run({"cluster", "1h"});
    Json cluster = {{"replicas", number(5)},
                    {"balancing", {{"maxMoves", number(4)}}},
                    {"config", {{"log.retention.ms", 90'000'000}}}};
    if (random_.below(3) == 0) cluster["backups"] = {{"schedule", "0 * * * *"}, {"keep", 100}};
    history_.run({"edit", kClusterKey, cluster.dump()});
    require(history_.repository().specs().at(kClusterKey).contains("balancing"), "The cluster was rejected");
    history_.run({"settle"});
    for (const std::string name : {"orders", "audit"}) {
      history_.run({"topic", name, std::to_string(number(3)), "Retain"});
      const Json spec = {{"minInSyncReplicas", nullptr},
                         {"replicationFactor", or_removed(number(cluster["replicas"]))},
                         {"config", {{"retention.ms", "70000000"}}}};
      history_.run({"edit", "KafkaTopic/" + name, spec.dump()});
    }
    history_.run({"settle"});
    for (int i = 0; i < kSettingsChanges; ++i) {
      history_.run(random_.below(10) < 7 ? commit() : incident());
      let_operator_work();
    }
    history_.repair();
  }

 private:
  std::uint64_t number(std::uint64_t max) { return 1 + random_.below(max); }
  Json or_removed(Json value) { return random_.below(3) == 0 ? Json() : std::move(value); }
  std::string topic() { return random_.below(4) == 0 ? "audit" : "orders"; }
  static Json config(const char* name, Json value) { return {{"config", {{name, std::move(value)}}}}; }

  Json topic_patch() {
    const std::uint64_t roll = random_.below(100);
    if (roll < 30) return {{"replicationFactor", or_removed(number(4))}};
    if (roll < 42) return {{"minInSyncReplicas", or_removed(number(3))}};
    if (roll < 54) {
      const std::uint64_t factor = number(3);
      return {{"replicationFactor", factor}, {"minInSyncReplicas", number(factor)}};
    }
    if (roll < 62) return {{"partitions", or_removed(number(5))}};
    if (roll < 72) return config("retention.ms", or_removed(std::to_string(number(2) * 70'000'000)));
    if (roll < 76) return {{"config", nullptr}};
    if (roll < 80) return config("min.insync.replicas", 2);
    if (roll < 83) return config(kUnknownConfig, 1);
    if (roll < 90) return {{"deletionProtection", or_removed(true)}};
    if (roll < 93) return {{"configPolicy", or_removed("Exclusive")}};
    if (roll < 95) return {{"deletionPolicy", or_removed("Delete")}};
    if (roll < 98) return {{"suspend", random_.below(2) == 0}};
    return {{"topicName", "other"}, {"clusterRef", {{"name", "other"}}}};
  }

  Json cluster_patch() {
    const std::uint64_t roll = random_.below(10);
    if (roll < 5) return {{"replicas", number(roll == 0 ? 5 : 3)}};
    if (roll < 7) return {{"topicDefaults", {{"minInSyncReplicas", or_removed(number(3))}}}};
    if (roll < 9) return config("num.partitions", or_removed(6));
    Json patch = Json::parse(R"({"pools":[{"name":"extra","roles":["Broker"]}]})");
    patch["pools"][0]["replicas"] = random_.below(3);
    return patch;
  }

  Words commit() {
    const std::uint64_t roll = random_.below(10);
    if (commits_++ > 0 && roll < 3)
      return {"revert", std::to_string(number(commits_ > 2 && roll == 0 ? 2 : 1))};
    if (roll < 5) return {"edit", kClusterKey, cluster_patch().dump()};
    return {"edit", "KafkaTopic/" + topic(), topic_patch().dump()};
  }

  Words incident() {
    const std::uint64_t roll = random_.below(16);
    if (roll < 4) return {"slow"};
    if (roll < 7) return {"evict", std::to_string(number(60))};
    if (roll < 8) return {"recover"};
    if (roll < 10) return {"recreate", "KafkaTopic/" + topic()};
    if (roll < 11) return {"forget", topic()};
    if (roll < 12) return {"alter", topic(), "min.insync.replicas", std::to_string(number(3))};
    if (roll < 13) return {"override", "0", "log.retention.ms", "60000"};
    return {"wait", "70"};
  }

  void let_operator_work() {
    const std::uint64_t roll = random_.below(10);
    const std::string moment = random_.below(2) == 0 ? "before" : "after";
    if (roll < 2) history_.run({"settle"});
    if (roll >= 2 && roll < 7) history_.run({"reconcile", std::to_string(number(3))});
    if (roll == 7 || roll == 8)
      history_.run({"crash", moment, roll == 7 ? "Kubernetes" : "Kafka", std::to_string(number(6))});
  }

  History& history_;
  base::SeededRandom random_;
  int commits_ = 0;
};

}  // namespace

void run_generated_settings(History& history, std::uint64_t seed) { SettingsGenerator(history, seed).run(); }

}  // namespace penstock::histories
