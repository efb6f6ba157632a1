// Checks a settled cluster: each resource is Ready only if that is true, and otherwise has a real obstacle.
#pragma once

#include "tests/histories/model_jobs.h"
#include "tests/histories/repository.h"

namespace penstock::histories {

std::string ready_reason(const Json& resource);

class StatusChecks {
 public:
  StatusChecks(World& world, ModelKafka& model, ModelJobs& jobs)
      : world_(world), model_(model), jobs_(jobs) {}

  // Returns the step that the manual advises for the first resource that is not Ready, or none if all are.
  Words check(const Repository& repository);
  void on_delete(const Json& resource) { may_users_remain_ |= key_of(resource) == kClusterKey; }

 private:
  void check_ready(const Json& resource);
  void check_ready_topic(const Json& resource);
  void check_ready_mirror(const Json& resource);
  void check_leftovers(const Repository& repository);
  // These return no step if nothing explains why the resource is not Ready.
  Words remedy(const Json& resource);
  Words topic_remedy(const Json& resource);
  Words mirror_remedy(const Json& resource);

  World& world_;
  ModelKafka& model_;
  ModelJobs& jobs_;
  // A user that is deleted together with its cluster stays on the volumes. See docs/security/users.md.
  bool may_users_remain_ = false;
};

}  // namespace penstock::histories
