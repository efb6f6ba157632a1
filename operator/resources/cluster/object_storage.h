// The fields objectStorage, backups and restoreFrom of a KafkaCluster's spec.
//
// Threads: values.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "operator/kube/object/object.h"

namespace penstock::resources {

struct ObjectStorage {
  std::string bucket;      // Exactly one of `bucket` and `claim_name` is set.
  std::string claim_name;  // The PVC holds the directory that replaces a bucket.
  std::string prefix;      // It is never empty, and ends with a slash.
  std::string provider;    // It is "azure" or "gcs", as in the broker's config, or empty for S3.
  std::string storage_account;
  std::string endpoint;
  std::string region;
  std::string addressing;
  std::string checksum;
  std::string encryption;
  std::string kms_key_id;
  std::string sts_endpoint;
  std::string ca_secret;
  std::string ca_key;
  // A bucket without either of these two uses EKS Pod Identity, or GKE's metadata server.
  std::string credentials_secret;
  std::map<std::string, std::string> service_account_annotations;
};

struct BackupSchedule {
  std::string schedule;  // At least one of the two schedules is not empty.
  std::string verify_schedule;
  std::string time_zone;
};

struct RestoreSource {
  std::string backup;
  std::string prefix;  // It ends with a slash.
  bool suspends_retention = false;
};

// These functions return nothing if the spec lacks the field. REQUIRES: the spec is valid and has defaults.
std::optional<ObjectStorage> read_object_storage(const kube::ObjectMeta& cluster, const kube::Json& spec);
// Reads spec.backups.objectStorage, and adds the prefix and the default credentials of spec.objectStorage.
std::optional<ObjectStorage> read_backup_storage(const kube::ObjectMeta& cluster, const kube::Json& spec);
std::optional<BackupSchedule> read_backup_schedule(const kube::Json& spec);
std::optional<RestoreSource> read_restore_source(const kube::Json& spec);

// Returns the start of the locations that brokers report, such as "s3://kafka/" or "azure://shop/kafka/".
std::string bucket_url(const std::string& provider, const std::string& storage_account,
                       const std::string& bucket);

// Returns where the brokers of a KafkaCluster store backups according to its status, or an empty string.
std::string backup_location_in(const kube::Json& status);

}  // namespace penstock::resources
