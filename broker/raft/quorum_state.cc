#include "broker/raft/quorum_state.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "broker/storage/text_checksum.h"

namespace penstock::raft {
namespace {

constexpr std::string_view kStateFileName = "/quorum-state";

}  // namespace

std::string print_quorum_state(const ElectionState& state, const VoterSet& static_voters) {
  const ReplicaKey voted = state.voted.value_or(ReplicaKey{});
  if (!static_voters.empty()) {
    std::string ids;
    for (const Voter& voter : static_voters)
      ids += fmt::format(R"({}{{"voterId":{}}})", ids.empty() ? "" : ",", voter.key.id.value());
    return fmt::format(R"({{"clusterId":"","leaderId":{},"leaderEpoch":{},"votedId":{},"appliedOffset":0,)"
                       R"("currentVoters":[{}],"data_version":0}})",
                       state.leader.value(), state.epoch.value(), voted.id.value(), ids);
  }
  return fmt::format(
      R"({{"leaderId":{},"leaderEpoch":{},"votedId":{},"votedDirectoryId":"{}","data_version":1}})",
      state.leader.value(), state.epoch.value(), voted.id.value(), voted.directory.to_string());
}

base::Result<ElectionState> parse_quorum_state(std::string_view text) {
  const auto json = nlohmann::json::parse(text, nullptr, false);
  if (!json.is_object()) return base::fail(base::Errc::kCorrupt, "quorum-state is not a JSON object");
  const auto number = [&](const char* key) -> std::optional<std::int64_t> {
    const auto found = json.find(key);
    if (found == json.end() || !found->is_number_integer()) return std::nullopt;
    return found->get<std::int64_t>();
  };
  const auto version = number("data_version");
  if (version && (*version < 0 || *version > 1)) {
    return base::fail(
        base::Errc::kUnsupported,
        fmt::format("quorum-state has unsupported data_version {} (expected 0 or 1)", *version));
  }
  const auto epoch = number("leaderEpoch");
  const auto leader = number("leaderId");
  if (!epoch || !leader || *epoch < 0 || *epoch > INT32_MAX) {
    return base::fail(base::Errc::kCorrupt, "quorum-state has a missing or invalid leaderId or leaderEpoch");
  }
  ElectionState state{.epoch = LeaderEpoch(static_cast<std::int32_t>(*epoch)),
                      .leader = NodeId(static_cast<std::int32_t>(*leader))};
  if (const auto voted = number("votedId"); voted && *voted >= 0) {
    ReplicaKey key{NodeId(static_cast<std::int32_t>(*voted)), {}};
    if (const auto directory = json.find("votedDirectoryId");
        directory != json.end() && directory->is_string()) {
      TRY_ASSIGN(key.directory, base::Uuid::parse(directory->get<std::string>()));
    }
    state.voted = key;
  }
  return state;
}

base::Result<std::optional<ElectionState>> read_quorum_state(base::Disk& disk, const std::string& directory) {
  const std::string path = directory + std::string(kStateFileName);
  if (!disk.exists(path)) return std::nullopt;
  TRY_ASSIGN(const std::string text, storage::read_checked_json(disk, path));
  auto state = parse_quorum_state(text);
  if (!state) return base::fail(state.error().context(path));
  return *state;
}

base::Result<> write_quorum_state(base::Disk& disk, const std::string& directory, const ElectionState& state,
                                  const VoterSet& static_voters) {
  const std::string text = storage::json_with_checksum(print_quorum_state(state, static_voters));
  return base::write_file_atomically(disk, directory + std::string(kStateFileName), base::as_bytes(text));
}

}  // namespace penstock::raft
