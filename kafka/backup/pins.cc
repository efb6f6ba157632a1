#include "kafka/backup/pins.h"

#include <utility>
#include <vector>

#include <fmt/format.h>

#include "kafka/backup/manifest.h"
#include "kafka/backup/restore_hold.h"

namespace penstock::backup {

namespace {

std::string pin_key(const std::string& name) { return std::string(kPinFolder) + name; }

aio::Task<base::Result<>> check_has_manifest(Bucket& bucket, std::string name) {
  CO_TRY_ASSIGN(const auto manifests, co_await bucket.list(fmt::format("{}{}/", kManifestFolder, name)));
  if (!manifests.empty()) co_return base::Result<>{};
  co_return base::fail(base::Errc::kNotFound,
                       fmt::format("{} has no backup named {}", bucket.location(), name));
}

}  // namespace

aio::Task<base::Result<>> pin_backup(Bucket& bucket, std::string name) {
  CO_TRY(validate_backup_name(name));
  base::Result<> pinned = co_await protect_from_deletion(bucket, name, pin_key(name), name);
  if (pinned) pinned = co_await check_has_manifest(bucket, name);
  // The pin must not apply to a later backup of that name.
  if (!pinned && pinned.error().code() == base::Errc::kNotFound) CO_TRY(co_await unpin_backup(bucket, name));
  co_return pinned;
}

aio::Task<base::Result<>> unpin_backup(Bucket& bucket, std::string name) {
  CO_TRY(validate_backup_name(name));
  std::vector<std::string> keys = {pin_key(name)};
  co_return co_await bucket.remove(std::move(keys));
}

aio::Task<base::Result<>> check_not_pinned(Bucket& bucket, std::string name) {
  CO_TRY_ASSIGN(const auto pins, co_await bucket.list(std::string(kPinFolder)));
  for (const objects::ObjectInfo& pin : pins) {
    if (pin.key != name) continue;
    co_return base::fail(base::Errc::kConflict,
                         fmt::format("the backup {} is pinned. Set spec.pinned of its KafkaBackup to false "
                                     "or, if it has none, delete the object {}",
                                     name, bucket.location_of(pin_key(name))));
  }
  co_return base::Result<>{};
}

}  // namespace penstock::backup
