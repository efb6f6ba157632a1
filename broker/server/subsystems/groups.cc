#include "broker/server/subsystems/groups.h"

#include "broker/server/config/group_configs.h"
#include "broker/server/env/logger.h"

namespace penstock::server {

base::Result<> GroupSubsystem::load() {
  protocols_.error = withdraw_invalid_group_configs(node().properties);
  TRY(Subsystem::load());
  node().services.group_protocols = &protocols_;  // A controller needs these configs too.
  return protocols_.initialize(node().id());
}

base::Result<> GroupSubsystem::open() {
  groups_ = std::make_unique<coordinator::GroupCoordinators>(
      coordinator::GroupEnvironment{config_, protocols_, node().metadata->images()},
      node().environment->random());
  node().services.groups = groups_.get();
  return {};
}

void GroupSubsystem::fit_to_memory() {
  groups_->limit_member_bytes(static_cast<std::int64_t>(node().memory.bytes() / 2));
}

void GroupSubsystem::warn_about_invalid_configs() const {
  if (!protocols_.error) return;
  log.warn("Consumer, share and streams groups are disabled on this node until you correct {}",
           protocols_.error->what());
}

base::Result<> GroupSubsystem::check_features() const {
  if (protocols_.error && has_group_features(*node().metadata->images().current()))
    return base::fail(*protocols_.error);
  return {};
}

}  // namespace penstock::server
