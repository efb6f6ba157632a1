#include "broker/backup/mirrored_topics.h"

#include <map>

#include "base/aio/sleep.h"
#include "broker/backup/cut_reader.h"
#include "broker/replication/types.h"
#include "kafka/restore_configs.h"

namespace penstock::backup {

namespace {

aio::Task<base::Result<mirror::MirrorStates>> read_last_states(ClusterClient& cluster) {
  const metadata::ImagePtr image = cluster.image();
  const TopicPartition partition{image->topic(kafka::kMirrorStateTopic), 0};
  if (!partition.topic) co_return mirror::MirrorStates();
  CO_TRY_ASSIGN(const auto ends,
                co_await cluster.list_offsets(image, {partition}, replication::kLatestTimestamp));
  if (ends.front() == 0) co_return mirror::MirrorStates();
  const CutPartition last{partition, find_leader(*image, partition)->epoch, ends.front() - 1, ends.front()};
  CutReader reader(cluster, last, false);
  CO_TRY_ASSIGN(const CutReader::Fetched fetched, co_await reader.next());
  if (fetched.batches.empty()) co_return incomplete_response();
  co_return co_await aio::run_blocking(
      cluster.reactor(), [&] { return mirror::decode_states(fetched.batches.front().bytes()); });
}

}  // namespace

aio::Task<mirror::MirrorStates> read_mirror_states(ClusterClient& cluster) {
  co_return (co_await read_last_states(cluster)).value_or(mirror::MirrorStates());
}

std::vector<MirroredTopic> mirrored_topics_of(const Cut& cut, const mirror::MirrorStates& states) {
  std::map<std::string, std::vector<std::int64_t>> ends;
  for (const CutPartition& partition : cut.data)
    ends[partition.partition.topic->name].push_back(partition.end_offset);
  std::vector<MirroredTopic> topics;
  for (const auto& [name, offsets] : ends) {
    const std::string owner = topic_config(*cut.image, name, kafka::kReadOnlyConfig);
    if (!kafka::is_mirror_owner(owner)) continue;
    MirroredTopic& topic = topics.emplace_back(name);
    const auto mirror = states.mirrors.find(std::string(kafka::mirror_of_owner(owner)));
    // The age of a stopped topic must not take the other topics back in time.
    if (mirror == states.mirrors.end() || !mirror->second.topics.contains(name) ||
        !topic_config(*cut.image, name, kafka::kMirrorStoppedConfig).empty())
      continue;
    const mirror::TopicState& state = mirror->second.topics.at(name);
    topic.complete_ms = state.synced_ms;
    topic.is_at_source_end = state.source_ends == offsets;
  }
  return topics;
}

}  // namespace penstock::backup
