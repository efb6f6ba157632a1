#include "broker/backup/group_positions.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/quantity_words.h"
#include "broker/backup/commit_history.h"

namespace penstock::backup {

namespace {

// The earlier backup's time is from another clock than the commits. Its offsets must not be after the cut.
constexpr std::int64_t kEarlierOffsetsMarginMs = 5000;

}  // namespace

GroupPositions::GroupPositions(JobContext& job, const History& history, EarlierBackup& earlier,
                               std::span<const RestoredTopic> topics)
    : job_(job), history_(history), earlier_(earlier) {
  for (const RestoredTopic& topic : topics) topics_.emplace(topic.source->name, &topic);
  if (std::ranges::none_of(topics, [](const RestoredTopic& topic) { return topic.transactions != nullptr; }))
    return;
  for (const CommitSeries& series : history.series) {
    if (topics_.contains(series.topic)) series_[{series.group, series.topic, series.partition}] = &series;
  }
}

bool GroupPositions::has_offsets(const GroupEntry& group) const {
  return std::ranges::any_of(group.offsets,
                             [this](const OffsetEntry& entry) { return topics_.contains(entry.topic); });
}

aio::Task<base::Result<GroupEntry>> GroupPositions::of(const GroupEntry& source) {
  GroupEntry group{.id = source.id, .is_share_group = source.is_share_group};
  Deviation deviation;
  for (const OffsetEntry& last : source.offsets) {
    for (auto [at, end] = topics_.equal_range(last.topic); at != end; ++at) {
      const RestoredTopic& topic = *at->second;
      if (last.partition < 0 || last.partition >= std::ssize(topic.plans)) continue;
      OffsetEntry position = last;
      if (topic.transactions) {
        CO_TRY_ASSIGN(position, co_await past_position(source, last, topic, deviation));
      }
      position.topic = topic.name;
      group.offsets.push_back(std::move(position));
    }
  }
  account_for(group.id, deviation);
  co_return group;
}

const OffsetEntry* GroupPositions::earlier_position(const GroupEntry& group, const OffsetEntry& last,
                                                    const RestoredTopic& topic) const {
  const GroupEntry* before = earlier_.group(group.id);
  if (before == nullptr || earlier_.topic_like(*topic.source) == nullptr ||
      earlier_.manifest()->time_ms + kEarlierOffsetsMarginMs > topic.transactions->until_ms())
    return nullptr;
  const auto found = std::ranges::find_if(before->offsets, [&](const OffsetEntry& entry) {
    return entry.topic == last.topic && entry.partition == last.partition;
  });
  return found == before->offsets.end() ? nullptr : &*found;
}

aio::Task<base::Result<OffsetEntry>> GroupPositions::past_position(const GroupEntry& group,
                                                                   const OffsetEntry& last,
                                                                   const RestoredTopic& topic,
                                                                   Deviation& deviation) {
  const auto index = static_cast<std::size_t>(last.partition);
  const std::int64_t start = topic.source->partitions[index].start_offset;
  const PartitionPlan& plan = topic.plans[index];
  const auto series = series_.find({group.id, last.topic, last.partition});
  const PastPosition past = series == series_.end() || group.is_share_group
                                ? PastPosition()
                                : position_at(*series->second, *topic.transactions);
  // A group without a commit had yet to consume everything, also what has been deleted since.
  OffsetEntry position{.topic = last.topic, .partition = last.partition, .offset = 0};
  if (past.commit != nullptr)
    std::tie(position.offset, position.metadata) = std::tie(past.commit->offset, past.commit->metadata);
  // A mirror commits the source's offsets only every few seconds.
  if (!past.is_exact ||
      std::ranges::binary_search(history_.mirrored_topics, last.topic, {}, &MirroredTopic::name)) {
    CO_TRY(co_await earlier_.load(topic.transactions->until_ms()));
    const OffsetEntry* earlier = earlier_position(group, last, topic);
    if (earlier != nullptr &&
        (past.commit == nullptr || past.commit->marker.time_ms < earlier_.manifest()->time_ms))
      position = *earlier;
    deviation.repeated += std::max<std::int64_t>(plan.end_offset - std::max(position.offset, start), 0);
  }
  deviation.deleted += std::max<std::int64_t>(start - std::max<std::int64_t>(position.offset, 0), 0);
  deviation.undone +=
      std::max<std::int64_t>(position.offset - std::min(plan.end_offset, plan.first_late_commit), 0);
  position.offset = std::clamp(position.offset, start, std::max(start, plan.end_offset));
  co_return position;
}

void GroupPositions::account_for(const std::string& group, const Deviation& deviation) const {
  using account::State;
  const std::string item = "Group/" + group;
  if (deviation.repeated > 0)
    job_.progress.record(
        State::kUnknown, item,
        fmt::format("The backups do not tell where the group {} was at that time, so it gets an "
                    "earlier position, and may process up to {} again.",
                    group, base::counted(deviation.repeated, "offset")));
  if (deviation.deleted > 0)
    job_.progress.record(
        State::kUnknown, item,
        fmt::format("The group {} may miss up to {}, which it had yet to consume at that time, and "
                    "which were deleted before the backup. An earlier backup may have them.",
                    group, base::counted(deviation.deleted, "offset")));
  if (deviation.undone > 0)
    job_.progress.record(
        State::kMissing, item,
        fmt::format("The group {} had already consumed {} that the restore leaves out or aborts, so "
                    "its results may reflect records that are not there.",
                    group, base::counted(deviation.undone, "offset")));
}

}  // namespace penstock::backup
