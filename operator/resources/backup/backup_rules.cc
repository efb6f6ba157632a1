#include <algorithm>
#include <array>

#include <nlohmann/json.hpp>

#include "operator/kube/object/object.h"
#include "operator/resources/schema/rules.h"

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
  // The removal of the field can be reverted.
  const std::string prefix = source["prefix"];
  const Json& restored = kube::value_at(restore, "/prefix");
  if (source["backup"] == kube::value_at(restore, "/backup") &&
      (restored == prefix || restored == prefix + "/"))
    return true;
  return !old_source.is_null() && source["backup"] == old_source["backup"] &&
         source["prefix"] == old_source["prefix"];
}

// A running job keeps the value that it was started with. A restore that found no backup has not started.
bool is_retention_change_allowed(const Json& cluster, const Json& old_cluster) {
  const Json& old_source = kube::value_at(old_cluster, "/spec/restoreFrom");
  if (!kube::flag_at(cluster, "/spec/restoreFrom/suspendRetention") ||
      kube::flag_at(old_source, "/suspendRetention") ||
      kube::flag_at(old_cluster, "/status/restore/suspendRetention"))
    return true;
  const std::string state = kube::text_at(old_cluster, "/status/restore/state", "Pending");
  return state == "Pending" || state == "Completed" ||
         kube::text_at(old_cluster, "/status/restore/reason") == "BackupNotFound";
}

// The CRD's patterns leave these two common mistakes to rules, whose messages can say what is expected.
bool has_url_scheme(const Json& storage, const char* path) {
  const std::string url = kube::text_at(storage, path);
  return url.empty() || url.starts_with("http://") || url.starts_with("https://");
}

bool has_relative_prefix(const Json& self, const Json&) {
  return !kube::text_at(self, "/prefix").starts_with('/');
}

bool has_bucket_or_directory(const Json& self, const Json&) {
  return self.contains("bucket") != self.contains("directory");
}

std::string provider_in(const Json& storage) { return kube::text_at(storage, "/provider", "S3"); }

bool has_account_only_for_azure(const Json& self, const Json&) {
  return self.contains("storageAccount") == (provider_in(self) == "Azure");
}

bool has_s3_fields_only_for_s3(const Json& self, const Json&) {
  return provider_in(self) == "S3" ||
         std::ranges::none_of(std::array{"region", "addressing", "checksum", "encryption", "stsEndpoint"},
                              [&](const char* field) { return self.contains(field); });
}

bool has_azure_credentials(const Json& self, const Json&) {
  return !self.contains("storageAccount") || self.contains("credentialsSecretRef") ||
         kube::object_at(self, "/serviceAccountAnnotations").contains("azure.workload.identity/client-id");
}

bool shares_credentials_within_provider(const Json& spec, const Json&) {
  const Json& storage = kube::object_at(spec, "/backups/objectStorage");
  return !spec.contains("objectStorage") || !storage.contains("bucket") ||
         storage.contains("credentialsSecretRef") ||
         provider_in(storage) == provider_in(spec["objectStorage"]);
}

bool has_region_or_endpoint(const Json& self, const Json&) {
  return !self.contains("bucket") || self.contains("region") || self.contains("endpoint") ||
         provider_in(self) != "S3";
}

bool is_kms_key_allowed(const Json& self, const Json&) {
  return !self.contains("kmsKeyId") || kube::text_at(self, "/type") != "SSE-S3";
}

bool has_backup_credentials(const Json& spec, const Json&) {
  const Json& storage = kube::object_at(spec, "/backups/objectStorage");
  return !storage.contains("bucket") || storage.contains("credentialsSecretRef") ||
         kube::object_at(spec, "/objectStorage").contains("bucket");
}

bool is_same_restore(const Json& self, const Json& old_self) {
  return std::ranges::all_of(
      std::array{"/clusterRef", "/backup", "/topics", "/prefix", "/until", "/groups"},
      [&](const char* path) { return kube::value_at(self, path) == kube::value_at(old_self, path); });
}

