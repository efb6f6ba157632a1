#include "operator/resources/cluster/object_storage.h"

#include <nlohmann/json.hpp>

#include "base/text.h"

namespace penstock::resources {
namespace {

std::string as_folder(std::string prefix) {
  if (!prefix.ends_with('/')) prefix += '/';
  return prefix;
}

std::optional<ObjectStorage> read_store_field(const kube::ObjectMeta& cluster, const kube::Json& storage) {
  if (!storage.is_object()) return std::nullopt;
  std::string endpoint = kube::text_at(storage, "/endpoint");
  if (endpoint.ends_with('/')) endpoint.pop_back();
  const std::string provider = kube::text_at(storage, "/provider");
  return ObjectStorage{
      .bucket = kube::text_at(storage, "/bucket"),
      .claim_name = kube::text_at(storage, "/directory/claimName"),
      .prefix = as_folder(kube::text_at(storage, "/prefix", cluster.key())),
      .provider = provider == "S3" ? "" : base::to_lower(provider),
      .storage_account = kube::text_at(storage, "/storageAccount"),
      .endpoint = std::move(endpoint),
      .region = kube::text_at(storage, "/region"),
      .addressing = kube::text_at(storage, "/addressing"),
      .checksum = kube::text_at(storage, "/checksum"),
      .encryption = kube::text_at(storage, "/encryption/type"),
      .kms_key_id = kube::text_at(storage, "/encryption/kmsKeyId"),
      .sts_endpoint = kube::text_at(storage, "/stsEndpoint"),
      .ca_secret = kube::text_at(storage, "/caSecretRef/name"),
      .ca_key = kube::text_at(storage, "/caSecretRef/key"),
      .credentials_secret = kube::text_at(storage, "/credentialsSecretRef/name"),
      .service_account_annotations = kube::text_map(kube::object_at(storage, "/serviceAccountAnnotations"))};
}

}  // namespace

std::optional<ObjectStorage> read_object_storage(const kube::ObjectMeta& cluster, const kube::Json& spec) {
  return read_store_field(cluster, kube::value_at(spec, "/objectStorage"));
}

std::optional<ObjectStorage> read_backup_storage(const kube::ObjectMeta& cluster, const kube::Json& spec) {
  const std::optional<ObjectStorage> shared = read_object_storage(cluster, spec);
  std::optional<ObjectStorage> own =
      read_store_field(cluster, kube::value_at(spec, "/backups/objectStorage"));
  // A pod cannot mount one PVC as two volumes.
  if (!shared || !own || (own->bucket.empty() && own->claim_name == shared->claim_name)) return std::nullopt;
  own->prefix = shared->prefix;
  if (!own->bucket.empty() && own->credentials_secret.empty()) {
    own->credentials_secret = shared->credentials_secret;
    own->service_account_annotations = shared->service_account_annotations;
    own->sts_endpoint = shared->sts_endpoint;
  }
  return own;
}

std::optional<BackupSchedule> read_backup_schedule(const kube::Json& spec) {
  const kube::Json& backups = kube::value_at(spec, "/backups");
  if (!backups.contains("schedule") && !backups.contains("verifySchedule")) return std::nullopt;
  return BackupSchedule{.schedule = kube::text_at(backups, "/schedule"),
                        .verify_schedule = kube::text_at(backups, "/verifySchedule"),
                        .time_zone = kube::text_at(backups, "/timeZone")};
}

std::optional<RestoreSource> read_restore_source(const kube::Json& spec) {
  const kube::Json& source = kube::value_at(spec, "/restoreFrom");
  if (!source.is_object()) return std::nullopt;
  return RestoreSource{.backup = kube::text_at(source, "/backup"),
                       .prefix = as_folder(kube::text_at(source, "/prefix")),
                       .suspends_retention = kube::flag_at(source, "/suspendRetention")};
}

std::string bucket_url(const std::string& provider, const std::string& storage_account,
                       const std::string& bucket) {
  if (provider == "azure") return "azure://" + storage_account + "/" + bucket + "/";
  return (provider == "gcs" ? "gs://" : "s3://") + bucket + "/";
}

std::string backup_location_in(const kube::Json& status) {
  return kube::text_at(status, "/objectStorage/backupLocation",
                       kube::text_at(status, "/objectStorage/location"));
}

}  // namespace penstock::resources
