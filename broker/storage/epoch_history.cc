#include "broker/storage/epoch_history.h"

#include <fmt/format.h>

#include "broker/storage/logger.h"
#include "broker/storage/unsupported_format.h"

namespace penstock::storage {

namespace {
constexpr std::string_view kFile = "leader-epoch-checkpoint";
}  // namespace

base::Result<bool> EpochHistory::load() {
  const std::string name = fmt::format("{}/{}", files_->directory, kFile);
  const auto content = base::read_file(files_->disk, name, kSideFileBytesMax);
  if (!content && content.error().code() == base::Errc::kNotFound) return true;
  if (!content) return base::fail(content.error());
  auto decoded = LeaderEpochCache::decode(base::as_text(*content));
  if (!decoded && decoded.error().code() == base::Errc::kUnsupported)
    return base::fail(unsupported_file(name, decoded.error()));
  if (!decoded) {
    // It is written atomically, so this is damage; the batches say the same.
    logger.warn("Rebuilding the unreadable leader epoch checkpoint {} from the log: {}", name,
                decoded.error().what());
    ++version_;
    return false;
  }
  all_ = std::move(*decoded);
  return true;
}

void EpochHistory::clear() {
  all_.clear();
  ++version_;
}

BackgroundJob EpochHistory::save() const {
  auto write = [files = files_, version = version_, text = all_.encode()]() -> base::Result<> {
    const std::lock_guard lock(files->mutex);
    if (files->is_log_gone || files->epochs_version_saved >= version) return {};
    TRY(base::write_file_atomically(files->disk, fmt::format("{}/{}", files->directory, kFile),
                                    base::as_bytes(text)));
    files->epochs_version_saved = version;
    return {};
  };
  return {fmt::format("failed to write leader epochs of {}", files_->directory), std::move(write)};
}

}  // namespace penstock::storage
