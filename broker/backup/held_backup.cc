#include "broker/backup/held_backup.h"

#include <fmt/format.h>

#include "base/aio/gate.h"
#include "base/aio/sleep.h"
#include "base/text.h"

namespace penstock::backup {

namespace {

constexpr base::Duration kRestoreHoldRenewal = base::seconds(60);

// A hold that is not renewed lasts for a day, and one that could not be written gets another chance.
aio::Task<> renew_hold_until(aio::Reactor& reactor, RestoreHold& hold, aio::CancelToken finished) {
  while (co_await aio::sleep_for(reactor, kRestoreHoldRenewal, finished))
    std::ignore = co_await hold.acquire();
}

}  // namespace

aio::Task<base::Result<>> with_held_backup(JobContext& job, RestoreHold* hold, const Manifest& manifest,
                                           RestoreSteps steps) {
  if (const base::Result<> held = hold != nullptr ? co_await hold->acquire() : base::Result<>{}; !held) {
    if (held.error().code() != base::Errc::kIo) co_return held;
    // A full bucket, or a source that this cluster may only read, must not prevent a recovery.
    job.progress.warn(
        "Do not delete this backup before the restore has completed. It could not be protected: " +
        held.error().what());
  }
  CO_TRY_ASSIGN(const Manifest current, co_await find_backup(job.bucket, manifest.name));
  if (current.id != manifest.id) {
    co_return base::fail(base::Errc::kConflict,
                         fmt::format("the backup {} was replaced while its restore started", manifest.name));
  }
  CO_TRY_ASSIGN(const Contents contents, co_await read_backup(job.bucket, manifest));
  // The plan accounts for each partial topic that it restores.
  const std::string_view warning = manifest.warning;
  if (const auto deleted = base::trim(warning.substr(0, warning.find(kPartialTopicsWarning)));
      !deleted.empty())
    job.progress.record(account::State::kMissing, "Records", std::string(deleted));
  aio::CancelSource finished;
  aio::Gate gate;
  if (hold != nullptr)
    aio::spawn(gate, "restore hold", renew_hold_until(job.cluster.reactor(), *hold, finished.token()));
  const base::Result<> restored = co_await steps(contents);
  finished.cancel();
  co_await gate.close();
  co_return restored;
}

bool is_final(const base::Error& error) {
  using enum base::Errc;
  const base::Errc code = error.code();
  return code == kNotFound || code == kAlreadyExists || code == kCorrupt || code == kUnsupported ||
         code == kInvalidArgument;
}

}  // namespace penstock::backup
