#include "broker/raft/initial_voters.h"

#include <utility>

#include <fmt/format.h>

#include "broker/raft/lost_disk_guard.h"
#include "broker/raft/quorum_state.h"
#include "broker/raft/snapshot.h"
#include "broker/storage/log_files.h"

namespace penstock::raft {
namespace {

std::string duplicate_marker_path(const std::string& directory) { return directory + "/duplicate-quorum"; }

}  // namespace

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

base::Result<> mark_duplicate_quorum(base::Disk& disk, const std::string& directory, NodeId peer) {
  const std::string text = fmt::format("{}\n", peer.value());
  return base::write_file_atomically(disk, duplicate_marker_path(directory), base::as_bytes(text));
}

base::Error duplicate_quorum_error(const std::string& directory) {
  return {
      base::Errc::kConflict,
      fmt::format(
          "Duplicate metadata quorum: this node was formatted as the only voter of a new quorum, but "
          "another node belongs to an older quorum with the same cluster ID. This node has probably lost "
          "its volume. To rejoin, list the other controllers in controller.quorum.bootstrap.servers, set "
          "controller.quorum.auto.join.enable=true, and start on an empty volume: format it with "
          "--no-initial-controllers, or in a container unset KAFKA_INITIAL_CONTROLLERS. If there is no "
          "other controller, restore this node's volume. To keep the new quorum instead, stop the nodes of "
          "the older one and delete {}",
          duplicate_marker_path(directory))};
}

base::Result<> check_no_duplicate_quorum(base::Disk& disk, const std::string& directory) {
  if (!disk.exists(duplicate_marker_path(directory))) return {};
  return base::fail(duplicate_quorum_error(directory));
}

}  // namespace penstock::raft
