#include "tests/histories/data_checks.h"

#include <stdexcept>

#include "kafka/own_topic_configs.h"
#include "operator/resources/values/duration.h"

namespace penstock::histories {
namespace {

std::pair<std::string, std::string> backup_and_target(const Json& restore) {
  return {kube::text_at(restore, "/spec/backup"), kube::text_at(restore["spec"]["topics"][0], "/as")};
}

}  // namespace

void require(bool condition, const std::string& message) {
  if (!condition) throw std::runtime_error(message);
}

void DataChecks::on_delete(const Json& resource) {
  if (kube::text_at(resource, "/spec/deletionPolicy") != "Delete" ||
      kube::flag_at(resource, "/spec/deletionProtection") || kube::flag_at(resource, "/spec/pinned") ||
      kube::text_at(kube::find_condition(resource, "Ready"), "/reason") == "Adopted")
    return;
  if (resource["kind"] == "KafkaBackup") backups_to_delete_.insert(kube::name_of(resource));
  if (const TopicState* topic = model_.find(kube::text_at(resource, "/spec/topicName")))
    deletions_ms_.emplace(topic->id, world_.now_ms);
}

bool DataChecks::has_kafka_topic(const std::string& topic) const {
  return std::ranges::any_of(world_.kube.view(kube::kKafkaTopicKind), [&](const Json& resource) {
    return !kube::is_being_deleted(resource) && kube::text_at(resource, "/spec/topicName") == topic;
  });
}

std::string DataChecks::fingerprint(const Json& restore) const {
  return kube::name_of(restore) + restore["spec"]["backup"].dump() + restore["spec"]["topics"].dump() +
         kube::text_at(restore, "/status/clusterId");
}

void DataChecks::before_reconciles() {
  topics_before_ = world_.admin.topics;
  for (const std::string& id : std::exchange(model_.rescued, {})) deletions_ms_.erase(id);
  for (const Json& restore : world_.kube.view(kube::kKafkaRestoreKind)) {
    if (!kube::flag_at(restore, "/spec/suspendRetention")) to_release_.insert(backup_and_target(restore));
  }
}

void DataChecks::check_topics() {
  for (const auto& [name, before] : topics_before_) {
    const TopicState* now = model_.find(name);
    const std::string owner = config_of(before, kafka::kReadOnlyConfig);
    if (now != nullptr && now->id == before.id) {
      const bool is_same = now->partitions == before.partitions &&
                           config_of(*now, "retention.ms") == config_of(before, "retention.ms");
      require(is_same || !kafka::is_mirror_owner(owner),
              "The operator changed what a mirror owns in " + name);
      continue;
    }
    if (model_.records[before.id].empty() && owner.empty()) continue;
    const std::string lost = "The records of " + name + " were deleted ";
    require(owner.empty(), lost + "while it belonged to " + owner);
    require(!kafka::is_deletion_protected(before.configs), lost + "despite its protection");
    require(!has_kafka_topic(name), lost + "although it has a KafkaTopic");
    require(deletions_ms_.contains(before.id), lost + "without a request that applies to them");
    const auto window_ms =
        resources::parse_duration_ms(kube::text_at(world_.cluster(), "/spec/undeleteWindow"));
    require(world_.now_ms >= deletions_ms_[before.id] + window_ms.value(),
            lost + "within the undelete window");
  }
}

void DataChecks::check_restores() {
  const auto restores = world_.kube.view(kube::kKafkaRestoreKind);
  for (const Json& restore : restores) {
    if (kube::text_at(restore, "/status/state") != "Running") continue;
    require(!completed_.contains(fingerprint(restore)),
            "KafkaRestore " + kube::name_of(restore) + " runs a second time");
    to_restore_.insert(backup_and_target(restore));
  }
  for (const Restore& done : std::exchange(jobs_.restored, {})) {
    require(to_restore_.contains(done), "Topic " + done.second + " was restored without a request");
    ever_restored_.insert(done);
  }
  for (const Json& restore : restores) {
    if (!kube::is_condition_true(restore, "Ready")) continue;
    require(ever_restored_.contains(backup_and_target(restore)),
            "KafkaRestore " + kube::name_of(restore) + " is Ready, but has not run");
    completed_.insert(fingerprint(restore));
  }
  for (const Restore& done : std::exchange(jobs_.released, {}))
    require(to_release_.contains(done),
            "The retention hold of " + done.second + " was released for another restore");
}

void DataChecks::after_reconciles() {
  check_topics();
  check_restores();
  for (const std::string& name : std::exchange(jobs_.deleted_backups, {}))
    require(backups_to_delete_.erase(name) > 0, "Backup " + name + " was deleted without a request");
}

void DataChecks::on_settled() {
  for (const auto& [name, topic] : world_.admin.topics) {
    if (has_kafka_topic(name)) deletions_ms_.erase(topic.id);
  }
  backups_to_delete_.clear();
  to_restore_.clear();
  to_release_.clear();
}

}  // namespace penstock::histories
