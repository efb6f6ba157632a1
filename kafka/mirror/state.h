// The state of a cluster's mirrors. Their coordinator appends all of it to __penstock_mirror as one record,
// from which the next coordinator continues, and from which the CLI and the operator read the status.
//
// Threads: values and pure functions.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "base/bytes.h"
#include "base/error.h"
#include "kafka/account/account.h"

namespace penstock::mirror {

// docs/operations/mirroring.md explains the phases and the reasons.
inline constexpr std::string_view kCopying = "Copying";
inline constexpr std::string_view kMirroring = "Mirroring";
inline constexpr std::string_view kPaused = "Paused";
inline constexpr std::string_view kStopped = "Stopped";
inline constexpr std::string_view kNotMirrored = "NotMirrored";
inline constexpr std::string_view kCuttingOver = "CuttingOver";
inline constexpr std::string_view kPromoting = "Promoting";
inline constexpr std::string_view kPromoted = "Promoted";

inline constexpr std::string_view kExcluded = "Excluded";
inline constexpr std::string_view kPromotionWithdrawn = "PromotionWithdrawn";

struct Problem {
  std::string reason{};
  std::string message{};
  friend bool operator==(const Problem&, const Problem&) = default;
};

struct PromotionReport {
  std::string mode{};
  std::int64_t time_ms = 0;
  std::vector<std::int64_t> fork_offsets{};  // The records below these are the source's.
  std::int64_t missing_records = 0;          // The source was known to have so many more.
};

struct TopicState {
  std::string phase{};
  std::optional<Problem> problem{};
  std::optional<std::string> waiting_for{};  // This says what delays a promotion.
  std::vector<std::int64_t> source_ends{};
  std::int64_t records = 0;  // This counts the offsets that the source has.
  std::int64_t lag_records = 0;
  std::int64_t synced_ms = 0;  // The copy has every record that the source had then. Zero means never.
  std::optional<PromotionReport> promotion{};
  bool is_lag_unknown = false;  // The offsets and the lag above are from an earlier check, if there was one.

  // Returns whether the topic is meant to follow its source.
  bool is_following() const {
    if (problem && problem->reason == kPromotionWithdrawn) return true;
    return phase != kPromoting && phase != kPromoted && phase != kNotMirrored && !is_excluded();
  }
  bool is_excluded() const { return problem && problem->reason == kExcluded; }
};

struct MirrorAcl {
  std::int8_t resource_type = 0;
  std::string resource{};
  std::int8_t pattern_type = 0;
  std::string principal{};
  std::string host{};
  std::int8_t operation = 0;
  std::int8_t permission = 0;
  friend auto operator<=>(const MirrorAcl&, const MirrorAcl&) = default;
};

struct MirrorState {
  std::string
      revision{};  // This is the spec_revision() of the last spec that was checked against the source.
  std::string source_cluster_id{};
  std::int64_t created_ms = 0;
  std::int64_t last_contact_ms = 0;
  std::vector<Problem> problems{};  // These are the problems of the whole mirror.
  std::vector<std::string> warnings{};
  std::map<std::string, TopicState> topics{};
  std::optional<std::int64_t> seconds_left{};  // It is set while the lag shrinks.
  std::int64_t synced_groups = 0;
  std::set<std::string> released_groups{};  // These have run here, and are no longer synchronized.
  std::set<MirrorAcl> acls{};               // The mirror has created these, and may delete them.
  // For each group and topic, these are hashes of the offsets that the mirror has last committed. Any other
  // offsets are those of a consumer in this cluster.
  std::map<std::string, std::map<std::string, std::vector<std::uint32_t>>> commits{};
  account::Account account{};  // It is as of the last pass that has reached the source.

  // Returns "Failing" if there is a problem, and otherwise the phase that needs the most attention.
  std::string_view phase() const;
  std::int64_t lag_records() const;
  // Returns whether lag_records() may be outdated, because the offsets of a topic could not be read.
  bool is_lag_unknown() const;
  // Returns the age of the oldest state of the source that a topic may not have reached.
  std::int64_t lag_ms(std::int64_t now_ms) const;
  // Returns whether this mirror has promoted all of its topics.
  bool has_promoted_all() const;
  // Returns the mirror's problems, and then those of its topics, with their names.
  std::vector<Problem> all_problems() const;
};

struct MirrorStates {
  std::int64_t version = 1;
  std::int64_t time_ms = 0;
  std::map<std::string, MirrorState> mirrors{};
  std::map<std::string, MirrorState> deleted{};  // See deleted_mirrors.h.
};

// Returns one compressed batch with this offset.
base::Result<base::Bytes> encode_states(const MirrorStates& states, std::int64_t offset);
// Reads the first batch. ERRORS: kCorrupt, and kUnsupported for the state of a later release.
base::Result<MirrorStates> decode_states(base::ByteSpan batches);

nlohmann::json state_json(const MirrorState& state);

}  // namespace penstock::mirror
