#include "broker/raft/initial_voters.h"

#include <utility>

#include "broker/raft/lost_disk_guard.h"
#include "broker/raft/quorum_state.h"
#include "broker/raft/snapshot.h"
#include "broker/storage/log_files.h"

namespace penstock::raft {

base::Result<VoterSet> read_initial_voters(base::Disk& disk, const std::string& directory) {
  const std::string path = directory + "/" + snapshot_file_name({});
  if (!disk.exists(path)) return VoterSet();
  QuorumRecords quorum;
  const auto ignore = [](const kafka::RecordBatchView&) -> base::Result<> { return {}; };
  TRY(read_snapshot(disk, path, quorum, ignore));
  return std::move(quorum.voters).value_or(VoterSet());
}

base::Result<> guard_initial_voter(base::Disk& disk, const std::string& directory) {
  if (disk.exists(directory + "/" + storage::segment_file_name(Offset(0), ".log"))) return {};
  TRY_ASSIGN(const auto election, read_quorum_state(disk, directory));
  if (election) return {};
  TRY_ASSIGN(const VoterSet voters, read_initial_voters(disk, directory));
  // Two initial voters need the guard too, because the quorum may have grown since.
  if (voters.size() < 2) return {};
  return write_catch_up_marker(disk, directory, DiskLoss::kPossible);
}

}  // namespace penstock::raft
