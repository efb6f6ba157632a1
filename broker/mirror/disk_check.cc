#include "broker/mirror/disk_check.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/quantity_words.h"
#include "base/saturating.h"
#include "broker/peers/disk_space.h"
#include "kafka/client/messages.h"

namespace penstock::mirror {

aio::Task<std::optional<std::int64_t>> DiskCheck::read_needed_bytes(
    const SourceCluster& source, const std::map<std::string, std::int64_t>& replicas) const {
  std::map<kafka::NodeId, std::vector<view::TopicPartition>> by_leader;
  for (const auto& [name, count] : replicas) {
    for (std::int32_t index = 0; const SourceLeader& leader : source.topics.at(name).leaders)
      by_leader[leader.broker].push_back({name, index++});
  }
  std::int64_t bytes = 0;
  for (const auto& [broker, led] : by_leader) {
    const auto response = co_await source_.call(broker, view::log_dirs_request(led));
    const auto dirs = response ? view::to_log_dirs(*response) : base::fail(response.error());
    // A user without Describe on the cluster gets no results.
    if (!dirs || dirs->empty()) co_return std::nullopt;
    for (const view::LogDir& dir : *dirs) {
      for (const view::ReplicaSize& one : dir.replicas) {
        if (const auto count = replicas.find(one.where.topic); count != replicas.end() && !one.is_future)
          bytes = base::saturating_add(bytes, base::saturating_mul(one.bytes, count->second));
      }
    }
  }
  co_return bytes;
}

aio::Task<> DiskCheck::measure(const SourceCluster& source,
                               const std::map<std::string, std::int64_t>& replicas) {
  std::optional<std::int64_t> needed = co_await read_needed_bytes(source, replicas);
  std::vector<TopicPtr> started;
  for (const auto& [name, count] : replicas) {
    if (TopicPtr topic = context_.cluster.image()->topic(name)) started.push_back(std::move(topic));
  }
  const auto space = co_await peers::read_total_disk_space(context_.cluster, std::move(started));
  if (needed && space) needed = std::max<std::int64_t>(*needed - space->used_bytes, 0);
  has_first_copies_ = !replicas.empty();
  needed_bytes_ = needed;
  free_bytes_ = space ? std::optional(space->free_bytes) : std::nullopt;
}

void DiskCheck::account_for(Findings& findings) const {
  using account::State;
  if (!free_bytes_)
    return findings.add(State::kOmitted, "DiskSpace", "The brokers do not report their free space.");
  const std::string free = base::bytes_text(*free_bytes_);
  if (!has_first_copies_)
    return findings.add(State::kIncluded, "DiskSpace", fmt::format("The brokers have {} free.", free));
  if (!needed_bytes_)
    return findings.add(
        State::kOmitted, "DiskSpace",
        fmt::format("The brokers have {} free. The source does not report its size, which needs the "
                    "permission Describe on its cluster.",
                    free));
  findings.add(
      *needed_bytes_ > *free_bytes_ ? State::kMissing : State::kIncluded, "DiskSpace",
      fmt::format("All replicas need another {}, without tiered topics, and the brokers have {} free.",
                  base::bytes_text(*needed_bytes_), free));
}

aio::Task<std::optional<Problem>> DiskCheck::find_full_broker() const {
  const metadata::ImagePtr image = context_.cluster.image();
  for (const auto& [id, broker] : image->brokers()) {
    const auto space = co_await peers::read_disk_space(context_.cluster, id);
    if (!space || space->free_bytes > 0) continue;
    co_return Problem{
        "InsufficientDiskSpace",
        fmt::format("The disk of broker {} is nearly full, so its replicas get no more records. Expand "
                    "its volume, lower the retention in the source, or exclude and delete a topic",
                    id)};
  }
  co_return std::nullopt;
}

}  // namespace penstock::mirror
