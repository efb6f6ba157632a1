// Apache Kafka's features and levels of metadata.version: all that it has, whether this program has them or
// not.
//
// Source: KIP-584, KIP-778, KIP-1022; MetadataVersion and Feature of Kafka 4.4.
// Threads: constants.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "base/error.h"

namespace penstock::kafka {

inline constexpr std::string_view kMetadataVersionFeature = "metadata.version";
inline constexpr std::int16_t kLatestMetadataVersion = 33;  // That is released.

// Both are levels of metadata.version.
struct FeatureLevel {
  std::int16_t default_from;
  std::int16_t needs = 0;  // 0: none.
};

struct Feature {
  std::string_view name;
  std::span<const FeatureLevel> levels;  // From level 0.

  // What a cluster has that is formatted with that metadata.version.
  std::int16_t default_level(std::int16_t metadata_version) const;
};

// All but metadata.version, in Kafka's order.
std::span<const Feature> all_features();
// Null when there is none.
const Feature* find_feature(std::string_view name);

// "4.4-IV2" of 33.
std::optional<std::string_view> metadata_version_name(std::int16_t level);
// "4.4-IV1" -> 32; "4.4" and "4.4.0" -> the highest of 4.4. ERRORS: kUnsupported, listing the names.
base::Result<std::int16_t> parse_metadata_version(std::string_view text);

}  // namespace penstock::kafka
