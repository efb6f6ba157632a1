#include "broker/storage/epoch_history.h"

#include <algorithm>
#include <charconv>

#include <fmt/format.h>

#include "base/crc32c.h"
#include "broker/storage/flipped_bit.h"
#include "broker/storage/logger.h"
#include "broker/storage/text_checksum.h"
#include "broker/storage/unsupported_format.h"

namespace penstock::storage {

namespace {

constexpr std::string_view kFile = "leader-epoch-checkpoint";

std::string epoch_checksum_name(std::uint32_t crc) {
  return fmt::format("{}{:08x}.deleted", kEpochChecksumPrefix, crc);
}

base::Result<> add_epoch_checksum(const LogFiles& files, std::set<std::uint32_t>& checksums,
                                  std::uint32_t crc) {
  if (checksums.contains(crc)) return {};
  TRY(files.disk.open(files.directory + "/" + epoch_checksum_name(crc), base::OpenMode::kCreate));
  checksums.insert(crc);
  return {};
}

base::Result<> remove_other_epoch_checksums(const LogFiles& files, std::set<std::uint32_t>& checksums,
                                            std::uint32_t kept) {
  for (const std::uint32_t crc : checksums) {
    if (crc != kept) TRY(files.disk.remove(files.directory + "/" + epoch_checksum_name(crc)));
  }
  checksums = {kept};
  return {};
}

}  // namespace

std::shared_ptr<const LeaderEpochCache> EpochHistory::snapshot() const {
  if (!snapshot_) snapshot_ = std::make_shared<const LeaderEpochCache>(all_);
  return snapshot_;
}

bool EpochHistory::note_file(std::string_view name) {
  if (!name.starts_with(kEpochChecksumPrefix)) return false;
  std::uint32_t crc = 0;
  std::from_chars(name.data() + kEpochChecksumPrefix.size(), name.data() + name.size(), crc, 16);
  if (name != epoch_checksum_name(crc)) return false;
  checksums_->insert(crc);
  return true;
}

base::Result<EpochHistory::Loaded> EpochHistory::load() {
  const std::string name = fmt::format("{}/{}", files_->directory, kFile);
  const auto content = base::read_file(files_->disk, name, kSideFileBytesMax);
  if (!content && content.error().code() == base::Errc::kNotFound) return Loaded::kVerified;
  if (!content) return base::fail(content.error());
  std::string text(base::as_text(*content));
  loaded_crc_ = base::crc32c(*content);
  bool is_verified = checksums_->contains(loaded_crc_);
  if (!is_verified &&
      std::ranges::any_of(*checksums_, [&](std::uint32_t crc) { return correct_to_crc(text, crc); })) {
    report_correction(name);
    is_verified = true;
    note(true);
  }
  auto decoded = LeaderEpochCache::decode(text);
  if (!decoded && decoded.error().code() == base::Errc::kUnsupported)
    return base::fail(unsupported_file(name, decoded.error()));
  if (!decoded) {
    // It is written atomically, so this is damage; the batches say the same.
    logger.warn("Rebuilding the unreadable leader epoch checkpoint {} from the log: {}", name,
                decoded.error().what());
    note(true);
    return Loaded::kUnreadable;
  }
  all_ = std::move(*decoded);
  snapshot_ = nullptr;
  return is_verified ? Loaded::kVerified : Loaded::kUnverified;
}

// Nothing is synced, and a full disk is no error: without a checksum, the next start compares again.
base::Result<> EpochHistory::adopt() {
  auto adopted = add_epoch_checksum(*files_, *checksums_, loaded_crc_);
  if (adopted) return remove_other_epoch_checksums(*files_, *checksums_, loaded_crc_);
  return adopted.error().code() == base::Errc::kIo ? adopted : base::Result<>{};
}

void EpochHistory::clear() {
  all_.clear();
  note(true);
}

// The directory sync that makes the checkpoint durable covers its checksum too.
BackgroundJob EpochHistory::save() const {
  auto write = [files = files_, checksums = checksums_, version = version_,
                text = all_.encode()]() -> base::Result<> {
    const std::lock_guard lock(files->mutex);
    if (files->is_log_gone || files->epochs_version_saved >= version) return {};
    const std::uint32_t crc = base::crc32c(base::as_bytes(text));
    TRY(add_epoch_checksum(*files, *checksums, crc));
    TRY(base::write_file_atomically(files->disk, fmt::format("{}/{}", files->directory, kFile),
                                    base::as_bytes(text)));
    files->epochs_version_saved = version;
    return remove_other_epoch_checksums(*files, *checksums, crc);
  };
  return {fmt::format("failed to write leader epochs of {}", files_->directory), std::move(write)};
}

}  // namespace penstock::storage
