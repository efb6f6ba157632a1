// How much one request may ask of the controller. What is short on the wire may be long behind it: a topic's
// name is there once for all partitions under it.
//
// Threads: pure functions.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>

namespace penstock::metadata {

// All are looked at and answered in one turn of the control reactor. More than a cluster leads in practice.
inline constexpr std::size_t kPartitionsNamedMax = 100'000;
inline constexpr std::size_t kTopicNameMax = 249;

template <typename Topics>
bool names_too_many(const Topics& topics) {
  std::size_t named = 0;
  for (const auto& topic : topics) named += topic.partitions.size();
  return named > kPartitionsNamedMax;
}

// For a text that each partition's answer has: no more of the name than a topic can have.
inline std::string quoted_name(const std::string& name) { return name.substr(0, kTopicNameMax); }

inline constexpr std::size_t kDirectoriesMax = 1000;  // Of one broker.

// Whether a broker or controller says no more of itself than one has to say. Every node keeps it in memory
// for as long as it is registered, and reads it again at each start.
template <typename Registration>
bool is_modest(const Registration& request) {
  constexpr std::size_t kMost = 64;
  constexpr std::size_t kTextMax = 255;  // As long as a DNS name may be.
  const auto is_long = [](const auto& listener) {
    return listener.name.size() > kTextMax || listener.host.size() > kTextMax;
  };
  const auto is_long_feature = [](const auto& feature) { return feature.name.size() > kTextMax; };
  if constexpr (requires { request.log_dirs; }) {
    if (request.log_dirs.size() > kDirectoriesMax) return false;
    if (request.rack && request.rack->size() > kTextMax) return false;
  }
  return request.listeners.size() <= kMost && request.features.size() <= kMost &&
         std::ranges::none_of(request.listeners, is_long) &&
         std::ranges::none_of(request.features, is_long_feature);
}

}  // namespace penstock::metadata
