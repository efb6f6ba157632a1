#include <algorithm>
#include <array>

#include <nlohmann/json.hpp>

#include "operator/kube/object/object.h"
#include "operator/resources/rules.h"

namespace penstock::resources {
namespace {

bool has_one_credential_source(const Json& storage) {
  const std::array sources = {storage.contains("credentialsSecretRef"),
                              !kube::object_at(storage, "/serviceAccountAnnotations").empty(),
                              kube::flag_at(storage, "/podIdentity")};
  return std::ranges::count(sources, true) == 1;
}

bool is_restore_source_allowed(const Json& cluster, const Json& old_cluster) {
  const Json& source = kube::value_at(cluster, "/spec/restoreFrom");
  const Json& old_source = kube::value_at(old_cluster, "/spec/restoreFrom");
  const Json& restore = kube::value_at(old_cluster, "/status/restore");
  if (source.is_null()) return true;
  if (restore.is_null()) return !old_source.is_null();
  if (kube::text_at(restore, "/state") != "Completed") return true;
  return !old_source.is_null() && source["backup"] == old_source["backup"] &&
         source["prefix"] == old_source["prefix"];
}

constexpr auto kBackupRules = std::to_array<Rule>({
    {"KafkaCluster", "spec.objectStorage", "has(self.bucket) != has(self.directory)",
     "set exactly one of bucket and directory", false,
     [](const Json& self, const Json&) { return self.contains("bucket") != self.contains("directory"); }},
    {"KafkaCluster", "spec.objectStorage", "!has(self.bucket) || has(self.region) || has(self.endpoint)",
     "a bucket needs region, or endpoint if it is not in AWS", false,
     [](const Json& self, const Json&) {
       return !self.contains("bucket") || self.contains("region") || self.contains("endpoint");
     }},
    {"KafkaCluster", "spec.objectStorage",
     "!has(self.bucket) || [has(self.credentialsSecretRef), has(self.serviceAccountAnnotations) && "
     "size(self.serviceAccountAnnotations) > 0, has(self.podIdentity) && self.podIdentity].exists_one(x, x)",
     "a bucket needs exactly one of credentialsSecretRef, serviceAccountAnnotations and podIdentity", false,
     [](const Json& self, const Json&) {
       return !self.contains("bucket") || has_one_credential_source(self);
     }},
    {"KafkaCluster", "spec.objectStorage",
     "!has(self.directory) || !(has(self.endpoint) || has(self.region) || has(self.credentialsSecretRef) || "
     "has(self.serviceAccountAnnotations) || has(self.podIdentity) || has(self.caSecretRef) || "
     "has(self.stsEndpoint) || has(self.addressing) || has(self.checksum))",
     "directory can be combined only with prefix", false,
     [](const Json& self, const Json&) {
       return !self.contains("directory") || self.size() == 1 + self.count("prefix") + self.count("bucket");
     }},
    {"KafkaCluster", "spec", "has(self.objectStorage) || !(has(self.backups) || has(self.restoreFrom))",
     "backups and restoreFrom need objectStorage", false,
     [](const Json& self, const Json&) {
       return self.contains("objectStorage") || !(self.contains("backups") || self.contains("restoreFrom"));
     }},
    {"KafkaCluster", "",
     "!has(self.spec.restoreFrom) || (has(oldSelf.status) && has(oldSelf.status.restore) ? "
     "oldSelf.status.restore.state != 'Completed' || (has(oldSelf.spec.restoreFrom) && "
     "self.spec.restoreFrom.backup == oldSelf.spec.restoreFrom.backup && self.spec.restoreFrom.prefix == "
     "oldSelf.spec.restoreFrom.prefix) : has(oldSelf.spec.restoreFrom))",
     "spec.restoreFrom can be set only when the KafkaCluster is created, and its backup and prefix cannot "
     "change after the restore; create a new KafkaCluster to restore a backup",
     true, is_restore_source_allowed},
    {"KafkaBackup", "spec", "self.clusterRef == oldSelf.clusterRef",
     "clusterRef cannot be changed; create a new KafkaBackup instead", true,
     [](const Json& self, const Json& old_self) {
       return self["clusterRef"] == kube::value_at(old_self, "/clusterRef");
     }},
});

}  // namespace

std::span<const Rule> backup_rules() { return kBackupRules; }

}  // namespace penstock::resources
