#include "broker/remote/backup/cluster_client.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/aio/sleep.h"
#include "kafka/backup/concurrently.h"
#include "kafka/error_codes.h"

namespace penstock::backup {

namespace {

constexpr base::Duration kClusterRetryFor = base::seconds(60);
constexpr base::Duration kClusterRetryPauseMax = base::seconds(1);
constexpr base::Duration kImagePause = base::milliseconds(1);
constexpr std::int8_t kSetConfig = 0;
constexpr std::int8_t kDeleteConfig = 1;

// These are the offsets that one leader is asked for.
struct OffsetQuery {
  kafka::NodeId leader;
  kafka::ListOffsetsRequest request{};
  std::map<std::pair<std::string, std::int32_t>, std::size_t> places{};
};

aio::Task<base::Result<>> run_offset_query(ClusterClient& cluster, OffsetQuery& query,
                                           std::vector<std::int64_t>& offsets, base::Duration timeout) {
  query.request.replica_id = -1;
  query.request.timeout_ms = kBrokerTimeoutMs;
  CO_TRY_ASSIGN(const auto response, co_await cluster.call(query.leader, std::move(query.request), timeout));
  for (const auto& topic : response.topics) {
    for (const auto& row : topic.partitions) {
      if (const auto checked = check_response(row.error_code); !checked) {
        co_return base::fail(
            checked.error().context(fmt::format("partition {}-{}", topic.name, row.partition_index)));
      }
      const auto place = query.places.extract({topic.name, row.partition_index});
      if (!place || row.offset < 0) co_return incomplete_response();
      offsets[place.mapped()] = row.offset;
    }
  }
  if (!query.places.empty()) co_return incomplete_response();
  co_return base::Result<>{};
}

}  // namespace

std::string TopicPartition::name() const { return fmt::format("{}-{}", topic->name, index); }

std::vector<TopicPartition> partitions_of(const std::vector<TopicPtr>& topics) {
  std::vector<TopicPartition> partitions;
  for (const TopicPtr& topic : topics) {
    for (std::int32_t index = 0; topic && index < topic->partition_count(); ++index)
      partitions.push_back({topic, index});
  }
  return partitions;
}

base::Result<Leader> find_leader(const metadata::MetadataImage& image, const TopicPartition& partition) {
  const metadata::Partition* found =
      image.partition(partition.topic->id, kafka::PartitionId(partition.index));
  if (found == nullptr || found->leader == metadata::kNoLeader)
    return base::fail(base::Errc::kUnavailable, fmt::format("partition {} has no leader", partition.name()));
  return Leader{kafka::NodeId(found->leader), found->leader_epoch};
}

base::Result<> check_response(std::int16_t error_code, const std::optional<std::string>& message) {
  const auto error = static_cast<kafka::ErrorCode>(error_code);
  if (error == kafka::ErrorCode::kNone) return {};
  std::string text(kafka::error_name(error));
  if (message && !message->empty()) text += ": " + *message;
  return base::fail(kafka::is_retriable(error) ? base::Errc::kUnavailable : base::Errc::kInvalidArgument,
                    std::move(text));
}

std::unexpected<base::Error> incomplete_response() {
  return base::fail(base::Errc::kUnavailable, "a broker's response is incomplete");
}

aio::Task<base::Result<>> ClusterClient::pause(base::Duration time) const {
  return aio::sleep_for(parts_.reactor, time, parts_.cancel);
}

aio::Task<base::Result<>> ClusterClient::retry(std::string what, Attempt attempt) const {
  const base::MonoTime deadline = parts_.reactor.now() + kClusterRetryFor;
  for (base::Duration wait = base::milliseconds(10);; wait = std::min(2 * wait, kClusterRetryPauseMax)) {
    const base::Result<> done = co_await attempt();
    if (done) co_return done;
    const base::Errc code = done.error().code();
    if ((code != base::Errc::kUnavailable && code != base::Errc::kTimedOut) ||
        parts_.reactor.now() >= deadline)
      co_return base::fail(done.error().context(what));
    CO_TRY(co_await pause(wait));
  }
}

aio::Task<base::Result<>> ClusterClient::wait_for_image(
    std::string what, std::function<bool(const metadata::MetadataImage&)> is_shown) const {
  const base::MonoTime deadline = parts_.reactor.now() + base::milliseconds(kBrokerTimeoutMs);
  while (!is_shown(*image())) {
    if (parts_.reactor.now() >= deadline)
      co_return base::fail(base::Errc::kTimedOut, "this broker's metadata does not show " + what);
    CO_TRY(co_await pause(kImagePause));
  }
  co_return base::Result<>{};
}

aio::Task<base::Result<>> ClusterClient::alter_configs(metadata::Resource resource, ConfigChanges changes) {
  kafka::IncrementalAlterConfigsRequest request;
  auto& altered = request.resources.emplace_back();
  altered.resource_type = static_cast<std::int8_t>(resource.type);
  altered.resource_name = resource.name;
  for (const auto& [name, value] : changes)
    altered.configs.push_back(
        {.name = name, .config_operation = value ? kSetConfig : kDeleteConfig, .value = value});
  const std::string what =
      resource.name.empty() ? "the default broker configs" : "the configs of " + resource.name;
  co_return co_await retry("cannot alter " + what, [&]() -> aio::Task<base::Result<>> {
    CO_TRY_ASSIGN(const auto response, co_await call(parts_.self, request));
    if (response.responses.empty()) co_return incomplete_response();
    co_return check_response(response.responses.front().error_code, response.responses.front().error_message);
  });
}

aio::Task<base::Result<>> ClusterClient::set_cluster_configs(ConfigChanges changes) {
  CO_TRY(co_await alter_configs({metadata::ResourceType::kBroker, ""}, changes));
  co_return co_await wait_for_image(changes.begin()->first, [&](const metadata::MetadataImage& image) {
    return std::ranges::all_of(changes, [&](const auto& change) {
      return cluster_config(image, change.first) == change.second.value_or("");
    });
  });
}

aio::Task<base::Result<std::vector<std::int64_t>>> ClusterClient::list_offsets(
    metadata::ImagePtr image, const std::vector<TopicPartition>& partitions, std::int64_t timestamp,
    base::Duration timeout) {
  std::vector<OffsetQuery> queries;
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    const auto& [topic, index] = partitions[i];
    CO_TRY_ASSIGN(const Leader leader, find_leader(*image, partitions[i]));
    const auto found = std::ranges::find(queries, leader.broker, &OffsetQuery::leader);
    OffsetQuery& query = found != queries.end() ? *found : queries.emplace_back(leader.broker);
    auto& topics = query.request.topics;
    if (topics.empty() || topics.back().name != topic->name) topics.emplace_back().name = topic->name;
    topics.back().partitions.push_back(
        {.partition_index = index, .current_leader_epoch = leader.epoch, .timestamp = timestamp});
    query.places[{topic->name, index}] = i;
  }
  std::vector<std::int64_t> offsets(partitions.size());
  CO_TRY(co_await run_concurrently(queries.size(), queries.size(), [&](std::size_t i) {
    return run_offset_query(*this, queries[i], offsets, timeout);
  }));
  co_return offsets;
}

aio::Task<base::Result<std::int64_t>> ClusterClient::list_offset(TopicPartition partition,
                                                                 std::int64_t timestamp) {
  const std::vector<TopicPartition> one = {std::move(partition)};
  std::vector<std::int64_t> offsets;
  CO_TRY(co_await retry("cannot list offsets", [&]() -> aio::Task<base::Result<>> {
    CO_TRY_ASSIGN(offsets,
                  co_await list_offsets(image(), one, timestamp, base::milliseconds(kBrokerTimeoutMs)));
    co_return base::Result<>{};
  }));
  co_return offsets.front();
}

}  // namespace penstock::backup
