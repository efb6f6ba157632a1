#include "operator/resources/object_storage.h"

#include <nlohmann/json.hpp>

namespace penstock::resources {
namespace {

std::string as_folder(std::string prefix) {
  if (!prefix.ends_with('/')) prefix += '/';
  return prefix;
}

}  // namespace

std::optional<ObjectStorage> read_object_storage(const kube::ObjectMeta& cluster, const kube::Json& spec) {
  const kube::Json& storage = kube::value_at(spec, "/objectStorage");
  if (!storage.is_object()) return std::nullopt;
  std::string endpoint = kube::text_at(storage, "/endpoint");
  if (endpoint.ends_with('/')) endpoint.pop_back();
  return ObjectStorage{
      .bucket = kube::text_at(storage, "/bucket"),
      .claim_name = kube::text_at(storage, "/directory/claimName"),
      .prefix = as_folder(kube::text_at(storage, "/prefix", cluster.key())),
      .endpoint = std::move(endpoint),
      .region = kube::text_at(storage, "/region"),
      .addressing = kube::text_at(storage, "/addressing"),
      .checksum = kube::text_at(storage, "/checksum"),
      .sts_endpoint = kube::text_at(storage, "/stsEndpoint"),
      .ca_secret = kube::text_at(storage, "/caSecretRef/name"),
      .ca_key = kube::text_at(storage, "/caSecretRef/key"),
      .credentials_secret = kube::text_at(storage, "/credentialsSecretRef/name"),
      .service_account_annotations = kube::text_map(kube::object_at(storage, "/serviceAccountAnnotations"))};
}

std::optional<BackupSchedule> read_backup_schedule(const kube::Json& spec) {
  const kube::Json& backups = kube::value_at(spec, "/backups");
  if (!backups.is_object()) return std::nullopt;
  return BackupSchedule{.schedule = kube::text_at(backups, "/schedule"),
                        .time_zone = kube::text_at(backups, "/timeZone"),
                        .keep = backups["keep"].get<std::int32_t>()};
}

std::optional<RestoreSource> read_restore_source(const kube::Json& spec) {
  const kube::Json& source = kube::value_at(spec, "/restoreFrom");
  if (!source.is_object()) return std::nullopt;
  return RestoreSource{.backup = kube::text_at(source, "/backup"),
                       .prefix = as_folder(kube::text_at(source, "/prefix")),
                       .suspends_retention = kube::flag_at(source, "/suspendRetention")};
}

}  // namespace penstock::resources
