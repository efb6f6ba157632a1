#include "tests/histories/status_checks.h"

#include "kafka/own_topic_configs.h"
#include "operator/resources/mirror/kafka_mirror.h"
#include "tests/histories/connect_checks.h"
#include "tests/histories/data_checks.h"
#include "tests/histories/settings_checks.h"

namespace penstock::histories {
namespace {

bool is_promoted_by(const mirror::Spec& spec, const std::string& topic) {
  return spec.promotes(topic, mirror::kPlanned) || spec.promotes(topic, mirror::kFailover);
}

bool is_copy_for(const TopicState* topic, const Json& resource) {
  return topic != nullptr && config_of(*topic, kafka::kMirrorOriginConfig) == kube::name_of(resource);
}

Words edit_step(const Json& resource, const Json& patch) { return {"edit", key_of(resource), patch.dump()}; }

Words prune_step(const Json& resource) { return {"prune", key_of(resource)}; }

}  // namespace

std::string ready_reason(const Json& resource) {
  return kube::text_at(kube::find_condition(resource, "Ready"), "/reason");
}

void StatusChecks::check_ready_topic(const Json& resource) {
  const Json& spec = resource["spec"];
  const std::string wrong = key_of(resource) + " is Ready, but ";
  const TopicState* topic = model_.find(spec["topicName"]);
  require(topic != nullptr, wrong + "has no topic");
  const std::string owner = config_of(*topic, kafka::kReadOnlyConfig);
  require(kafka::is_mirror_owner(owner) == (ready_reason(resource) == "Mirrored"),
          wrong + "has the wrong reason");
  if (kafka::is_mirror_owner(owner)) return;
  require(owner.empty(), wrong + "is read-only");
  require(spec.value("partitions", topic->partitions) == topic->partitions,
          wrong + "has another partition count");
  for (const auto& [name, value] : kube::text_map(kube::object_at(spec, "/config")))
    require(config_of(*topic, name) == value, wrong + "has another " + name);
}

void StatusChecks::check_ready_mirror(const Json& resource) {
  const mirror::Spec spec = resources::mirror_spec_of(resource).value();
  for (const auto& [name, records] : model_.source) {
    const TopicState* topic = model_.find(name);
    if (spec.paused || !spec.selects(name)) continue;
    // A topic can be deleted for good after its planned cutover.
    if (!is_copy_for(topic, resource) && spec.promotes(name, mirror::kPlanned)) continue;
    const std::string wrong = key_of(resource) + " is Ready, but topic " + name;
    require(is_copy_for(topic, resource), wrong + " has no copy");
    const bool follows = kafka::is_mirror_owner(config_of(*topic, kafka::kReadOnlyConfig));
    require(follows != is_promoted_by(spec, name),
            wrong + (follows ? " is not promoted" : " does not follow the source"));
    require(!follows || model_.records[topic->id] == records, wrong + " lacks records");
  }
}

void StatusChecks::check_ready(const Json& resource) {
  const std::string kind = resource["kind"];
  if (kind == "KafkaTopic") check_ready_topic(resource);
  if (kind == "KafkaMirror") check_ready_mirror(resource);
  if (kind.starts_with("KafkaConnect")) check_ready_connect_resource(world_, resource);
  if (kind == "KafkaBackup")
    require(jobs_.backups.contains(kube::name_of(resource)), key_of(resource) + " is Ready without a backup");
  if (kind != "KafkaUser") return;
  auto quotas = world_.admin.users.quotas;
  require(quotas[{{"user", kube::text_at(resource, "/spec/userName")}}]["request_percentage"] ==
              resource["spec"]["quotas"]["requestPercentage"],
          key_of(resource) + " is Ready without its quota");
}

Words StatusChecks::topic_remedy(const Json& resource) {
  const std::string reason = ready_reason(resource);
  const TopicState* topic = model_.find(resource["spec"]["topicName"]);
  if (topic == nullptr) return {};
  if (reason == "NotSupported" && resource["spec"]["partitions"] < topic->partitions)
    return edit_step(resource, {{"partitions", topic->partitions}});
  // Its restore was interrupted and then abandoned.
  if (reason == "Restoring" && config_of(*topic, kafka::kReadOnlyConfig).starts_with("restore/"))
    return prune_step(resource);
  return {};
}

Words StatusChecks::mirror_remedy(const Json& resource) {
  const std::string reason = ready_reason(resource);
  const mirror::Spec spec = resources::mirror_spec_of(resource).value();
  for (const auto& [name, records] : model_.source) {
    if (reason == "NothingToPromote" && is_promoted_by(spec, name) &&
        !is_copy_for(model_.find(name), resource))
      return edit_step(resource, {{"promote", nullptr}});
    if (!spec.selects(name)) continue;
    const TopicState* topic = model_.find(name);
    Json exclude = {{"topics", {{"exclude", spec.topics.exclude}}}};
    exclude["topics"]["exclude"].push_back(name);
    if (!is_copy_for(topic, resource)) {
      if (spec.promotes(name, mirror::kFailover)) return edit_step(resource, {{"promote", nullptr}});
      if (reason == "TopicExists" && topic != nullptr) return edit_step(resource, exclude);
    } else if (reason == "PromotionWithdrawn" && !is_promoted_by(spec, name) &&
               !kafka::is_mirror_owner(config_of(*topic, kafka::kReadOnlyConfig))) {
      if (kafka::is_deletion_protected(topic->configs)) return edit_step(resource, exclude);
      return {"delete", name};
    }
  }
  const bool is_mistyped = std::ranges::none_of(
      model_.source, [&](const auto& topic) { return is_promoted_by(spec, topic.first); });
  return is_mistyped && !spec.promote.empty() ? edit_step(resource, {{"promote", nullptr}}) : Words();
}

Words StatusChecks::remedy(const Json& resource) {
  const std::string kind = resource["kind"];
  const std::string reason = ready_reason(resource);
  if (Words step = settings_remedy(world_, resource); !step.empty()) return step;
  if (kind.starts_with("KafkaConnect")) return connect_remedy(world_, resource);
  if (reason != "Restoring" && !kube::is_condition_true(resource, "Stalled")) return {};
  if (reason == "Conflict") {
    const char* field = kind == "KafkaTopic" ? "/spec/topicName" : "/spec/userName";
    const bool has_rival = std::ranges::any_of(live_resources(world_), [&](const Json& other) {
      return ready_reason(other) != "Conflict" &&
             kube::text_at(other, field) == kube::text_at(resource, field);
    });
    return has_rival ? prune_step(resource) : Words();
  }
  if (kind == "KafkaTopic") return topic_remedy(resource);
  if (kind == "KafkaMirror") return mirror_remedy(resource);
  if (reason == "RetentionNotSuspended") return edit_step(resource, {{"suspendRetention", false}});
  // These are the model's own reasons, and a job that has failed is final.
  const bool has_failed =
      reason == "TopicExists" || reason == "TopicNotInBackup" || reason == "BackupNotFound";
  return kind == "KafkaRestore" && has_failed ? prune_step(resource) : Words();
}

void StatusChecks::check_leftovers(const Repository& repository) {
  check_leftover_connectors(world_);
  for (const auto& [name, state] : world_.admin.mirrors.mirrors) {
    const auto spec =
        mirror::parse_spec(world_.admin.defaults.at(std::string(kafka::kMirrorSpecPrefix) + name));
    require(spec.value().paused || repository.specs().contains("KafkaMirror/" + name),
            "The mirror " + name + " runs without a KafkaMirror");
  }
  for (const auto& [owner, rates] : world_.admin.users.quotas) {
    const std::string user = owner.at("user").value_or("");
    const auto is_user = [&](const auto& entry) { return kube::text_at(entry.second, "/userName") == user; };
    if (rates.empty() || std::ranges::any_of(repository.specs(), is_user)) continue;
    require(may_users_remain_, "The user " + user + " remains without a KafkaUser");
    return;
  }
  may_users_remain_ = false;
}

Words StatusChecks::check(const Repository& repository) {
  const bool has_cluster = repository.specs().contains(kClusterKey);
  Words first;
  for (const Json& resource : live_resources(world_)) {
    const std::string key = key_of(resource);
    const bool is_ready = kube::is_condition_true(resource, "Ready");
    require(!kube::is_being_deleted(resource), key + " keeps its finalizer");
    require(
        kube::number_at(resource, "/status/observedGeneration", 0) == kube::read_meta(resource).generation,
        key + " has an outdated status");
    if (!has_cluster) {
      require(!is_ready || kube::text_at(resource, "/status/state") == "Completed",
              key + " is Ready without a cluster");
      continue;
    }
    if (const TopicState* topic = model_.find(kube::text_at(resource, "/spec/topicName"));
        topic != nullptr && kube::flag_at(resource, "/spec/deletionProtection") &&
        ready_reason(resource) != "Conflict" && !kube::flag_at(resource, "/spec/suspend"))
      require(kafka::is_deletion_protected(topic->configs), key + " does not protect its topic");
    if (is_ready) {
      check_ready(resource);
      continue;
    }
    const Words step = remedy(resource);
    require(!step.empty(), key + " does not converge: " + kube::find_condition(resource, "Ready").dump());
    if (first.empty()) first = step;
  }
  if (!has_cluster) return {"cluster", "1h"};
  check_leftovers(repository);
  return first;
}

}  // namespace penstock::histories
