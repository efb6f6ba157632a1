#include "broker/server/subsystems/groups.h"

#include <algorithm>
#include "broker/server/config/group_configs.h"
#include "broker/server/config/process_limits.h"
#include "broker/server/env/logger.h"

namespace penstock::server {

base::Result<> GroupSubsystem::load() {
  protocols_.error = withdraw_invalid_group_configs(node().properties);
  TRY(Subsystem::load());
  node().services.group_protocols = &protocols_;  // A controller needs these configs too.
  return protocols_.initialize(node().id());
}

base::Result<> GroupSubsystem::open() {
  const std::int64_t member_bytes_max =
      std::min(coordinator::GroupTable::kMemberBytesMax, static_cast<std::int64_t>(available_memory() / 2));
  groups_ = std::make_unique<coordinator::GroupCoordinators>(
      coordinator::GroupEnvironment{config_, protocols_, node().metadata->images(), member_bytes_max},
      node().environment->random());
  node().services.groups = groups_.get();
  return {};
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
