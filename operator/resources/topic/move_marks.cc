#include "operator/resources/topic/move_marks.h"

#include <charconv>
#include <vector>

#include "base/text.h"
#include "operator/resources/topic/config_changes.h"

namespace penstock::resources {
namespace {

constexpr std::string_view kOwnMarksSeparator = "0:2147483646";
constexpr std::string_view kOwnMarksInsteadOfAll = "1:2147483646";
constexpr std::string_view kRegularMinIsrSuffix = ":2147483645";

void add_own_mark(std::string_view entry, MoveMarks& marks) {
  if (entry.ends_with(kRegularMinIsrSuffix)) {
    marks.regular_min_isr = entry.substr(0, entry.size() - kRegularMinIsrSuffix.size());
    return;
  }
  if (entry.ends_with(kLoweredFor)) {
    marks.min_isr = entry.substr(0, entry.size() - kLoweredFor.size());
    return;
  }
  const char* const end = entry.data() + entry.size();
  std::int32_t partition = 0;
  std::int32_t broker = 0;
  const auto first = std::from_chars(entry.data(), entry.data() + entry.size(), partition);
  if (first.ec != std::errc() || first.ptr == end) return;
  if (std::from_chars(first.ptr + 1, end, broker).ec == std::errc()) marks.own[partition].insert(broker);
}

}  // namespace

MoveMarks MoveMarks::parse(std::string_view value) {
  MoveMarks marks;
  // Earlier releases wrote no separator, but only Penstock records a lowered min.insync.replicas.
  bool is_own = value.ends_with(kLoweredFor) && !value.contains(kOwnMarksSeparator.substr(1));
  for (const std::string_view entry : base::split(value, ',')) {
    if (is_own) {
      add_own_mark(entry, marks);
    } else if (entry == kOwnMarksSeparator || entry == kOwnMarksInsteadOfAll) {
      const auto offset = static_cast<std::size_t>(entry.data() - value.data());
      marks.foreign = entry == kOwnMarksInsteadOfAll ? "*" : value.substr(0, offset > 0 ? offset - 1 : 0);
      is_own = true;
    }
  }
  if (!is_own) marks.foreign = value;
  return marks;
}

std::optional<std::string> MoveMarks::to_value() const {
  const bool is_all = base::trim(foreign) == "*";
  if (min_isr.empty() && (own.empty() || is_all))
    return foreign.empty() ? std::nullopt : std::optional(foreign);
  std::string value = is_all || foreign.empty() ? "" : foreign + ",";
  value += is_all ? kOwnMarksInsteadOfAll : kOwnMarksSeparator;
  for (const auto& [partition, brokers] : own) {
    for (const std::int32_t id : brokers) value += "," + std::to_string(partition) + ":" + std::to_string(id);
  }
  if (!regular_min_isr.empty()) value += "," + regular_min_isr + std::string(kRegularMinIsrSuffix);
  if (!min_isr.empty()) value += "," + min_isr + std::string(kLoweredFor);
  return value;
}

}  // namespace penstock::resources
