#include "kafka/releases.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

namespace penstock::kafka {

namespace {

// From kFirstLevel on. Those above kLatestMetadataVersion are not released.
constexpr std::int16_t kFirstLevel = 7;
constexpr std::array<std::string_view, 28> kReleaseNames = {
    "3.3-IV3", "3.4-IV0", "3.5-IV0", "3.5-IV1", "3.5-IV2", "3.6-IV0", "3.6-IV1",
    "3.6-IV2", "3.7-IV0", "3.7-IV1", "3.7-IV2", "3.7-IV3", "3.7-IV4", "3.8-IV0",
    "3.9-IV0", "4.0-IV0", "4.0-IV1", "4.0-IV2", "4.0-IV3", "4.1-IV0", "4.1-IV1",
    "4.2-IV0", "4.2-IV1", "4.3-IV0", "4.4-IV0", "4.4-IV1", "4.4-IV2", "4.5-IV0"};

constexpr FeatureLevel kKraft[] = {{kFirstLevel}, {21}};
constexpr FeatureLevel kTransaction[] = {{kFirstLevel}, {24}, {24}};
constexpr FeatureLevel kGroup[] = {{kFirstLevel}, {22}};
constexpr FeatureLevel kEligibleLeaders[] = {{kFirstLevel}, {26, 23}};
constexpr FeatureLevel kShare[] = {{kFirstLevel}, {28}, {31}};
constexpr FeatureLevel kStreams[] = {{kFirstLevel}, {29}};

constexpr Feature kFeatures[] = {
    {"kraft.version", kKraft}, {"transaction.version", kTransaction},
    {"group.version", kGroup}, {"eligible.leader.replicas.version", kEligibleLeaders},
    {"share.version", kShare}, {"streams.version", kStreams},
};

}  // namespace

std::int16_t Feature::default_level(std::int16_t metadata_version) const {
  const auto is_due = [&](const FeatureLevel& level) { return level.default_from <= metadata_version; };
  return static_cast<std::int16_t>(std::ranges::count_if(levels.subspan(1), is_due));
}

std::span<const Feature> all_features() { return kFeatures; }

const Feature* find_feature(std::string_view name) {
  const Feature* found = std::ranges::find(kFeatures, name, &Feature::name);
  return found == std::end(kFeatures) ? nullptr : found;
}

std::optional<std::string_view> metadata_version_name(std::int16_t level) {
  if (level < kFirstLevel || level >= kFirstLevel + std::ssize(kReleaseNames)) return std::nullopt;
  return kReleaseNames[static_cast<std::size_t>(level - kFirstLevel)];
}

base::Result<std::int16_t> parse_metadata_version(std::string_view text) {
  // 4.4.1 has the levels of 4.4.
  const std::string_view wanted = text.substr(0, text.find('.', text.find('.') + 1));
  for (auto level = static_cast<std::int16_t>(kFirstLevel + kReleaseNames.size() - 1); level >= kFirstLevel;
       --level) {
    const std::string_view name = *metadata_version_name(level);
    if (name == wanted || (level <= kLatestMetadataVersion && name.substr(0, name.find('-')) == wanted))
      return level;
  }
  return base::fail(base::Errc::kUnsupported,
                    fmt::format("Unknown metadata.version '{}'. Supported metadata.version are: {}", text,
                                fmt::join(kReleaseNames, ", ")));
}

}  // namespace penstock::kafka