constexpr auto kBackupRules = std::to_array<Rule>({
    {"KafkaCluster", "spec.objectStorage", "has(self.bucket) != has(self.directory)",
     "set exactly one of bucket and directory", false, has_bucket_or_directory},
    {"KafkaCluster", "spec.objectStorage",
     "!has(self.bucket) || has(self.region) || has(self.endpoint) || (has(self.provider) && self.provider != "
     "'S3')",
     "a bucket needs region, or endpoint if it is not in AWS", false, has_region_or_endpoint},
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
     "has(self.stsEndpoint) || has(self.addressing) || has(self.checksum) || has(self.encryption) || "
     "has(self.provider) || has(self.storageAccount))",
     "directory can be combined only with prefix", false,
     [](const Json& self, const Json&) {
       return !self.contains("directory") || self.size() == 1 + self.count("prefix") + self.count("bucket");
     }},
    {"KafkaCluster", "spec.objectStorage.encryption", "!has(self.kmsKeyId) || self.type != 'SSE-S3'",
     "kmsKeyId needs the type SSE-KMS or DSSE-KMS", false, is_kms_key_allowed},
    {"KafkaCluster", "spec.backups.objectStorage.encryption", "!has(self.kmsKeyId) || self.type != 'SSE-S3'",
     "kmsKeyId needs the type SSE-KMS or DSSE-KMS", false, is_kms_key_allowed},
    {"KafkaCluster", "spec", "has(self.objectStorage) || !(has(self.backups) || has(self.restoreFrom))",
     "backups and restoreFrom need objectStorage", false,
     [](const Json& self, const Json&) {
       return self.contains("objectStorage") || !(self.contains("backups") || self.contains("restoreFrom"));
     }},
    {"KafkaCluster", "",
     "!has(self.spec.restoreFrom) || (has(oldSelf.status) && has(oldSelf.status.restore) ? "
     "oldSelf.status.restore.state != 'Completed' || (has(oldSelf.status.restore.backup) && "
     "has(oldSelf.status.restore.prefix) && self.spec.restoreFrom.backup == oldSelf.status.restore.backup && "
     "(self.spec.restoreFrom.prefix == oldSelf.status.restore.prefix || self.spec.restoreFrom.prefix + '/' "
     "== oldSelf.status.restore.prefix)) || (has(oldSelf.spec.restoreFrom) && "
     "self.spec.restoreFrom.backup == oldSelf.spec.restoreFrom.backup && self.spec.restoreFrom.prefix == "
     "oldSelf.spec.restoreFrom.prefix) : has(oldSelf.spec.restoreFrom))",
     "spec.restoreFrom can be set only when the KafkaCluster is created, and its backup and prefix cannot "
     "change after the restore; create a new KafkaCluster to restore a backup",
     true, is_restore_source_allowed},
    {"KafkaCluster", "spec.objectStorage",
     "!has(self.endpoint) || self.endpoint.startsWith('http://') || self.endpoint.startsWith('https://')",
     "endpoint must start with https:// or http://, such as https://s3.example.com:9000", false,
     [](const Json& self, const Json&) { return has_url_scheme(self, "/endpoint"); }},
    {"KafkaCluster", "spec.objectStorage",
     "!has(self.stsEndpoint) || self.stsEndpoint.startsWith('http://') || "
     "self.stsEndpoint.startsWith('https://')",
     "stsEndpoint must start with https:// or http://, such as https://sts.example.com", false,
     [](const Json& self, const Json&) { return has_url_scheme(self, "/stsEndpoint"); }},
    {"KafkaCluster", "spec.objectStorage", "!has(self.prefix) || !self.prefix.startsWith('/')",
     "prefix must not start with a slash; write it like prod/demo/", false, has_relative_prefix},
    {"KafkaCluster", "spec.restoreFrom", "!self.prefix.startsWith('/')",
     "prefix must not start with a slash; write it like prod/demo/", false, has_relative_prefix},
    {"KafkaCluster", "",
     "!has(self.spec.restoreFrom) || !has(self.spec.restoreFrom.suspendRetention) || "
     "!self.spec.restoreFrom.suspendRetention || (has(oldSelf.spec.restoreFrom) && "
     "has(oldSelf.spec.restoreFrom.suspendRetention) && oldSelf.spec.restoreFrom.suspendRetention) || "
     "!has(oldSelf.status) || !has(oldSelf.status.restore) || (has(oldSelf.status.restore.suspendRetention) "
     "&& oldSelf.status.restore.suspendRetention) || oldSelf.status.restore.state == 'Pending' ||"
     " oldSelf.status.restore.state == 'Completed' || (has(oldSelf.status.restore.reason) && "
     "oldSelf.status.restore.reason == 'BackupNotFound')",
     "spec.restoreFrom.suspendRetention cannot be enabled after the restore has started; delete the "
     "KafkaCluster and its PVCs, and create it again with suspendRetention",
     true, is_retention_change_allowed},
    {"KafkaCluster", "spec.backups.objectStorage", "has(self.bucket) != has(self.directory)",
     "set exactly one of bucket and directory", false, has_bucket_or_directory},
    {"KafkaCluster", "spec.backups.objectStorage",
     "!has(self.bucket) || has(self.region) || has(self.endpoint) || (has(self.provider) && self.provider != "
     "'S3')",
     "a bucket needs region, or endpoint if it is not in AWS", false, has_region_or_endpoint},
    {"KafkaCluster", "spec.backups.objectStorage",
     "!has(self.directory) || !(has(self.endpoint) || has(self.region) || "
     "has(self.credentialsSecretRef) || has(self.caSecretRef) || has(self.addressing) || "
     "has(self.checksum) || has(self.encryption) || has(self.provider) || has(self.storageAccount))",
     "directory cannot be combined with other fields", false,
     [](const Json& self, const Json&) {
       return !self.contains("directory") || self.size() == 1 + self.count("bucket");
     }},
    {"KafkaCluster", "spec.backups.objectStorage",
     "!has(self.endpoint) || self.endpoint.startsWith('http://') || "
     "self.endpoint.startsWith('https://')",
     "endpoint must start with https:// or http://, such as https://s3.example.com:9000", false,
     [](const Json& self, const Json&) { return has_url_scheme(self, "/endpoint"); }},
    {"KafkaCluster", "spec.backups", "has(self.schedule) == has(self.keep)",
     "set both schedule and keep, or neither", false,
     [](const Json& self, const Json&) { return self.contains("schedule") == self.contains("keep"); }},
    {"KafkaCluster", "spec.backups", "has(self.schedule) || !has(self.keepFor)", "keepFor needs schedule",
     false,
     [](const Json& self, const Json&) { return self.contains("schedule") || !self.contains("keepFor"); }},
    {"KafkaCluster", "spec",
     "!has(self.backups) || !has(self.backups.objectStorage) || "
     "!has(self.backups.objectStorage.bucket) || has(self.backups.objectStorage.credentialsSecretRef) "
     "|| (has(self.objectStorage) && has(self.objectStorage.bucket))",
     "backups.objectStorage needs credentialsSecretRef, because objectStorage has no credentials to share",
     false, has_backup_credentials},
    {"KafkaCluster", "spec.objectStorage",
     "has(self.storageAccount) == (has(self.provider) && self.provider == 'Azure')",
     "set both storageAccount and provider: Azure, or neither", false, has_account_only_for_azure},
    {"KafkaCluster", "spec.objectStorage",
     "!has(self.provider) || self.provider == 'S3' || !(has(self.region) || has(self.addressing) || "
     "has(self.checksum) || has(self.encryption) || has(self.stsEndpoint))",
     "region, addressing, checksum, encryption and stsEndpoint apply only to the provider S3", false,
     has_s3_fields_only_for_s3},
    {"KafkaCluster", "spec.objectStorage",
     "!has(self.storageAccount) || has(self.credentialsSecretRef) || (has(self.serviceAccountAnnotations) && "
     "'azure.workload.identity/client-id' in self.serviceAccountAnnotations)",
     "Azure needs credentialsSecretRef, or azure.workload.identity/client-id in serviceAccountAnnotations",
     false, has_azure_credentials},
    {"KafkaCluster", "spec.backups.objectStorage",
     "has(self.storageAccount) == (has(self.provider) && self.provider == 'Azure')",
     "set both storageAccount and provider: Azure, or neither", false, has_account_only_for_azure},
    {"KafkaCluster", "spec.backups.objectStorage",
     "!has(self.provider) || self.provider == 'S3' || !(has(self.region) || has(self.addressing) || "
     "has(self.checksum) || has(self.encryption))",
     "region, addressing, checksum and encryption apply only to the provider S3", false,
     has_s3_fields_only_for_s3},
    {"KafkaCluster", "spec",
     "!has(self.objectStorage) || !has(self.backups) || !has(self.backups.objectStorage) || "
     "!has(self.backups.objectStorage.bucket) || has(self.backups.objectStorage.credentialsSecretRef) || "
     "(has(self.objectStorage.provider) ? self.objectStorage.provider : 'S3') == "
     "(has(self.backups.objectStorage.provider) ? self.backups.objectStorage.provider : 'S3')",
     "backups.objectStorage needs credentialsSecretRef, because its provider is not that of objectStorage",
     false, shares_credentials_within_provider},
    {"KafkaBackup", "spec", "self.clusterRef == oldSelf.clusterRef",
     "clusterRef cannot be changed; create a new KafkaBackup instead", true,
     [](const Json& self, const Json& old_self) {
       return self["clusterRef"] == kube::value_at(old_self, "/clusterRef");
     }},
    {"KafkaRestore", "spec",
     "self.clusterRef == oldSelf.clusterRef && self.backup == oldSelf.backup && self.topics == "
     "oldSelf.topics && has(self.prefix) == has(oldSelf.prefix) && (!has(self.prefix) || self.prefix "
     "== oldSelf.prefix) && has(self.until) == has(oldSelf.until) && (!has(self.until) || self.until "
     "== oldSelf.until) && has(self.groups) == has(oldSelf.groups) && (!has(self.groups) || "
     "self.groups == oldSelf.groups)",
     "only suspendRetention can be changed; create a new KafkaRestore instead", true, is_same_restore},
});

}  // namespace

std::span<const Rule> backup_rules() { return kBackupRules; }

}  // namespace penstock::resources
