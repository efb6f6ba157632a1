// These are the fields of a KafkaBackup that the operator reads.
//
// Threads: It has values and pure functions.
// Errors: none. A field of the wrong type counts as absent, so an invalid resource can still be reconciled.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "operator/kube/object/object.h"
#include "operator/resources/backup/job_status.h"

namespace penstock::resources {

struct BackupSpec {
  std::string cluster_name;
  bool is_full = false;
  bool is_pinned = false;
  bool deletes_backup{};  // The deletionPolicy is Delete.
};
BackupSpec parse_backup_spec(const kube::Json& resource);

struct VerificationStatus {
  bool is_running{};
  bool has_failed{};
  bool has_ended{};
  std::string request_time;
  JobStatus job{};
};

struct BackupStatus {
  WorkState state{};
  std::int64_t observed_generation{};
  JobStatus job{};
  std::string cluster_id;
  std::string completion_time;
  std::string start_time;
  std::string time;
  std::string backup_id;
  std::string location;
  bool is_adopted{};
  bool is_pinned{};  // The bucket has the pin.
  VerificationStatus verification{};
};
BackupStatus parse_backup_status(const kube::Json& resource);

}  // namespace penstock::resources
