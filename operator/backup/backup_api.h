// The routes for object storage and backups on one broker's admin port (docs/reference/admin-api.md).
//
// Threads: one reactor. Lifetime: the BrokerAdmin and this object outlive the calls.
// ERRORS of every call: those of BrokerAdmin; kUnsupported if the broker's release lacks the route; kConflict
// if it has no store or runs another job; kInvalidArgument if it rejects the request.
#pragma once

#include <string>

#include "operator/admin/broker_admin.h"
#include "operator/kube/object/object.h"

namespace penstock::reconcile {

class BackupApi {
 public:
  BackupApi(BrokerAdmin& admin, const kube::Json& pod, std::string token);

  const std::string& pod() const { return pod_; }

  aio::Task<base::Result<kube::Json>> describe_storage() const;
  aio::Task<base::Result<kube::Json>> list_backups() const;
  // Returns null only if the bucket proves that the backup is absent.
  aio::Task<base::Result<kube::Json>> find_backup(std::string name) const;
  aio::Task<base::Result<kube::Json>> set_pinned(std::string name, bool is_pinned) const;
  aio::Task<base::Result<kube::Json>> list_jobs() const;
  aio::Task<base::Result<kube::Json>> start_job(kube::Json request) const;

 private:
  aio::Task<base::Result<kube::Json>> call(std::string method, std::string target, std::string body) const;

  BrokerAdmin* admin_;
  std::string pod_;
  AdminPort port_;
};

}  // namespace penstock::reconcile
