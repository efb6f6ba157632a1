// Kafka Connect finds offsets by names that default to those of the resources, so a rename abandons them.
#include <algorithm>

#include <fmt/format.h>

#include "cli/plan/steps.h"
#include "operator/api/kinds.h"
#include "operator/resources/connect/kafka_connect.h"

namespace penstock::plan {
namespace {

bool is_kafka_connect(const Json& object) { return kube::text_at(object, "/kind") == "KafkaConnect"; }

std::string offsets_name(const Json& object) {
  return is_kafka_connect(object) ? resources::connect_names(object).offset_topic
                                  : resources::connector_name(object);
}

bool could_replace(const Json& one, const Json& other) {
  if (kube::text_at(one, "/kind") != kube::text_at(other, "/kind")) return false;
  return is_kafka_connect(one) ? api::referenced_cluster(one) == api::referenced_cluster(other)
                               : kube::text_at(one, "/spec/class") == kube::text_at(other, "/spec/class");
}

bool shares_offsets(const Json& one, const Json& other) {
  return could_replace(one, other) && offsets_name(one) == offsets_name(other);
}

std::string fields_that_keep_offsets(const Json& old) {
  if (!is_kafka_connect(old)) return "spec.connectorName to " + offsets_name(old);
  std::string fields = "spec.groupId to " + resources::connect_names(old).group_id;
  for (const std::string field : {"configStorageTopic", "offsetStorageTopic", "statusStorageTopic"}) {
    if (const std::string topic = kube::text_at(old, "/spec/" + field); !topic.empty())
      fields += fmt::format(", spec.{} to {}", field, topic);
  }
  return fields;
}

std::string workers_key(const Json& connector) {
  return kube::namespace_of(connector) + "/" + kube::text_at(connector, "/spec/connectRef/name");
}

// A source's offsets are in the topic of its KafkaConnect. Only a sink has topics to consume.
void add_move_step(const Json& old, const Json& created, const std::vector<Resource>& all, Steps& steps) {
  const Json& config = kube::object_at(created, "/spec/config");
  if (workers_key(old) == workers_key(created) || config.contains("topics") ||
      config.contains("topics.regex"))
    return;
  const auto find_workers = [&all](const Json& connector) {
    return std::ranges::find_if(all, [&](const Resource& one) {
      return is_kafka_connect(one.either()) && kube::read_meta(one.either()).key() == workers_key(connector);
    });
  };
  const auto from = find_workers(old);
  const auto to = find_workers(created);
  if (from != all.end() && to != all.end() && shares_offsets(from->either(), to->either())) return;
  steps.push_back(
      {Effect::kLoss,
       fmt::format("it starts from the beginning unless you copy its offsets from KafkaConnect {}",
                   workers_key(old))});
}

}  // namespace

void add_connect_steps(const Resource& resource, const std::vector<Resource>& all, Steps& steps) {
  const Json& created = resource.after;
  const auto precedes = [&](const Resource& one) { return shares_offsets(created, one.before); };
  if (!resource.before.is_null()) return;
  for (const Resource& old : all) {
    if (!is_kafka_connect(created) && old.after.is_null() && precedes(old))
      add_move_step(old.before, created, all, steps);
  }
  if (std::ranges::any_of(all, precedes)) return;
  if (is_kafka_connect(created))
    steps.push_back({Effect::kNote, "source connectors start from the beginning unless the topic " +
                                        offsets_name(created) + " has their offsets"});
  for (const Resource& old : all) {
    const auto succeeds = [&](const Resource& one) { return shares_offsets(old.before, one.after); };
    if (!old.after.is_null() || !could_replace(created, old.before) || std::ranges::any_of(all, succeeds))
      continue;
    steps.push_back(
        {Effect::kLoss,
         fmt::format(
             "it does not continue from the offsets of {}, which is deleted. If this is a rename, set {}",
             kube::read_meta(old.before).key(), fields_that_keep_offsets(old.before))});
  }
}

}  // namespace penstock::plan
