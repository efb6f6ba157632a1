// What a user asks of a mirror. It is stored as JSON in the config penstock.mirror.spec.NAME.
//
// Threads: values and pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "kafka/mirror/regexes.h"
#include "kafka/name_patterns.h"

namespace penstock::mirror {

inline constexpr std::size_t kMirrorsMax = 16;
// The name of the temporary mirror of a dry run starts with this.
inline constexpr std::string_view kDryRunPrefix = "dry-run-";
inline constexpr std::size_t kMirrorTopicsMax = 10'000;

// In a pattern, "*" matches any text and every other character matches itself.
using Patterns = std::vector<std::string>;
using kafka::matches_any;

struct Selection {
  Patterns include{"*"};
  Patterns exclude{};
  Regexes include_regex{};
  Regexes exclude_regex{};

  bool is_empty() const { return include.empty() && include_regex.is_empty(); }
  bool includes(std::string_view name) const {
    return matches_any(include, name) || include_regex.matches_any(name);
  }
  bool excludes(std::string_view name) const {
    return matches_any(exclude, name) || exclude_regex.matches_any(name);
  }
  bool contains(std::string_view name) const { return includes(name) && !excludes(name); }
  friend bool operator==(const Selection&, const Selection&) = default;
};

inline constexpr std::string_view kPlanned = "Planned";
inline constexpr std::string_view kFailover = "Failover";

// The topics of a planned rule are promoted together.
struct PromotionRule {
  Patterns topics{};
  std::string mode{kPlanned};
  friend bool operator==(const PromotionRule&, const PromotionRule&) = default;
};

struct Spec {
  std::string source{};           // This repeats the source's addresses, for display.
  std::string source_revision{};  // It changes whenever the source's settings do.
  std::string managed_by{};       // This names the KafkaMirror, if there is one.
  Selection topics{};
  Selection groups{};
  bool acls = false;
  std::int64_t bytes_per_second = 0;  // This limits each broker. Zero means no limit.
  bool paused = false;
  Patterns accept_data_loss{};  // These topics continue when the source has removed unread records.
  std::vector<PromotionRule> promote{};
  std::vector<std::string>
      accept_missing{};  // A planned cutover does not wait for these items of the account.
  // If this is set, the brokers only write the account that a mirror of this name would have. The spec is
  // then also paused, so that a release without dry runs does nothing.
  std::string dry_run_of{};

  // A topic whose name starts with two underscores needs a pattern that does too. System topics are never
  // selected.
  bool selects(std::string_view topic) const;
  bool promotes(std::string_view topic, std::string_view mode) const;
  friend bool operator==(const Spec&, const Spec&) = default;
};

// ERRORS: kInvalidArgument, for these three.
base::Result<> validate_mirror_name(std::string_view name);
base::Result<> validate_spec(const Spec& spec);
base::Result<Spec> parse_spec(std::string_view text);

std::string spec_text(const Spec& spec);
// The state of a mirror has this value once it reflects that text.
std::string spec_revision(std::string_view text);

}  // namespace penstock::mirror
