// What applying manifests would do, by what is there now. What changes and who restarts is decided by the
// functions that the operator decides by (operator/resources/desired/changes.h).
//
// Threads: values and pure functions.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "kafka/client/cluster.h"
#include "kafka/client/configs.h"
#include "operator/rebalance/traffic_watch.h"

namespace penstock::plan {

using Json = nlohmann::json;

// A resource of the manifests, or one that --prune would delete.
struct Resource {
  Json before;  // Null: it is not there.
  Json after;   // With its namespace. Null: it is deleted.

  const Json& either() const { return after.is_null() ? before : after; }
};

// The topic configs by which records go, and by which they are refused.
inline const std::vector<std::string> kWeightyConfigs = {"cleanup.policy", "retention.bytes", "retention.ms",
                                                         "min.insync.replicas"};

struct LiveKafka {
  view::Cluster cluster;                     // With sizes.
  std::map<std::string, view::Configs> set;  // Of the resources' topics, without defaults.
  std::map<std::string, view::Configs>
      weighty;           // Of the same: kWeightyConfigs and limited ones, with synonyms.
  view::Configs broker;  // Of one.
  // A new topic would have these configs. They are read only if a namespace's limits need them.
  std::map<std::string, std::string> topic_defaults{};
  reconcile::TrafficReading traffic{};
};

// A KafkaCluster that the resources are about.
struct LiveCluster {
  Json resource;  // Null: it is not there.
  Json sets = Json::array(), pods = Json::array(), config_maps = Json::array();
  std::optional<LiveKafka> kafka;
  std::string why_no_kafka;
};
// By "namespace/name".
using LiveClusters = std::map<std::string, LiveCluster>;

// Each is weightier than the one before it.
enum class Effect { kNote, kChange, kUnknown, kRestart, kMove, kLoss, kRefusal };
// "note", "change", "unknown", "restart", "move", "loss", "refusal".
std::string_view effect_name(Effect effect);

struct Step {
  Effect effect;
  std::string text;
  std::vector<std::string> pods{};        // That restart.
  std::optional<std::int64_t> bytes{};    // That move or are lost, where that is known.
  std::optional<std::int64_t> moves{};    // This many partitions are reassigned.
  std::optional<std::int64_t> seconds{};  // The throttle lets the moves finish no sooner than this.
};
using Steps = std::vector<Step>;

struct Item {
  std::string kind, ns, name;
  Steps steps;  // None: nothing changes.
};

// `manifest` as the server would have it: with the fields that others have set by hand, as `kubectl scale`
// does.
Json as_applied(const Json& manifest, const Json& live);
// The key of the cluster that a KafkaCluster or KafkaTopic is about; else empty.
std::string cluster_key(const Json& object);
std::string topic_name(const Json& kafka_topic);

// One for each resource, in their order. REQUIRES: `clusters` has each of their keys.
std::vector<Item> make_plan(const std::vector<Resource>& resources, const LiveClusters& clusters);

// 0: nothing changes. 2: something does. 3: brokers restart, data moves or is lost, or that cannot be ruled
// out. 1: something would be refused.
int exit_status(const std::vector<Item>& items);
std::string plan_text(const std::vector<Item>& items);
Json plan_json(const std::vector<Item>& items);

}  // namespace penstock::plan
