// Keeps a restore from bringing back access that was revoked after its backup was taken.
//
// The bucket learns of such changes from later backups, and from the access records that AccessRecorder
// writes. Both have the format of a backup's metadata.
//
// Threads: the functions without a bucket are pure, and the others run on the bucket's reactor.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "broker/backup/job_context.h"
#include "broker/metadata/records.h"
#include "kafka/backup/repository.h"

namespace penstock::backup {

// Returns whether the record is an ACL or a SCRAM credential.
bool is_access_setting(const metadata::Record& record);

// Returns whether both have a topic, an ACL or a credential with the same random ID or salt. A cluster that
// was formatted again may have its predecessor's cluster ID, but it has revoked nothing of that cluster.
// ERRORS: those of decode_settings().
base::Result<bool> is_same_cluster(const Contents& first, const Contents& second);

struct AccessChanges {
  std::vector<std::string> deleted_users{};
  std::int64_t changed_credentials = 0;
  std::vector<kafka::AccessControlEntryRecord> deleted_grants{};
  std::int64_t added_denials = 0;
};
// Removes the credentials, grants and revocations that `later` lacks, replaces changed credentials, and adds
// new denials. It adds no user and no grant.
AccessChanges apply_later_access(const metadata::Records& later, metadata::Records& settings);

struct AccessRecord {
  std::string key;
  std::int64_t time_ms = 0;
  ObjectRef object{};  // Its name is the whole key.
};
// `id` is from new_id().
std::string access_record_key(std::string_view cluster_id, std::string_view id, base::ByteSpan content);
// Returns the cluster's records, oldest first.
aio::Task<base::Result<std::vector<AccessRecord>>> list_access_records(Bucket& bucket,
                                                                       std::string cluster_id);

// Returns the settings of the backup, with the newest changes of access that the bucket knows of. It reports
// them in the account.
aio::Task<base::Result<metadata::Records>> read_settings_to_restore(JobContext& job, const Manifest& manifest,
                                                                    const Contents& contents);

}  // namespace penstock::backup
