// The state of a cluster, in which each part may be unknown, and the verdict on it. The doctor, the console,
// `penstock status` and the production checklist each read it from the source that they can reach.
//
// Threads: values and pure functions.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json_fwd.hpp>

namespace penstock::view {
struct Cluster;
}

namespace penstock::diagnosis {

struct Facts;

// This holds a value that was seen, or the reason why it is unknown.
template <typename Value>
using Observed = std::expected<Value, std::string>;

// Each partition counts once, under its worst state.
struct PartitionCounts {
  std::int64_t offline = 0;
  std::int64_t under_min_isr = 0;
  std::int64_t under_replicated = 0;
  std::int64_t reassigning = 0;
};

struct ClusterState {
  Observed<std::vector<std::int32_t>> down_brokers;
  Observed<bool> has_controller;
  Observed<PartitionCounts> partitions;

  static ClusterState unknown(const std::string& why);
};

// The cluster must have been read with all its topics, with_contact and with_quorum.
ClusterState state_of(const view::Cluster& cluster);
// A topic is hidden only if the brokers left it out both times, because it may be new or deleted.
ClusterState state_of(const Facts& before, const Facts& now);
// Reads a KafkaCluster. Its status is no evidence while no operator keeps it current.
ClusterState state_in_status(const nlohmann::json& status, bool is_operator_stopped);

inline constexpr const char* kOperatorStopped = "no operator is running, so the status may be outdated";

// Each level is worse than the one before it.
enum class Level { kHealthy, kUnknown, kWarning, kCritical };
// Returns "healthy", "unknown", "warning" or "critical".
std::string_view level_name(Level level);

struct Verdict {
  Level level = Level::kUnknown;
  // These are sentences without a full stop, and the worst comes first. A healthy cluster may have some too.
  std::vector<std::string> statements{};
};

Verdict judge(const ClusterState& state);

// Returns the statements of judge() that limit what the metadata proves about the partitions of some topics.
// The cluster must have been read with_moves.
std::vector<std::string> metadata_caveats(const view::Cluster& cluster);

}  // namespace penstock::diagnosis
