#include "kafka/client/gap.h"

#include <algorithm>

#include <fmt/format.h>

namespace penstock::view {

std::string Gap::to_string() const {
  // "moves" is a released JSON value.
  const std::string subject = what == "moves" ? "partition reassignments" : what;
  return fmt::format("{}{}: {}", subject, broker ? fmt::format(" of broker {}", *broker) : "", why.what());
}

void add_gap(Gaps& gaps, Gap gap) {
  const auto is_same = [&](const Gap& known) {
    return known.what == gap.what && known.broker == gap.broker && known.why.code() == gap.why.code();
  };
  if (std::ranges::none_of(gaps, is_same)) gaps.push_back(std::move(gap));
}

}  // namespace penstock::view
