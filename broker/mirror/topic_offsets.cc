#include "broker/mirror/topic_offsets.h"

#include <algorithm>
#include <tuple>

#include "broker/peers/offset_queries.h"

namespace penstock::mirror {

namespace {

using OffsetField = std::int64_t PartitionOffsets::*;

aio::Task<> read_source_offsets(SourceClient& client, const SourceCluster& source, MirrorOffsets& offsets,
                                OffsetField field) {
  std::vector<SourceOffsetQuery> queries;
  for (const auto& [name, partitions] : offsets.topics) {
    for (std::size_t i = 0; i < partitions.size(); ++i) {
      if (partitions[i].*field < 0)
        queries.push_back({name, static_cast<std::int32_t>(i), source.topics.at(name).leaders[i]});
    }
  }
  const std::int64_t timestamp = field == &PartitionOffsets::source_start ? replication::kEarliestTimestamp
                                                                          : replication::kLatestTimestamp;
  auto listed = co_await client.list_offsets(queries, timestamp, field == &PartitionOffsets::source_stable);
  if (offsets.source_outcome) offsets.source_outcome = std::move(listed);
  for (const SourceOffsetQuery& query : queries)
    offsets.topics[query.topic][static_cast<std::size_t>(query.partition)].*field = query.offset;
}

void keep_source_starts(const MirrorOffsets& earlier, MirrorOffsets& offsets) {
  const auto has_no_lag = [](const PartitionOffsets& at) {
    return at.is_known() && at.local_end == at.source_end;
  };
  for (auto& [name, partitions] : offsets.topics) {
    const auto found = earlier.topics.find(name);
    if (found == earlier.topics.end() || found->second.size() != partitions.size() ||
        !std::ranges::all_of(found->second, has_no_lag))
      continue;
    for (std::size_t i = 0; i < partitions.size(); ++i)
      partitions[i].source_start = found->second[i].source_start;
  }
}

aio::Task<> read_local_offsets(const MirrorContext& context, const LocalTopics& local, MirrorOffsets& offsets,
                               OffsetField field) {
  const std::int64_t timestamp = field == &PartitionOffsets::local_start ? replication::kEarliestTimestamp
                                                                         : replication::kLatestTimestamp;
  std::vector<peers::OffsetQuery> queries;
  for (auto& [name, partitions] : offsets.topics) {
    const metadata::Topic& topic = *local.at(name).topic;
    for (std::int32_t i = 0; i < std::ssize(partitions); ++i) {
      if (i < topic.partition_count()) {
        queries.push_back({peers::leader_of(topic, i), &topic, i, timestamp});
      } else {
        partitions[static_cast<std::size_t>(i)].*field = 0;
      }
    }
  }
  // A leader that does not respond leaves only its own partitions unknown.
  std::ignore = co_await peers::run_queries(context.broker.links, context.broker.reactor,
                                            peers::group_by_leader(queries),
                                            {.timeout = kLocalTimeout,
                                             .read_time = kLocalTimeout,
                                             .is_read_committed = field == &PartitionOffsets::local_stable});
  for (const peers::OffsetQuery& query : queries) {
    if (query.answer.error == kafka::ErrorCode::kNone)
      offsets.topics[query.topic->name][static_cast<std::size_t>(query.partition)].*field =
          query.answer.offset.value();
  }
}

}  // namespace

aio::Task<MirrorOffsets> read_offsets(const MirrorContext& context, SourceClient& client,
                                      const SourceCluster& source, const LocalTopics& local,
                                      const MirrorOffsets& earlier, bool is_for_cutover) {
  MirrorOffsets offsets;
  for (const auto& [name, topic] : local) {
    const auto theirs = source.topics.find(name);
    if (theirs == source.topics.end() || topic.source_cluster != source.id ||
        !topic.is_copy_of(theirs->second.id))
      continue;
    if (theirs->second.leaders.size() >= topic.topic->partitions.size())
      offsets.topics[name].resize(theirs->second.leaders.size());
  }
  if (!is_for_cutover) keep_source_starts(earlier, offsets);
  co_await read_source_offsets(client, source, offsets, &PartitionOffsets::source_start);
  if (is_for_cutover) co_await read_source_offsets(client, source, offsets, &PartitionOffsets::source_stable);
  co_await read_source_offsets(client, source, offsets, &PartitionOffsets::source_end);
  if (is_for_cutover) co_await read_local_offsets(context, local, offsets, &PartitionOffsets::local_start);
  co_await read_local_offsets(context, local, offsets, &PartitionOffsets::local_end);
  if (!context.spec.groups.is_empty())
    co_await read_local_offsets(context, local, offsets, &PartitionOffsets::local_stable);
  co_return offsets;
}

}  // namespace penstock::mirror
