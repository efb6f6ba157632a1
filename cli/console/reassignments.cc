#include "cli/console/reassignments.h"

#include <algorithm>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

namespace penstock::console {

namespace {

constexpr std::size_t kListedCopiesMax = 1000;
constexpr std::size_t kListedTopicsMax = 5;

// Returns an empty string if nothing prevents the copy.
std::string why_copy_is_blocked(const view::Cluster& cluster, const std::string& name,
                                const view::Partition& partition, std::int32_t destination) {
  if (!partition.leader) return fmt::format("Partition {} has no leader to copy from.", name);
  const view::Broker* broker = cluster.broker(destination);
  if (broker != nullptr && !broker->is_fenced) return {};
  return fmt::format("Partition {} is being copied to broker {}, which is down.", name, destination);
}

}  // namespace

view::Json reassignments_json(const view::Cluster& cluster) {
  std::int64_t count = 0;
  std::int64_t bytes = 0;
  std::int64_t remaining_bytes = 0;
  bool has_sizes = true;
  std::string blocked;
  view::Json copies = view::Json::object();
  std::vector<std::string_view> topics;
  for (const view::Topic& topic : cluster.topics) {
    for (const view::Partition& partition : topic.partitions) {
      if (!partition.is_moving()) continue;
      ++count;
      if (topics.empty() || topics.back() != topic.name) topics.push_back(topic.name);
      const std::string name = fmt::format("{}-{}", topic.name, partition.index);
      const std::int64_t size = partition.bytes().value_or(0);
      for (const std::int32_t id : partition.adding) {
        has_sizes = has_sizes && partition.bytes().has_value();
        bytes += size;
        if (std::ranges::count(partition.in_sync, id) > 0) continue;
        if (blocked.empty()) blocked = why_copy_is_blocked(cluster, name, partition, id);
        const auto copied = partition.replica_bytes.find(id);
        const std::int64_t lag =
            std::max<std::int64_t>(size - (copied == partition.replica_bytes.end() ? 0 : copied->second), 0);
        remaining_bytes += lag;
        if (copies.size() < kListedCopiesMax) copies[fmt::format("{}:{}", name, id)] = lag;
      }
    }
  }
  const std::size_t topic_count = topics.size();
  topics.resize(std::min(topic_count, kListedTopicsMax));
  return {{"count", count},
          {"topics", topics},
          {"topicCount", topic_count},
          {"bytes", has_sizes ? view::Json(bytes) : view::Json()},
          {"remainingBytes", has_sizes ? view::Json(remaining_bytes) : view::Json()},
          {"blocked", blocked.empty() ? view::Json() : view::Json(blocked)},
          {"copies", std::move(copies)}};
}

}  // namespace penstock::console
