#include "operator/api/kinds.h"

#include <algorithm>
#include <array>

#include <nlohmann/json.hpp>

#include "operator/resources/backup/adoption.h"
#include "operator/resources/values/duration.h"

namespace penstock::api {
namespace {

using kube::Json;
using enum Effect;

bool is_turned_off(const Json& before, const Json& after) { return before == true && after != true; }

bool is_removed(const Json& /*before*/, const Json& after) { return after.is_null(); }

bool is_any_change(const Json& /*before*/, const Json& /*after*/) { return true; }

// Without a number, all backups are kept.
bool is_lowered(const Json& before, const Json& after) {
  return after.is_number() && (before.is_null() || after < before);
}

bool is_shortened(const Json& before, const Json& after) {
  const auto ms = [](const Json& value) {
    return resources::parse_duration_ms(kube::text_at(value, "")).value_or(0);
  };
  return ms(after) < ms(before);
}

bool gains_item(const Json& before, const Json& after) {
  return std::ranges::any_of(
      after, [&](const Json& item) { return std::find(before.begin(), before.end(), item) == before.end(); });
}

constexpr std::string_view kRetentionResumes =
    "retention and compaction resume, and delete the restored records that have expired";

constexpr auto kClusterFields = std::to_array<FieldEffect>({
    {"storage/size storage/maxSize storage/storageClassName storage/reclaimPolicy storage/labels "
     "storage/annotations pools/storage/*"},
    {"features/* allowedNamespaces/* rollout/onFailure deletionProtection console/* networkPolicy suspend"},
    {"backups/schedule backups/timeZone backups/verifySchedule restoreFrom/backup restoreFrom/prefix"},
    // A volume that the operator replaces is already lost.
    {"lostBrokers/policy lostBrokers/after"},
    {"portForward/user"},
    {"defaultQuotas/*", kNone, is_any_change,
     "the change applies at once to all clients without a quota of their own, and restarts no pod"},
    {"clientZones/*", kNone, is_any_change,
     "consumers without client.rack may read from other replicas, and no pod restarts"},
    {"portForward/listener", kRestart},
    {"voters version image topicDefaults/* resources/* podTemplate/* inheritedMetadata/* state nodeTLS",
     kRestart},
    {"pools/resources/* pools/podTemplate/* pools/inheritPodTemplate serviceAccountAnnotations", kRestart},
    {"listeners/* certificates/* objectStorage/* backups/objectStorage/*", kRestart},
    {"replicas pools/name pools/roles pools/replicas rack/topologyKey balancing/*", kMove},
    {"config", kLoss},
    {"authorization/*", kLoss, is_removed,
     "ACLs are no longer enforced, so every user can read and delete every topic"},
    {"backups/keep", kLoss, is_lowered, "scheduled backups beyond that number are deleted from the bucket"},
    {"backups/keepFor", kLoss, is_shortened,
     "scheduled backups that only their age has protected are deleted, if backups.keep is set"},
    {"undeleteWindow", kLoss, is_shortened,
     "topics that are pending deletion are deleted sooner, possibly at once"},
    {"restoreFrom/suspendRetention", kLoss, is_turned_off, kRetentionResumes},
});

constexpr auto kTopicFields = std::to_array<FieldEffect>({
    {"clusterRef/* topicName partitions minInSyncReplicas deletionPolicy deletionProtection suspend"},
    {"replicationFactor", kMove},
    {"config configPolicy", kLoss},
});

constexpr auto kUserFields = std::to_array<FieldEffect>({
    {"clusterRef/* userName authentication/* authorization/* quotas/* secret/*"},
});

Consequence user_deletion(const Json& /*user*/) {
  return {kNone, "the user's credentials, ACLs and quotas are removed"};
}

constexpr auto kBackupFields = std::to_array<FieldEffect>({
    {"clusterRef/* full deletionPolicy"},
    {"pinned", kLoss, is_turned_off, "a scheduled backup that has expired is deleted from the bucket"},
});

Consequence backup_deletion(const Json& backup) {
  if (kube::text_at(backup, "/spec/deletionPolicy") == "Delete" && !kube::flag_at(backup, "/spec/pinned") &&
      !resources::is_adopted_result(kube::object_at(backup, "/status")))
    return {kLoss, "the backup is deleted from the bucket"};
  return {kNone, "a completed backup stays in the bucket"};
}

constexpr auto kRestoreFields = std::to_array<FieldEffect>({
    {"clusterRef/* backup prefix topics/* until groups"},
    {"suspendRetention", kLoss, is_turned_off, kRetentionResumes},
});

Consequence restore_deletion(const Json& /*restore*/) { return {kNone, "the restored topics stay"}; }

constexpr auto kMirrorFields = std::to_array<FieldEffect>({
    {"clusterRef/* source/* topics/* groups/* acls bytesPerSecond paused"},
    {"acceptDataLoss", kLoss, gains_item,
     "the added topics continue without the records that the source has removed, and delete their earlier "
     "records"},
    {"acceptMissing", kLoss, gains_item,
     "a planned cutover no longer waits for the added items, and leaves them behind"},
    {"promote/*", kLoss, gains_item,
     "the topics stop following the source, which cannot be undone; a failover leaves behind the records "
     "that were not copied"},
});

Consequence mirror_deletion(const Json& /*mirror*/) {
  return {kNone, "copying stops, and topics that are not promoted stay read-only"};
}

constexpr auto kConnectFields = std::to_array<FieldEffect>({
    {"userRef/* image command config plugins/* secrets/* resources/* podTemplate/* inheritedMetadata/*",
     kRestart, is_any_change, "the workers restart one at a time, and their tasks move"},
    {"clusterRef/* replicas"},
    {"groupId configStorageTopic offsetStorageTopic statusStorageTopic resumeAfterRestore networkPolicy"},
});

Consequence connect_deletion(const Json& /*connect*/) {
  return {kNone,
          "the workers and their connectors stop; only a KafkaConnect with the same group ID and topics "
          "continues from their offsets"};
}

constexpr auto kConnectorFields = std::to_array<FieldEffect>({
    {"connectRef/* connectorName class tasksMax config state autoRestart/*"},
});

Consequence connector_deletion(const Json& /*connector*/) {
  return {kNone,
          "the connector is deleted, and its topics stay; only a connector of the same name continues from "
          "its offsets"};
}

}  // namespace

std::span<const ResourceKind> resource_kinds() {
  static const auto kKinds = std::to_array<ResourceKind>({
      {.kind = kube::kKafkaClusterKind, .fields = kClusterFields},
      {.kind = kube::kKafkaTopicKind, .fields = kTopicFields},
      {.kind = kube::kKafkaUserKind, .fields = kUserFields, .deletion = user_deletion},
      {.kind = kube::kKafkaBackupKind,
       .fields = kBackupFields,
       .deletion = backup_deletion,
       .runs_once = true},
      {.kind = kube::kKafkaRestoreKind,
       .fields = kRestoreFields,
       .deletion = restore_deletion,
       .runs_once = true},
      {.kind = kube::kKafkaMirrorKind, .fields = kMirrorFields, .deletion = mirror_deletion},
      {.kind = kube::kKafkaConnectKind, .fields = kConnectFields, .deletion = connect_deletion},
      {.kind = kube::kKafkaConnectorKind, .fields = kConnectorFields, .deletion = connector_deletion},
  });
  return kKinds;
}

std::span<const ResourceKind> dependent_kinds() { return resource_kinds().subspan(1); }

const ResourceKind* find_kind(std::string_view name) {
  const std::span<const ResourceKind> kinds = resource_kinds();
  const auto found = std::ranges::find(kinds, name, [](const ResourceKind& row) { return row.kind.kind; });
  return found == kinds.end() ? nullptr : &*found;
}

std::string referenced_cluster(const kube::Json& resource) {
  if (kube::object_at(resource, "/spec/clusterRef").empty()) {
    return kube::text_at(resource, "/status/clusterNamespace") + "/" +
           kube::text_at(resource, "/status/clusterName");
  }
  return kube::text_at(resource, "/spec/clusterRef/namespace", kube::namespace_of(resource)) + "/" +
         kube::text_at(resource, "/spec/clusterRef/name");
}

}  // namespace penstock::api
