#include "kafka/backup/lock.h"

#include <algorithm>
#include <vector>

#include <fmt/format.h>

#include "base/objects/cleanup_token.h"

namespace penstock::backup {

namespace {

constexpr base::Duration kLockRenewal = base::seconds(60);
constexpr base::Duration kLockTrusted = base::seconds(300);
constexpr std::int64_t kLockExpiryMs = 600'000;
constexpr std::size_t kDeletionSuffixDigits = 20;
constexpr std::string_view kBackupLock = "backup-";

}  // namespace

std::string new_id(std::int64_t now_ms, base::Random& random) {
  return fmt::format("{:013}-{:016x}", now_ms, random.next());
}

// A name may be too long to be part of a lock's key.
std::string deletion_suffix(std::string_view name) {
  return "-" + digest_of(base::as_bytes(name)).substr(0, kDeletionSuffixDigits);
}

bool is_lock_expired(const objects::ObjectInfo& lock, std::int64_t now_ms) {
  return now_ms - lock.modified_ms > kLockExpiryMs;
}

Lock::Lock(Bucket& bucket, Purpose purpose, const std::string& id)
    : bucket_(bucket),
      purpose_(purpose),
      name_(fmt::format("{}{}", purpose == Purpose::kBackup ? kBackupLock : "deletion-", id)) {}

// The monotonic clock stands still while a laptop is suspended.
base::Duration Lock::age() const {
  return std::max<base::Duration>(bucket_.reactor().now() - written_at_,
                                  base::milliseconds(bucket_.reactor().wall_ms() - written_at_ms_));
}

aio::Task<base::Result<>> Lock::write() {
  const base::MonoTime started = bucket_.reactor().now();
  const std::int64_t started_ms = bucket_.reactor().wall_ms();
  // A cancelled put could take effect after release().
  const objects::CleanupToken cleanup(bucket_.reactor(), bucket_.cancel());
  Bucket bucket = bucket_.with_cancel(cleanup.token());
  CO_TRY(co_await bucket.put(std::string(kLockFolder) + name_, base::as_bytes(name_)));
  is_lost_ |= is_renewing_ && age() > kLockTrusted;
  written_at_ = started;
  written_at_ms_ = started_ms;
  co_return base::Result<>{};
}

aio::Task<base::Result<>> Lock::check_others() {
  CO_TRY_ASSIGN(const auto locks, co_await bucket_.list(std::string(kLockFolder)));
  const auto own = std::ranges::find(locks, name_, &objects::ObjectInfo::key);
  if (own == locks.end()) {
    co_return base::fail(base::Errc::kIo, fmt::format("{} does not list an object that was just written",
                                                      bucket_.location_of(kLockFolder)));
  }
  acquired_at_ms_ = own->modified_ms;
  std::vector<std::string> expired;
  for (const objects::ObjectInfo& other : locks) {
    const std::string key = std::string(kLockFolder) + other.key;
    const bool is_backup = other.key.starts_with(kBackupLock);
    if (is_lock_expired(other, acquired_at_ms_)) {
      expired.push_back(key);
    } else if (other.key != name_ && (purpose_ == Purpose::kDeletion || !is_backup)) {
      co_return base::fail(base::Errc::kConflict,
                           fmt::format("a {} is running and holds the lock {}; if it was interrupted, the "
                                       "lock expires within 10 minutes",
                                       is_backup ? "backup" : "deletion", bucket_.location_of(key)));
    }
  }
  if (purpose_ == Purpose::kDeletion) CO_TRY(co_await bucket_.remove(std::move(expired)));
  co_return base::Result<>{};
}

aio::Task<base::Result<>> Lock::acquire() {
  CO_TRY(co_await write());
  const base::Result<> checked = co_await check_others();
  if (!checked) co_await release();
  co_return checked;
}

aio::Task<base::Result<>> Lock::renew() {
  if (!is_lost_ && !is_renewing_ && age() > kLockRenewal) {
    is_renewing_ = true;
    const base::Result<> written = co_await write();
    is_renewing_ = false;
    CO_TRY(written);
  }
  is_lost_ |= age() > kLockTrusted;
  if (!is_lost_) co_return base::Result<>{};
  co_return base::fail(base::Errc::kConflict, fmt::format("the lock {}{} was not renewed in time",
                                                          bucket_.location_of(kLockFolder), name_));
}

aio::Task<> Lock::release() {
  is_lost_ = true;
  std::vector<std::string> keys = {std::string(kLockFolder) + name_};
  const objects::CleanupToken cleanup(bucket_.reactor(), bucket_.cancel());
  Bucket bucket = bucket_.with_cancel(cleanup.token());
  std::ignore = co_await bucket.remove(std::move(keys));
}

}  // namespace penstock::backup
