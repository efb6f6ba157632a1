// What a view could not find out. A broker that is down or a right that is lacking does not fail a view: the
// values are left unknown, and a gap says why.
//
// Threads: values.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "kafka/client/errors.h"

namespace penstock::view {

// For so long a view waits for each answer of one broker. It asks all at once, and none twice.
inline constexpr base::Duration kPatience = base::seconds(3);

struct Gap {
  std::string what;  // "offsets", "sizes", "configs", "moves", "quorum", "groups", or "topic NAME".
  std::optional<std::int32_t> broker;  // Who was asked, if it was a certain one.
  // kPermissionDenied: a right is lacking. kNotFound. kUnavailable, kTimedOut: no answer, or none yet.
  base::Error why;

  // "sizes of broker 2: connection refused".
  std::string to_string() const;
};
// One for each what, broker and kind of error, however many partitions it is about.
using Gaps = std::vector<Gap>;

void add_gap(Gaps& gaps, Gap gap);

}  // namespace penstock::view
