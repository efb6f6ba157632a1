#include "cli/import/strimzi/translators.h"

#include "kafka/system_topics.h"

namespace penstock::importer::strimzi {
namespace {

// Early Topic Operators created a KafkaTopic for every topic in the cluster, including these.
bool is_internal_topic(std::string_view name) {
  return kafka::is_system_topic(name) || name.starts_with("__strimzi") ||
         name.starts_with("strimzi.cruisecontrol.");
}

}  // namespace

Json translate_topic(const Migration& migration, Source& topic) {
  const Field source = topic.spec();
  const std::string name = source["topicName"].text().value_or(topic.name());
  if (is_internal_topic(name)) {
    topic.root().drop(Severity::kNote, "This is an internal topic of Kafka or Strimzi, so it is omitted.",
                      kNoAction);
    return {};
  }
  Json result = new_member(migration, topic);
  Json& spec = result["spec"];
  if (name != topic.name()) spec["topicName"] = name;
  if (const auto partitions = source["partitions"].integer()) spec["partitions"] = *partitions;
  if (const auto replicas = source["replicas"].integer())
    set_replication_factor(migration, source["replicas"], *replicas, spec);
  translate_topic_configs(migration, source["config"], spec);
  const Field annotations = topic.root()["metadata"]["annotations"];
  for (const auto& [key, value] :
       {std::pair("strimzi.io/managed", "false"), std::pair(kPausedAnnotation, "true")}) {
    if (annotations[key].text() != value) continue;
    spec["suspend"] = true;
    annotations[key].report(
        Severity::kWarning,
        "Strimzi does not reconcile this topic, so the result is suspended and creates no topic.",
        "Check that the spec matches the topic, then remove spec.suspend.");
  }
  return result;
}

}  // namespace penstock::importer::strimzi
