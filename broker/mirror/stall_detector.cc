#include "broker/mirror/stall_detector.h"

#include <algorithm>

#include <fmt/format.h>

namespace penstock::mirror {

namespace {

bool has_caught_up(const PartitionOffsets& at) {
  return at.is_known() && at.local_end >= at.source_end &&
         (at.local_start < 0 || at.local_start >= at.source_start);
}

std::string stall_message(std::size_t partition, const PartitionOffsets& at) {
  if (!at.is_known())
    return fmt::format("the offsets of partition {} are unknown. Check its leader in {}", partition,
                       at.local_end < 0 && at.source_end >= 0 ? "this cluster" : "the source");
  return fmt::format(
      "partition {} makes no progress at offset {}. Check the source's disks, remote storage, quotas and "
      "connection limits, the mirror's rate limit, and the in-sync replicas here. If compaction has removed "
      "the source's last records, produce one record to that partition of the source",
      partition, at.local_end);
}

}  // namespace

void StallDetector::observe(const std::map<std::string, TopicOffsets>& topics, base::MonoTime now) {
  const auto before = std::exchange(waits_, {});
  base::MonoTime oldest_served = base::MonoTime::max();
  for (const auto& [name, offsets] : topics) {
    for (std::size_t i = 0; i < offsets.size(); ++i) {
      Wait wait{.local_end = offsets[i].local_end, .since = now, .deadline = now + timeout_};
      if (const auto earlier = before.find({name, i}); earlier != before.end()) {
        if (wait.local_end > earlier->second.local_end) {
          oldest_served = std::min(oldest_served, earlier->second.since);
        } else {
          wait = earlier->second;
        }
      }
      if (!has_caught_up(offsets[i])) waits_[{name, i}] = wait;
    }
  }
  stalls_.clear();
  for (auto& [partition, wait] : waits_) {
    const auto& [name, index] = partition;
    if (oldest_served <= wait.since) wait.deadline = now + timeout_;
    if (now >= wait.deadline && !stalls_.contains(name))
      stalls_[name] = {"CopyStalled", stall_message(index, topics.at(name)[index])};
  }
}

std::optional<Problem> StallDetector::stall_of(const std::string& topic) const {
  const auto found = stalls_.find(topic);
  return found != stalls_.end() ? std::optional(found->second) : std::nullopt;
}

}  // namespace penstock::mirror
