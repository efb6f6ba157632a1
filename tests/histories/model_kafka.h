// Adds records, and a second cluster to mirror, to the topics of a World.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "tests/unit/operator/world/world.h"

namespace penstock::histories {

using kube::Json;
using reconcile::TopicState;
using reconcile::World;

// A record is the number of the step `produce` that wrote it. Those of the source are negative.
using Records = std::vector<int>;

inline constexpr int kSourcePartitions = 2;
inline constexpr const char* kUnknownConfig = "retention.days";

// Returns an empty string if the topic does not set the config.
std::string config_of(const TopicState& topic, std::string_view name);
// An empty value deletes the config.
void set_config(TopicState& topic, std::string_view name, const std::string& value);

class ModelKafka {
 public:
  explicit ModelKafka(World& world) : world_(world) { world_.admin.refuse_config = kUnknownConfig; }

  // Returns null if there is no such topic.
  TopicState* find(const std::string& name);
  // Keeps a topic that exists.
  TopicState& create(const std::string& name, int partitions);
  // Appends a record to every topic of both clusters that accepts one.
  void produce();
  // Deletes a topic as an administrator does, unless the brokers would refuse.
  void remove(const std::string& name);
  // Loses the cluster's volumes.
  void wipe();

  std::map<std::string, Records> source = {{"orders", {}}, {"payments", {}}};
  // These are by topic ID. Only remove() and wipe() erase records, so the checks can find those that the
  // operator has deleted.
  std::map<std::string, Records> records;
  // This has the IDs of the topics that a job has taken or released since the last check.
  std::set<std::string> rescued;

 private:
  World& world_;
  int last_record_ = 0;
  int last_topic_ = 0;
};

}  // namespace penstock::histories
