#include "operator/resources/desired/object_storage_pods.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "base/text.h"
#include "operator/resources/backup/restore.h"
#include "operator/resources/desired/desired.h"
#include "operator/resources/desired/pod_security.h"

namespace penstock::resources {
namespace {

struct StoreNames {
  const char* config_prefix;
  const char* directory;
  const char* directory_volume;
  const char* credentials_volume;
  const char* ca_volume;
};

constexpr StoreNames kSharedStore = {"penstock.object.store.", "/var/lib/penstock-objects", "objects",
                                     "object-storage", "object-storage-ca"};
constexpr StoreNames kBackupStore = {"penstock.backup.object.store.", "/var/lib/penstock-backups", "backups",
                                     "backup-storage", "backup-storage-ca"};

// A webhook reads the ServiceAccount's annotations only when a pod is created, so a change must restart it.
constexpr const char* kWebIdentityAnnotation = "penstock.dev/web-identity-hash";
// Azure's webhook changes only the pods that have this label.
constexpr const char* kAzureIdentityLabel = "azure.workload.identity/use";

std::string secret_directory(const char* volume) { return std::string(kSecurityDirectory) + "/" + volume; }

const Json& find_operator_volume(const Json& pod, const char* name) {
  for (const Json& volume : kube::list_at(pod, "/spec/volumes")) {
    if (kube::text_at(volume, "/name") == std::string(kSecurityVolumePrefix) + name) return volume;
  }
  static const Json kNone;
  return kNone;
}

// The keys lack the config prefix, and an empty value stands for the broker's default.
std::map<std::string, std::string> store_settings(const ObjectStorage& storage, const StoreNames& names) {
  if (storage.bucket.empty()) return {{"directory", names.directory}};
  std::map<std::string, std::string> settings = {{"bucket", storage.bucket},
                                                 {"provider", storage.provider},
                                                 {"storage.account", storage.storage_account},
                                                 {"endpoint", storage.endpoint},
                                                 {"region", storage.region},
                                                 {"sts.endpoint", storage.sts_endpoint},
                                                 {"encryption", base::to_lower(storage.encryption)},
                                                 {"kms.key.id", storage.kms_key_id}};
  if (storage.addressing == "Path") settings["addressing"] = "path";
  if (storage.addressing == "VirtualHost") settings["addressing"] = "virtual-host";
  if (storage.checksum == "MD5") settings["checksum"] = "md5";
  if (!storage.ca_secret.empty())
    settings["ca.file"] = secret_directory(names.ca_volume) + "/" + storage.ca_key;
  if (storage.credentials_secret.empty() && !storage.provider.empty()) {
    settings["credentials"] = "workload-identity";
  } else if (storage.credentials_secret.empty()) {
    settings["credentials"] = storage.service_account_annotations.empty() ? "pod-identity" : "web-identity";
  } else {
    settings["credentials"] = "files";
    settings["credentials.directory"] = secret_directory(names.credentials_volume);
  }
  return settings;
}

std::string location_of_store(const std::optional<ObjectStorage>& storage) {
  if (!storage) return "";
  if (storage->bucket.empty())
    return storage->claim_name.empty() ? "" : storage->prefix + " on PVC " + storage->claim_name;
  return bucket_url(storage->provider, storage->storage_account, storage->bucket) + storage->prefix +
         (storage->endpoint.empty() ? "" : " at " + storage->endpoint);
}

std::string location_in_pod(const base::Properties& properties, const Json& pod, const StoreNames& names) {
  const auto setting = [&properties](const StoreNames& store, const char* name) {
    const auto found = properties.find(std::string(store.config_prefix) + name);
    return found == properties.end() ? std::string() : found->second;
  };
  const Json& volume = find_operator_volume(pod, names.directory_volume);
  ObjectStorage storage;
  storage.bucket = setting(names, "bucket");
  storage.claim_name = kube::text_at(volume, "/persistentVolumeClaim/claimName");
  storage.prefix = setting(kSharedStore, "prefix");
  storage.provider = setting(names, "provider");
  storage.storage_account = setting(names, "storage.account");
  storage.endpoint = setting(names, "endpoint");
  return location_of_store(storage);
}

void mount_store(const ObjectStorage& storage, const StoreNames& names, Json& pod_template) {
  Json& spec = pod_template["spec"];
  const auto mount = [&spec](const char* name, const std::string& directory, Json volume) {
    volume["name"] = std::string(kSecurityVolumePrefix) + name;
    Json entry = {{"name", volume["name"]}, {"mountPath", directory}};
    if (volume.contains("secret")) entry["readOnly"] = true;
    spec["containers"][0]["volumeMounts"].push_back(std::move(entry));
    spec["volumes"].push_back(std::move(volume));
  };
  if (!storage.claim_name.empty())
    mount(names.directory_volume, names.directory,
          {{"persistentVolumeClaim", {{"claimName", storage.claim_name}}}});
  // A missing Secret must not keep a broker down. The broker reports it, and loads it once it exists.
  if (!storage.credentials_secret.empty()) {
    mount(names.credentials_volume, secret_directory(names.credentials_volume),
          {{"secret",
            {{"secretName", storage.credentials_secret}, {"defaultMode", 0440}, {"optional", true}}}});
  }
  // Only the one key is mounted, because the Secret may also hold the server's private key.
  if (!storage.ca_secret.empty()) {
    const Json item = {{"key", storage.ca_key}, {"path", storage.ca_key}};
    mount(names.ca_volume, secret_directory(names.ca_volume),
          {{"secret",
            {{"secretName", storage.ca_secret}, {"defaultMode", 0440}, {"items", Json::array({item})}}}});
  }
}

}  // namespace

std::map<std::string, std::string> object_storage_properties(const KafkaCluster& cluster,
                                                             std::int32_t brokers) {
  if (!cluster.object_storage) return {};
  const std::string metadata_topic = kRemoteMetadataConfigPrefix;
  std::map<std::string, std::string> properties = {
      {"remote.log.storage.system.enable", "true"},
      {metadata_topic + "replication.factor", std::to_string(std::min(3, brokers))},
      {metadata_topic + "min.isr", brokers < 3 ? "1" : "2"}};
  const auto add_store = [&properties](const ObjectStorage& storage, const StoreNames& names) {
    for (const auto& [name, value] : store_settings(storage, names)) {
      if (!value.empty()) properties[names.config_prefix + name] = value;
    }
  };
  add_store(*cluster.object_storage, kSharedStore);
  properties[std::string(kSharedStore.config_prefix) + "prefix"] = cluster.object_storage->prefix;
  if (cluster.backup_storage) add_store(*cluster.backup_storage, kBackupStore);
  if (cluster.restore_from) properties[kRestoreRequiredConfig] = "true";
  return properties;
}

void add_object_storage(const KafkaCluster& cluster, Json& pod_template) {
  if (!cluster.object_storage) return;
  const ObjectStorage& storage = *cluster.object_storage;
  mount_store(storage, kSharedStore, pod_template);
  if (cluster.backup_storage) mount_store(*cluster.backup_storage, kBackupStore, pod_template);
  if (!storage.service_account_annotations.empty()) {
    pod_template["metadata"]["annotations"][kWebIdentityAnnotation] =
        content_hash(Json(storage.service_account_annotations).dump());
    if (storage.provider == "azure") pod_template["metadata"]["labels"][kAzureIdentityLabel] = "true";
  }
}

std::string object_location(const KafkaCluster& cluster) { return location_of_store(cluster.object_storage); }

std::string object_location(const base::Properties& properties, const Json& pod) {
  return location_in_pod(properties, pod, kSharedStore);
}

std::string backup_location(const KafkaCluster& cluster) { return location_of_store(cluster.backup_storage); }

std::string backup_location(const base::Properties& properties, const Json& pod) {
  return location_in_pod(properties, pod, kBackupStore);
}

}  // namespace penstock::resources
