#include "operator/resources/backup/kafka_backup.h"

#include <nlohmann/json.hpp>

#include "operator/resources/backup/adoption.h"

namespace penstock::resources {
namespace {

VerificationStatus parse_verification_status(const kube::Json& verification) {
  const std::string state = kube::text_at(verification, "/state");
  return {
      .is_running = state == "Running",
      .has_failed = state == "Failed",
      .has_ended = verification.contains("completionTime"),
      .request_time = kube::text_at(verification, "/requestTime"),
      .job = parse_job_status(verification),
  };
}

}  // namespace

BackupSpec parse_backup_spec(const kube::Json& resource) {
  const kube::Json& spec = kube::object_at(resource, "/spec");
  return {
      .cluster_name = kube::text_at(spec, "/clusterRef/name"),
      .is_full = kube::flag_at(spec, "/full"),
      .is_pinned = kube::flag_at(spec, "/pinned"),
      .deletes_backup = kube::text_at(spec, "/deletionPolicy") == "Delete",
  };
}

BackupStatus parse_backup_status(const kube::Json& resource) {
  const kube::Json& status = kube::object_at(resource, "/status");
  return {
      .state = parse_work_state(status),
      .observed_generation = kube::number_at(status, "/observedGeneration", 0),
      .job = parse_job_status(status),
      .cluster_id = kube::text_at(status, "/clusterId"),
      .completion_time = kube::text_at(status, "/completionTime"),
      .start_time = kube::text_at(status, "/startTime"),
      .time = kube::text_at(status, "/time"),
      .backup_id = kube::text_at(status, "/backupId"),
      .location = kube::text_at(status, "/location"),
      .is_adopted = is_adopted_result(status),
      .is_pinned = kube::flag_at(status, "/pinned"),
      .verification = parse_verification_status(kube::object_at(status, "/verification")),
  };
}

}  // namespace penstock::resources
