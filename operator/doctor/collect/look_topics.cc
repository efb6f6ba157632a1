// Partitions: who has them, where they end, what they take, and where they are moved to.
#include <algorithm>

#include "base/config_text.h"
#include "kafka/client/messages.h"
#include "kafka/config_error.h"
#include "kafka/error_codes.h"
#include "kafka/messages/list_partition_reassignments_request.h"
#include "kafka/messages/list_partition_reassignments_response.h"
#include "kafka/own_topic_configs.h"
#include "operator/doctor/collect/look.h"

namespace penstock::examination {
namespace {

using diagnosis::DiskFacts;
using diagnosis::PartitionFacts;

constexpr std::size_t kTopicsAtOnce = 1000;

struct OffsetQuestion {
  std::int64_t timestamp;
  bool is_committed;
  std::int64_t PartitionFacts::* answer;
};
// In this order none is past the next.
constexpr OffsetQuestion kOffsetQuestions[] = {{-2, false, &PartitionFacts::start},
                                               {-1, true, &PartitionFacts::stable},
                                               {-1, false, &PartitionFacts::end}};

}  // namespace

PartitionFacts* Look::partition(const std::string& topic, std::int32_t index) {
  return const_cast<PartitionFacts*>(facts_.partition({topic, index}));
}

aio::Task<> Look::list_topics() {
  const auto skip_topics = [this] {
    facts_.has_too_many_topics = true;
    for (const char* what : {diagnosis::kTopicsCheck, "the traffic of clients and brokers"})
      miss(what, fmt::format("the cluster has more than the limit of {} topics", options_.topics_max));
  };
  for (const auto& [id, broker] : facts_.brokers) {
    if (broker.gauges && std::cmp_greater(broker.gauges->topics, options_.topics_max))
      co_return skip_topics();
  }
  auto metadata = co_await ask(guide_, view::metadata_request({}), diagnosis::kTopicsCheck);
  if (!metadata) co_return;
  if (metadata->topics.size() > options_.topics_max) co_return skip_topics();
  facts_.has_topics = true;
  view::Cluster cluster = view::to_cluster(std::move(*metadata));
  for (const view::Broker& broker : cluster.brokers) {
    if (broker.replicas > 0) facts_.brokers.try_emplace(broker.id, diagnosis::BrokerFacts{.is_fenced = true});
  }
  for (view::Topic& listed : std::exchange(cluster.topics, {})) {
    diagnosis::TopicFacts& topic = facts_.topics[listed.name];
    topic.is_internal = listed.is_internal;
    for (view::Partition& one : listed.partitions)
      topic.partitions.push_back({one.leader.value_or(-1), std::move(one.replicas), std::move(one.in_sync)});
  }
  co_await read_topic_configs();
  if (facts_.quorum.state == diagnosis::QuorumFacts::kLed) {
    co_await list_moves();
  } else {
    // If DescribeQuorum was denied or failed, the controller may be healthy.
    const auto quorum = std::ranges::find(facts_.unseen, diagnosis::kQuorumCheck, &diagnosis::Unseen::what);
    miss("reassignments",
         quorum != facts_.unseen.end() ? quorum->why : "listing them requires a reachable active controller");
  }
  if (facts_.lacks_rights)
    miss("topics and groups that this user is not authorized to describe",
         "brokers omit them from responses");
}

aio::Task<> Look::read_topic_configs() {
  const std::string what = "min.insync.replicas of topics";
  constexpr const char* kLeaderThrottle = "leader.replication.throttled.replicas";
  constexpr const char* kFollowerThrottle = "follower.replication.throttled.replicas";
  for (auto next = facts_.topics.begin(); next != facts_.topics.end();) {
    view::ConfigQuery query{.keys = {"min.insync.replicas", "segment.bytes", kafka::kTopicConfigError,
                                     kafka::kForceAcksAllConfig, kLeaderThrottle, kFollowerThrottle}};
    for (; next != facts_.topics.end() && query.names.size() < kTopicsAtOnce; ++next)
      query.names.push_back(next->first);
    auto answer = co_await ask(guide_, view::configs_request(query), what);
    if (!answer) co_return;
    for (const view::Configs& configs : view::to_configs(query, std::move(*answer))) {
      if (is_refused(what, kafka::to_wire(configs.code))) continue;
      diagnosis::TopicFacts& topic = facts_.topics[configs.name];
      topic.min_isr = static_cast<std::int32_t>(configs.number("min.insync.replicas").value_or(-1));
      topic.segment_bytes = configs.number("segment.bytes").value_or(-1);
      topic.config_error = configs.text(kafka::kTopicConfigError);
      topic.is_acks_all_forced = configs.text(kafka::kForceAcksAllConfig) == "true";
      topic.leader_throttled_replicas = base::split_config_list(configs.text(kLeaderThrottle));
      topic.follower_throttled_replicas = base::split_config_list(configs.text(kFollowerThrottle));
    }
  }
}

aio::Task<> Look::list_moves() {
  const auto answer = co_await ask(guide_, kafka::ListPartitionReassignmentsRequest{}, "reassignments");
  if (!answer) co_return;
  for (const auto& topic : answer->topics) {
    for (const auto& one : topic.partitions)
      if (PartitionFacts* moved = partition(topic.name, one.partition_index))
        moved->adding = one.adding_replicas;
  }
}

aio::Task<> Look::read_disks(std::int32_t id) {
  // If the topics could not be listed, this asks only about the disks.
  const auto wanted = facts_.has_topics ? std::nullopt : std::optional(std::vector<view::TopicPartition>());
  kafka::DescribeLogDirsRequest request = view::log_dirs_request(wanted);
  // The traffic report has a row for each topic, so the limit on topics applies to it too.
  request.include_traffic = request.include_traffic_history = facts_.has_topics;
  auto answer = co_await ask(nodes_[id].link, std::move(request), "disk space");
  if (!answer) co_return;
  take_traffic(id, std::move(answer->traffic));
  for (const view::LogDir& dir : view::to_log_dirs(*answer).value_or(std::vector<view::LogDir>())) {
    DiskFacts disk{.path = dir.path,
                   .total_bytes = dir.total_bytes.value_or(-1),
                   .free_bytes = dir.usable_bytes.value_or(-1),
                   .log_bytes = dir.bytes};
    if (dir.error != kafka::ErrorCode::kNone) disk.error = kafka::error_name(dir.error);
    std::map<std::string_view, std::pair<std::int64_t, std::int64_t>> sums_and_largest;
    for (const auto& [where, bytes, lag, is_future] : dir.replicas) {
      PartitionFacts* known = partition(where.topic, where.partition);
      if (!facts_.topics.contains(where.topic)) facts_.unlisted_topics.insert(where.topic);
      if (known == nullptr) continue;
      if (std::ranges::count(known->isr, id) > 0) known->bytes = std::max(known->bytes, bytes);
      if (!known->adding.empty()) nodes_[id].moving_bytes[{where.topic, where.partition}] = bytes;
      if (facts_.topics[where.topic].is_internal) continue;
      auto& [sum, largest] = sums_and_largest[where.topic];
      sum = std::min(sum + bytes, dir.bytes);
      largest = std::max(largest, bytes);
      if (sum <= disk.largest_topic_bytes) continue;
      disk.largest_topic = where.topic;
      disk.largest_topic_bytes = sum;
      disk.largest_partition_bytes = largest;
    }
    facts_.brokers[id].disks.push_back(std::move(disk));
  }
}

void Look::sum_inflows() {
  for (const auto& [leader, node] : nodes_) {
    for (const auto& [name, bytes] : node.moving_bytes) {
      const PartitionFacts& moved = *facts_.partition(name);
      if (moved.leader != leader) continue;
      for (const std::int32_t id : moved.adding) {
        const auto to = nodes_.find(id);
        if (std::ranges::count(moved.isr, id) > 0 || to == nodes_.end() || facts_.brokers[id].disks.empty())
          continue;
        const auto copied = to->second.moving_bytes.find(name);
        facts_.inflows[id].wanted_bytes += bytes;
        facts_.inflows[id].copied_bytes += copied == to->second.moving_bytes.end() ? 0 : copied->second;
      }
    }
  }
}

aio::Task<> Look::read_offsets(std::int32_t id) {
  std::vector<view::TopicPartition> led;
  for (const auto& [name, topic] : facts_.topics) {
    for (std::int32_t i = 0; i < std::ssize(topic.partitions); ++i)
      if (topic.partitions[i].leader == id) led.push_back({name, i});
  }
  if (led.empty()) co_return;
  const std::string what = "the offsets and consumer lag of some partitions";
  for (const OffsetQuestion& question : kOffsetQuestions) {
    const auto answer = co_await ask(
        nodes_[id].link, view::offsets_request(led, question.timestamp, question.is_committed), what);
    if (!answer) co_return;
    for (const auto& [where, offset] : view::to_offsets(led, *answer)) {
      if (!offset) is_refused(what, kafka::to_wire(offset.error()));
      if (offset && *offset >= 0) partition(where.topic, where.partition)->*question.answer = *offset;
    }
  }
}

}  // namespace penstock::examination
