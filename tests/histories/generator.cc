#include "tests/histories/generator.h"

#include "operator/api/kinds.h"

namespace penstock::histories {
namespace {

constexpr int kChangesPerHistory = 24;

class Generator {
 public:
  Generator(History& history, std::uint64_t seed) : history_(history), random_(seed) {}

  void run() {
    history_.run(add("KafkaCluster"));
    // Most histories start with records, and with a backup or a mirror that can bring them back.
    for (const char* kind : {"KafkaMirror", "KafkaTopic", "KafkaBackup"}) {
      if (random_.below(4) == 0) continue;
      history_.run(add(kind));
      history_.run({"settle"});
      history_.run({"produce"});
    }
    if (random_.below(3) == 0) {
      for (const char* kind : {"KafkaConnect", "KafkaConnector"}) history_.run(add(kind));
      history_.run({"settle"});
    }
    for (int i = 0; i < kChangesPerHistory; ++i) {
      history_.run(random_.below(30) == 0 ? prepare_rescue() : change());
      let_operator_work();
    }
    history_.run({"wait", "120"});
    history_.repair();
  }

 private:
  std::string pick(const Words& choices) { return choices[random_.below(choices.size())]; }
  std::string number(std::uint64_t max) { return std::to_string(1 + random_.below(max)); }
  std::string topic() { return pick({"orders", "orders", "orders", "audit", "audit"}); }
  std::string backup() { return pick({"first", "first", "second"}); }
  std::string state() { return pick({"Running", "Running", "Paused", "Stopped"}); }
  std::string policy() { return pick({"Delete", "Delete", "Retain"}); }

  Words add(std::string_view kind) {
    if (kind == "KafkaCluster") return {"cluster", pick({"0s", "1h", "1h"})};
    if (kind == "KafkaTopic") return {"topic", topic(), number(3), policy()};
    if (kind == "KafkaUser") return {"user", "shop", number(90)};
    if (kind == "KafkaBackup") return {"backup", backup(), policy()};
    if (kind == "KafkaRestore")
      return {"restore", pick({"undo", "redo", "rescue"}), backup(),
              topic(),   pick({"copy", topic(), topic()}), pick({"Hold", "Hold", "Expire"})};
    if (kind == "KafkaConnect") return {"connect", "main", pick({"own", "shared"})};
    if (kind == "KafkaConnector") return {"connector", pick({"outbox", "sink"}), "main", state()};
    require(kind == "KafkaMirror", "Add the kind " + std::string(kind) + " to the generator");
    return {"mirror", "old"};
  }

  std::string patch(const std::string& key) {
    const std::string flag = random_.below(2) == 0 ? "true}" : "null}";
    if (key.starts_with("KafkaCluster")) return R"({"config":{"log.retention.hours":)" + number(99) + "}}";
    if (key.starts_with("KafkaUser")) return R"({"quotas":{"requestPercentage":)" + number(90) + "}}";
    if (key.starts_with("KafkaRestore")) return R"({"suspendRetention":false})";
    if (key.starts_with("KafkaBackup")) return R"({"pinned":)" + flag;
    if (key.starts_with("KafkaConnector")) {
      return pick({R"({"state":")" + state() + "\"}", R"({"config":{"batch":)" + number(9) + "}}",
                   R"({"config":{"invalid":)" + flag + "}", R"({"config":{"fails":)" + flag + "}"});
    }
    if (key.starts_with("KafkaConnect"))
      return pick({R"({"replicas":0})", R"({"replicas":2})", R"({"image":"connect:)" + number(9) + "\"}"});
    if (key.starts_with("KafkaTopic")) {
      return pick({R"({"deletionProtection":)" + flag, R"({"deletionPolicy":")" + policy() + "\"}",
                   R"({"configPolicy":"Exclusive"})",
                   R"({"config":{"retention.ms":")" + number(9) + "0000000\"}}"});
    }
    return pick({R"({"promote":[{"topics":["*"],"mode":"Failover"}]})",
                 R"({"promote":[{"topics":["orders"],"mode":"Failover"}]})",
                 R"({"promote":[{"topics":["orders"],"mode":"Planned"}]})",
                 R"({"promote":null,"topics":null})", R"({"topics":{"exclude":["orders"]}})",
                 R"({"paused":)" + flag});
  }

  Words change() {
    Words keys;
    for (const auto& [key, spec] : history_.repository().specs()) keys.push_back(key);
    if (!history_.repository().specs().contains(kClusterKey) && (keys.empty() || random_.below(2) == 0))
      return random_.below(2) == 0 ? add("KafkaCluster") : Words{"revert", "1"};
    std::string key = pick(keys);
    if (key == kClusterKey) key = pick(keys);
    const std::uint64_t roll = random_.below(100);
    if (roll < 15) return add(api::dependent_kinds()[random_.below(api::dependent_kinds().size())].kind.kind);
    if (roll < 22) return add("KafkaTopic");
    if (roll < 29) return add("KafkaRestore");
    if (roll < 44) return {"edit", key, patch(key)};
    if (roll < 52) return {"revert", number(3)};
    if (roll < 64) return {"prune", roll == 52 ? "all" : key};
    if (roll < 72) return {"recreate", roll == 64 ? "all" : key};
    if (roll < 76 && key != kClusterKey) return {"rename", key, key + "x"};
    if (roll < 84) return {"produce"};
    if (roll < 90) return {"delete", pick({"copy", topic(), topic()})};
    if (roll < 92) return {"create", topic(), number(3)};
    if (roll < 94) return {"rebuild"};
    return {"wait", number(90)};
  }

  // Single changes rarely add up to a restore into a topic whose deletion is pending. Returns the last step.
  Words prepare_rescue() {
    history_.run({"topic", "copy", "1", "Delete"});
    history_.run({"settle"});
    history_.run({"prune", "KafkaTopic/copy"});
    history_.run({"restore", "pending", backup(), topic(), "copy", "Expire"});
    history_.run({"reconcile", number(3)});
    return {"wait", number(90)};
  }

  void let_operator_work() {
    const std::uint64_t roll = random_.below(10);
    const std::string moment = random_.below(2) == 0 ? "before" : "after";
    if (roll < 4) history_.run({"settle"});
    if (roll == 4 || roll == 5) history_.run({"reconcile", number(3)});
    if (roll == 6 || roll == 7) history_.run({"crash", moment, "Kubernetes", number(6)});
    if (roll == 8) history_.run({"crash", moment, "Kafka", number(2)});
  }

  History& history_;
  base::SeededRandom random_;
};

}  // namespace

void run_generated(History& history, std::uint64_t seed) { Generator(history, seed).run(); }

}  // namespace penstock::histories
