// The calls of FakeTopicAdmin that only the rebalancing engine makes.
#include "tests/unit/operator/world/fake_topic_admin.h"

namespace penstock::reconcile {

aio::Task<base::Result<>> FakeTopicAdmin::cancel_moves(PartitionLists partitions) {
  CO_TRY(begin_change());
  for (const auto& [topic, indexes] : partitions) {
    for (const std::int32_t index : indexes) {
      PartitionState& one = topics.at(topic).layout.at(static_cast<std::size_t>(index));
      one.replicas = without(one.replicas, one.adding);
      one.isr = without(one.isr, one.adding);
      one.adding.clear();
      one.removing.clear();
    }
  }
  co_return end_change();
}

aio::Task<base::Result<>> FakeTopicAdmin::elect_preferred_leaders(PartitionLists partitions) {
  CO_TRY(begin_change());
  for (const auto& [topic, indexes] : partitions) {
    for (const std::int32_t index : indexes) {
      PartitionState& one = topics.at(topic).layout.at(static_cast<std::size_t>(index));
      if (std::ranges::count(one.isr, one.replicas.front()) > 0) one.leader = one.replicas.front();
    }
  }
  co_return end_change();
}

aio::Task<base::Result<LogDirs>> FakeTopicAdmin::describe_log_dirs(std::int32_t broker,
                                                                   std::optional<PartitionLists> partitions) {
  CO_TRY(check_answers());
  if (denies_log_dirs) co_return base::fail(base::Errc::kPermissionDenied, "CLUSTER_AUTHORIZATION_FAILED");
  LogDirs dirs;
  std::int64_t used_bytes = 0;
  for (const auto& [topic, state] : topics) {
    for (std::int32_t index = 0; const PartitionState& one : state.layout) {
      if (std::ranges::count(one.replicas, broker) > 0) {
        const bool is_new = std::ranges::count(one.adding, broker) > 0;
        const std::int64_t bytes = is_new ? copied_bytes : partition_bytes[topic];
        used_bytes += bytes;
        if (!partitions || std::ranges::count((*partitions)[topic], index) > 0)
          dirs.replicas[topic].emplace_back(index, bytes);
      }
      ++index;
    }
  }
  dirs.total_bytes = capacity_bytes[broker];
  dirs.usable_bytes = std::max<std::int64_t>(dirs.total_bytes - used_bytes, 0);
  if (usable_bytes_max.contains(broker))
    dirs.usable_bytes = std::min(dirs.usable_bytes, usable_bytes_max[broker]);
  co_return dirs;
}

}  // namespace penstock::reconcile
