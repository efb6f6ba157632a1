#include "broker/raft/acknowledged.h"

#include <algorithm>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "broker/raft/log_correction.h"
#include "broker/raft/log_damage.h"
#include "broker/raft/logger.h"
#include "broker/raft/snapshot.h"
#include "broker/storage/deletion.h"
#include "broker/storage/log_files.h"
#include "broker/storage/text_checksum.h"

namespace penstock::raft {
namespace {

base::Result<std::optional<OffsetAndEpoch>> read_acknowledged(base::Disk& disk, const std::string& path) {
  if (!disk.exists(path)) return std::nullopt;
  TRY_ASSIGN(const std::string text, storage::read_checked_json(disk, path));
  const auto json = nlohmann::json::parse(text, nullptr, false);
  if (!json.is_object() || !json.contains("offset") || !json["offset"].is_number_integer() ||
      !json.contains("epoch") || !json["epoch"].is_number_integer()) {
    return base::fail(
        base::Errc::kCorrupt,
        fmt::format("{} is corrupt: expected a JSON object with an integer offset and epoch", path));
  }
  return OffsetAndEpoch{Offset(json["offset"].get<std::int64_t>()),
                        LeaderEpoch(json["epoch"].get<std::int32_t>())};
}

std::string tell(const LogDamage& damage) {
  return fmt::format("Corrupt metadata log segment {} at byte {}, offset {} ({})", damage.file,
                     damage.position, damage.offset, damage.reason);
}

base::Error why_not(const LogDamage& damage, const std::string& directory) {
  std::string dropped = fmt::format("'{}/{}'", directory, storage::kManifestFile);
  for (const std::string& file : damage.later_files) dropped += fmt::format(" '{}'", file);
  return {base::Errc::kCorrupt,
          fmt::format(
              "{}. The log had committed metadata up to offset {}, and no other voter has it. Nothing was "
              "changed. Restore {} from a backup. To start without the topics and configs in that part of "
              "the log instead, run: truncate -s {} '{}' && rm -f {}",
              tell(damage), damage.end.offset, directory, damage.position, damage.file, dropped)};
}

// What is owed with the damage, and noted; `owed` is what was before.
bool is_among(const VoterSet& voters, const ReplicaKey& self) {
  return std::ranges::any_of(voters, [&self](const Voter& voter) {
    return voter.key.id == self.id &&
           (voter.key.directory.is_zero() || voter.key.directory == self.directory);
  });
}

bool is_only_voter(const VoterSet& voters, const ReplicaKey& self) {
  return voters.size() == 1 && is_among(voters, self);
}

// Returns whether truncation would discard intact or synced records that no other voter has.
bool is_irreparable(const LogDamage& damage, const ReplicaKey& self) {
  return is_only_voter(damage.voters, self) && (damage.is_followed || damage.is_truncated);
}

base::Result<std::optional<OffsetAndEpoch>> note_loss(base::Disk& disk, const std::string& directory,
                                                      const ReplicaKey& self, const LogDamage& damage,
                                                      const std::optional<OffsetAndEpoch>& owed) {
  if (is_irreparable(damage, self)) return base::fail(why_not(damage, directory));
  if (!is_among(damage.voters, self)) {
    logger.warn(
        "{}. Truncating the log there. This node is not a voter and will fetch the missing records from the "
        "quorum leader.",
        tell(damage));
    return owed;
  }
  if (damage.voters.size() == 1) {
    logger.error(
        "{}. Truncating the log there. The last metadata records are permanently lost, because this node is "
        "the only voter.",
        tell(damage));
    return owed;
  }
  const OffsetAndEpoch end = owed ? std::max(*owed, damage.end, std::less<>()) : damage.end;
  const std::string text =
      storage::json_with_checksum(fmt::format(R"({{"offset":{},"epoch":{}}})", end.offset, end.epoch));
  TRY(base::write_file_atomically(disk, acknowledged_path(directory), base::as_bytes(text)));
  logger.error(
      "{}. Truncating the log there. This voter cannot become the quorum leader until it has fetched the "
      "missing records, up to offset {}, from another leader.",
      tell(damage), end.offset);
  return end;
}

// Opening a log cuts it where a checksum fails, but none covers the offset and the epoch of a batch.
base::Result<> cut(base::Disk& disk, const std::string& directory, const LogDamage& damage) {
  TRY(storage::admit_deletion({.reason = storage::DeletionReason::kRecovery,
                               .kind = storage::DeletionKind::kTail,
                               .directory = directory,
                               .from = damage.offset}));
  // The manifest goes first, or the next start would take this truncation for another loss.
  TRY(disk.remove(fmt::format("{}/{}", directory, storage::kManifestFile)));
  TRY(disk.sync_directory(directory));
  TRY_ASSIGN(const auto file, disk.open(damage.file, base::OpenMode::kCreate));
  TRY(file->truncate(damage.position));
  return file->sync();
}

// The rest of `from` is a file of its own, whole and lasting, when it has its name.
base::Result<> copy_rest(base::Disk& disk, const std::string& from, std::int64_t position,
                         const std::string& to) {
  const std::string unfinished = to + ".tmp";  // Removed when the log is opened.
  {
    TRY_ASSIGN(const auto source, disk.open(from, base::OpenMode::kRead));
    TRY_ASSIGN(const auto target, disk.open(unfinished, base::OpenMode::kTruncate));
    base::Bytes bytes(std::size_t{1} << 20);
    for (std::int64_t copied = 0;;) {
      TRY_ASSIGN(const std::size_t got, source->read_at(position + copied, bytes));
      if (got == 0) break;
      TRY(target->write_at(copied, base::ByteSpan(bytes).first(got)));
      copied += static_cast<std::int64_t>(got);
    }
    TRY(target->sync());
  }
  return disk.rename(unfinished, to);
}

// Whenever it is interrupted, the next start finds the same damage and does it again: the damaged segment
// goes last. Without it a gap between the others would end the log.
base::Result<> begin_anew(base::Disk& disk, const std::string& directory, const NewStart& start) {
  QuorumRecords quorum;
  const auto ignore = [](const kafka::RecordBatchView&) -> base::Result<> { return {}; };
  TRY(read_snapshot(disk, directory + "/" + snapshot_file_name(start.snapshot), quorum, ignore));
  // A snapshot holds committed records only.
  TRY(storage::admit_deletion({.reason = storage::DeletionReason::kSnapshot,
                               .kind = storage::DeletionKind::kHead,
                               .directory = directory,
                               .to = start.snapshot.offset},
                              {.high_watermark = start.snapshot.offset, .is_quorum_log = true}));
  if (start.position > 0) {
    const std::string name = storage::segment_file_name(start.snapshot.offset, ".log");
    TRY(copy_rest(disk, start.file, start.position, directory + "/" + name));
    TRY(disk.sync_directory(directory));
  }
  for (const std::string& file : start.unneeded) {
    TRY(disk.remove(file));
    TRY(disk.sync_directory(directory));
  }
  return {};
}

}  // namespace

std::string acknowledged_path(const std::string& directory) { return directory + "/acknowledged"; }

base::Result<> check_repairable(base::Disk& disk, const std::string& directory, const ReplicaKey& self,
                                std::optional<LeaderEpoch> newest, const VoterSet& static_voters) {
  TRY(read_acknowledged(disk, acknowledged_path(directory)));
  TRY_ASSIGN(auto damage, find_damage(disk, directory, newest));
  if (!damage || damage->new_start || !damage->is_lost) return {};
  if (damage->voters.empty()) damage->voters = static_voters;
  if (!is_irreparable(*damage, self)) return {};
  TRY_ASSIGN(const bool is_correctable, correct_segments(disk, directory, CorrectionMode::kDryRun));
  if (!is_correctable) return base::fail(why_not(*damage, directory));
  return {};
}

base::Result<std::optional<OffsetAndEpoch>> settle_damage(base::Disk& disk, const std::string& directory,
                                                          const ReplicaKey& self,
                                                          std::optional<LeaderEpoch> newest,
                                                          const VoterSet& static_voters) {
  TRY_ASSIGN(auto owed, read_acknowledged(disk, acknowledged_path(directory)));
  TRY_ASSIGN(auto damage, find_damage(disk, directory, newest));
  // Other nodes fetch the records again, which needs no trust in a correction.
  if (damage && !damage->new_start &&
      is_only_voter(damage->voters.empty() ? static_voters : damage->voters, self)) {
    TRY(correct_segments(disk, directory, CorrectionMode::kWrite));
    TRY_ASSIGN(damage, find_damage(disk, directory, newest));
  }
  if (damage && damage->new_start) {
    logger.warn(
        "{}. The latest snapshot covers the corrupt records, so the log now starts at the snapshot's offset "
        "{}.",
        tell(*damage), damage->new_start->snapshot.offset);
    TRY(begin_anew(disk, directory, *damage->new_start));
    // What lies behind the snapshot may be damaged too.
    TRY_ASSIGN(damage, find_damage(disk, directory, newest));
  }
  if (!damage) return owed;
  if (damage->voters.empty()) damage->voters = static_voters;
  if (damage->is_lost) {
    TRY_ASSIGN(owed, note_loss(disk, directory, self, *damage, owed));
  } else {
    logger.warn("{}. Truncating the log there; the latest snapshot covers the lost records.", tell(*damage));
  }
  TRY(cut(disk, directory, *damage));
  return owed;
}

}  // namespace penstock::raft
