#include "broker/mirror/safe_offsets.h"

#include <algorithm>

namespace penstock::mirror {

namespace {

constexpr int kObservationsUntilStuck = 60;

// Records that the source has deleted will never be copied.
bool has_records_below(const PartitionOffsets& now, std::int64_t end) {
  return end >= 0 && std::max(now.local_stable, now.source_start) >= end;
}

}  // namespace

bool SafeOffsets::is_caught_up(const TopicOffsets& topic) {
  return std::ranges::all_of(
      topic, [](const PartitionOffsets& now) { return has_records_below(now, now.source_end); });
}

// After a rewind, the group does its work again, so an offset from before it no longer proves anything.
void SafeOffsets::follow_rewinds(Groups& earlier, const Groups& latest) {
  for (auto& [name, offsets] : earlier) {
    const auto group = latest.find(name);
    if (group == latest.end()) continue;
    std::erase_if(offsets, [&group](const auto& entry) { return !group->second.contains(entry.first); });
    for (auto& [partition, position] : offsets) {
      if (const Position& now = group->second.at(partition); now.offset < position.offset) position = now;
    }
  }
}

bool SafeOffsets::has_reached_candidate(const Topics& topics) {
  bool is_reached = true;
  for (const auto& [name, partitions] : topics) {
    // A later end stands in for one that was unknown, as in a topic that had no copy yet.
    TopicOffsets& earlier = candidate_->topics[name];
    earlier.resize(partitions.size());
    for (std::size_t i = 0; i < partitions.size(); ++i) {
      std::int64_t& end = earlier[i].source_end;
      if (const std::int64_t latest = partitions[i].source_end; latest >= 0 && (end < 0 || latest < end))
        end = latest;
      is_reached = is_reached && has_records_below(partitions[i], end);
    }
  }
  std::erase_if(candidate_->topics, [&topics](const auto& topic) { return !topics.contains(topic.first); });
  return is_reached;
}

void SafeOffsets::track_waits(const Topics& topics) {
  std::map<std::string, Wait> waits;
  for (const auto& [name, partitions] : topics) {
    if (is_caught_up(partitions)) continue;
    Wait& wait = waits[name];
    const auto awaited = candidate_ ? candidate_->topics[name] : partitions;
    // A partition that has reached the candidate's end must not hide one that stands still.
    for (std::size_t i = 0; i < partitions.size(); ++i) {
      if (i >= awaited.size() || !has_records_below(partitions[i], awaited[i].source_end))
        wait.stable_offsets.push_back(partitions[i].local_stable);
    }
    const auto before = waits_.find(name);
    if (!wait.stable_offsets.empty() && before != waits_.end() &&
        before->second.stable_offsets == wait.stable_offsets)
      wait.observations = std::min(before->second.observations + 1, kObservationsUntilStuck);
  }
  waits_ = std::move(waits);
}

std::vector<std::string> SafeOffsets::stuck_topics() const {
  std::vector<std::string> names;
  for (const auto& [name, wait] : waits_) {
    if (wait.observations == kObservationsUntilStuck) names.push_back(name);
  }
  return names;
}

void SafeOffsets::observe(const std::vector<peers::GroupOffsets>& groups, const Topics& topics) {
  track_waits(topics);
  Groups latest;
  for (const peers::GroupOffsets& group : groups) latest[group.group] = group.offsets;
  if (std::ranges::all_of(topics, [](const auto& topic) { return is_caught_up(topic.second); })) {
    safe_ = std::move(latest);
    candidate_.reset();
    return;
  }
  if (candidate_ && has_reached_candidate(topics)) safe_ = std::exchange(candidate_, std::nullopt)->groups;
  follow_rewinds(safe_, latest);
  if (candidate_) return follow_rewinds(candidate_->groups, latest);
  candidate_ = Candidate{std::move(latest), topics};
}

const SafeOffsets::Position* SafeOffsets::find(const std::string& group,
                                               const std::pair<std::string, std::int32_t>& partition) const {
  const auto offsets = safe_.find(group);
  if (offsets == safe_.end()) return nullptr;
  const auto found = offsets->second.find(partition);
  return found == offsets->second.end() ? nullptr : &found->second;
}

}  // namespace penstock::mirror
