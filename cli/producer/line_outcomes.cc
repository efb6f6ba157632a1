#include "cli/producer/line_outcomes.h"

#include <fmt/format.h>

namespace penstock::producer {

void LineOutcomes::report_failure(std::int64_t line, std::int64_t key_bytes, std::int64_t value_bytes,
                                  std::string_view reason) {
  constexpr std::int64_t kNamedMax = 20;
  std::int64_t first = first_failed_line_;
  while (line < first && !first_failed_line_.compare_exchange_weak(first, line)) {
  }
  if (++failed_count_ > kNamedMax) return;
  const auto size = [](std::int64_t bytes) { return bytes < 0 ? "null" : fmt::format("{} bytes", bytes); };
  fmt::print(stderr,
             "ERROR line {}: Error when sending message to topic {} with key: {}, value: {} with error: {}\n",
             line, topic_, size(key_bytes), size(value_bytes), reason);
}

}  // namespace penstock::producer
