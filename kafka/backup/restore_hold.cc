#include "kafka/backup/restore_hold.h"

#include <algorithm>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/objects/cleanup_token.h"

namespace penstock::backup {

namespace {

constexpr std::int64_t kHoldExpiryMs = 86'400'000;
constexpr std::int64_t kHoldBytesMax = 4'096;

aio::Task<base::Result<>> refuse_held(Bucket& bucket, std::string name, std::string key) {
  const auto content = co_await bucket.get(key, kHoldBytesMax);
  const std::string_view holder = content && *content ? base::as_text(**content) : "a cluster";
  co_return base::fail(
      base::Errc::kConflict,
      fmt::format("the backup {} is being restored by {}; if that restore was abandoned, delete the object "
                  "{}, or wait until it expires 24 hours after the last attempt",
                  name, holder, bucket.location_of(key)));
}

}  // namespace

aio::Task<base::Result<>> protect_from_deletion(Bucket& bucket, std::string backup, std::string key,
                                                std::string content) {
  CO_TRY(co_await bucket.put(key, base::as_bytes(content)));
  CO_TRY_ASSIGN(const auto own, co_await bucket.list(key));
  if (own.empty()) {
    co_return base::fail(base::Errc::kIo, fmt::format("the object {} was written, but is not listed",
                                                      bucket.location_of(key)));
  }
  CO_TRY_ASSIGN(auto listed, co_await bucket.list(std::string(kLockFolder)));
  const auto locks = held_locks(std::move(listed), own.front().modified_ms);
  const std::string suffix = deletion_suffix(backup);
  const auto deletion = std::ranges::find_if(
      locks, [&](const objects::ObjectInfo& lock) { return lock.key.ends_with(suffix); });
  if (deletion == locks.end()) co_return base::Result<>{};
  co_return base::fail(
      base::Errc::kConflict,
      fmt::format("a deletion of the backup {} is running and holds the lock {}{}; if it was "
                  "interrupted, the lock expires within 10 minutes",
                  backup, bucket.location_of(kLockFolder), deletion->key));
}

RestoreHold::RestoreHold(Bucket& bucket, std::string backup, std::string holder)
    : bucket_(bucket),
      backup_(std::move(backup)),
      holder_(std::move(holder)),
      key_(fmt::format("{}{}/{}", kRestoreFolder, backup_, digest_of(base::as_bytes(holder_)))) {}

aio::Task<base::Result<>> RestoreHold::acquire() {
  return protect_from_deletion(bucket_, backup_, key_, holder_);
}

aio::Task<> RestoreHold::release() {
  std::vector<std::string> keys = {key_};
  const objects::CleanupToken cleanup(bucket_.reactor(), bucket_.cancel());
  Bucket bucket = bucket_.with_cancel(cleanup.token());
  std::ignore = co_await bucket.remove(std::move(keys));
}

aio::Task<base::Result<>> check_not_held(Bucket& bucket, const Lock& lock, std::string name) {
  CO_TRY_ASSIGN(const auto holds, co_await bucket.list(std::string(kRestoreFolder)));
  std::vector<std::string> expired;
  for (const objects::ObjectInfo& hold : holds) {
    std::string key = std::string(kRestoreFolder) + hold.key;
    if (lock.acquired_at_ms() - hold.modified_ms > kHoldExpiryMs) {
      expired.push_back(std::move(key));
    } else if (hold.key.starts_with(name + "/")) {
      co_return co_await refuse_held(bucket, std::move(name), std::move(key));
    }
  }
  co_return co_await bucket.remove(std::move(expired));
}

}  // namespace penstock::backup
