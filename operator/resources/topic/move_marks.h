// The format of a topic's list of throttled replicas while Penstock reassigns its partitions:
//
//   ENTRIES_OF_OTHERS,0:2147483646,OWN_ENTRIES[,REGULAR_MIN_ISR:2147483645][,MIN_ISR:2147483647]
//
// The separator and the last two entries name brokers that cannot exist, so Kafka ignores them. The separator
// 1:2147483646 stands for a list that was "*".
//
// Threads: values and pure functions. Errors: none. Malformed entries after the separator are dropped.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

namespace penstock::resources {

struct MoveMarks {
  std::string foreign{};                                 // This is the value without Penstock's entries.
  std::map<std::int32_t, std::set<std::int32_t>> own{};  // These are broker IDs by partition index.
  std::string min_isr{};          // This is the min.insync.replicas that was set for the moves, if any.
  std::string regular_min_isr{};  // This is the topic's own value that `min_isr` has replaced, if any.

  static MoveMarks parse(std::string_view value);
  // Returns none if the config is to be deleted. "*" covers every entry, so it is replaced only to record
  // `min_isr`.
  std::optional<std::string> to_value() const;
};

}  // namespace penstock::resources
