// Lists of brokers, as a partition has them: a few ids, in an order that matters.
//
// Threads: pure functions.
#pragma once

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <vector>

namespace penstock::metadata {

using Ids = std::vector<std::int32_t>;

inline bool contains(const Ids& ids, std::int32_t id) { return std::ranges::find(ids, id) != ids.end(); }

inline Ids without(const Ids& ids, const Ids& removed) {
  Ids rest;
  std::ranges::copy_if(ids, std::back_inserter(rest),
                       [&](std::int32_t id) { return !contains(removed, id); });
  return rest;
}

}  // namespace penstock::metadata
