#include "broker/server/publish/internal_topics.h"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "base/aio/backoff.h"
#include "base/aio/sleep.h"
#include "base/log.h"
#include "broker/controller/replica_placer.h"
#include "kafka/error_codes.h"

namespace penstock::server {

namespace {

constexpr base::Logger internal_topics_log("internal-topics");
constexpr base::Duration kTopicsLookEvery = base::seconds(1);
constexpr base::Duration kCreatePauseMax =
    base::seconds(16);                  // Doubled up to it while the controller refuses.
constexpr std::int32_t kAskMs = 2'000;  // A broker that stops waits for the answer.

std::vector<kafka::NodeId> active_brokers(const metadata::MetadataImage& image) {
  std::vector<kafka::NodeId> active;
  for (const auto& [id, broker] : image.brokers()) {
    if (broker->is_active()) active.push_back(id);
  }
  return active;
}

// Whether somebody has taken replicas away since: this only adds some. A broker is drained like that, by
// hand, before it is stopped for good.
bool has_lost_replicas(const metadata::Topic& before, const metadata::Topic& now) {
  const std::size_t count = std::min(before.partitions.size(), now.partitions.size());
  for (std::size_t i = 0; i < count; ++i) {
    const auto& was = before.partitions[i];
    const auto& is = now.partitions[i];
    if (was == nullptr || is == nullptr || was == is) continue;
    const auto is_gone = [&](std::int32_t id) {
      return std::ranges::find(is->replicas, id) == is->replicas.end();
    };
    if (std::ranges::any_of(was->replicas, is_gone)) return true;
  }
  return false;
}

// The brokers that may take replicas, with what they have of the topic.
class Hosts {
 public:
  Hosts(const metadata::MetadataImage& image, const metadata::Topic& topic) : image_(image) {
    for (const auto& [id, broker] : image.brokers()) {
      if (broker->is_active() && metadata::has_usable_directory(*broker)) load_[id.value()] = 0;
    }
    for (const auto& partition : topic.partitions) {
      if (partition == nullptr) continue;
      for (const std::int32_t id : partition->replicas) count(id);
    }
  }

  // The best broker for one more replica; nullopt: each has one.
  std::optional<std::int32_t> take(const std::vector<std::int32_t>& replicas) {
    std::optional<std::int32_t> best;
    std::pair<std::ptrdiff_t, std::size_t> best_cost;
    for (const auto& [id, load] : load_) {
      if (std::ranges::find(replicas, id) != replicas.end()) continue;
      const auto in_rack = std::ranges::count(replicas, rack_of(id), [this](auto at) { return rack_of(at); });
      const std::pair cost(in_rack, load);
      if (!best || cost < best_cost) std::tie(best, best_cost) = std::pair(id, cost);
    }
    if (best) count(*best);
    return best;
  }

 private:
  void count(std::int32_t id) {
    if (const auto found = load_.find(id); found != load_.end()) ++found->second;
  }
  std::string rack_of(std::int32_t id) const {
    const auto* broker = image_.broker(kafka::NodeId(id));
    return broker == nullptr ? std::string() : broker->rack.value_or("");
  }

  const metadata::MetadataImage& image_;
  std::map<std::int32_t, std::size_t> load_;
};

}  // namespace

void InternalTopics::start() {
  if (parts_.calm < base::Duration::zero()) return;
  aio::spawn(gate_, "internal topics", run());
}

aio::Task<> InternalTopics::stop() {
  stopping_.cancel();
  co_await gate_.close();
}

kafka::AlterPartitionReassignmentsRequest InternalTopics::missing(const metadata::MetadataImage& image,
                                                                  kafka::NodeId self, std::string_view name,
                                                                  std::size_t replicas) {
  kafka::AlterPartitionReassignmentsRequest request;
  const auto topic = image.topic(name);
  if (topic == nullptr) return request;
  const auto is_led = [&](const auto& partition) {
    return partition != nullptr && partition->leader == self.value();
  };
  auto moves = static_cast<std::size_t>(std::ranges::count_if(topic->partitions, [&](const auto& partition) {
    return is_led(partition) && partition->is_being_reassigned();
  }));
  Hosts hosts(image, *topic);
  decltype(request.topics.front().partitions) partitions;
  for (std::int32_t index = 0; index < topic->partition_count() && moves < kMovesMax; ++index) {
    const auto& partition = topic->partitions[static_cast<std::size_t>(index)];
    if (!is_led(partition) || partition->is_being_reassigned()) continue;
    std::vector<std::int32_t> wanted = partition->replicas;
    while (wanted.size() < replicas) {
      const auto added = hosts.take(wanted);
      if (!added) break;
      wanted.push_back(*added);
    }
    if (wanted.size() == partition->replicas.size()) continue;
    partitions.push_back({.partition_index = index, .replicas = std::move(wanted)});
    ++moves;
  }
  if (!partitions.empty()) {
    request.topics.push_back({.name = topic->name, .partitions = std::move(partitions)});
  }
  return request;
}

aio::Task<> InternalTopics::run() {
  struct Watched {
    std::string_view name;
    std::size_t replicas;
    base::MonoTime stable_since;
    std::shared_ptr<const metadata::Topic> topic{};
  };
  std::vector<Watched> watched_topics;
  for (const coordinator::InternalTopicKind& kind : coordinator::kInternalTopics)
    watched_topics.push_back(
        {kind.name, static_cast<std::size_t>(kind.layout(parts_.topics).replicas), parts_.reactor.now()});
  watched_topics.push_back({kafka::kMirrorStateTopic, kafka::kMirrorStateReplicas, parts_.reactor.now()});
  std::vector<kafka::NodeId> brokers;
  std::int64_t failures = 0;
  while (!stopping_.is_cancelled()) {
    bool is_taken = true;
    for (Watched& watched : watched_topics) {
      const metadata::ImagePtr image = parts_.images.current();
      const base::MonoTime now = parts_.reactor.now();
      if (auto active = active_brokers(*image); active != brokers) {
        brokers = std::move(active);
        for (Watched& each : watched_topics) each.stable_since = now;
      }
      if (auto topic = image->topic(watched.name); topic != watched.topic) {
        if (topic && watched.topic && has_lost_replicas(*watched.topic, *topic)) watched.stable_since = now;
        watched.topic = std::move(topic);
      }
      if (now - watched.stable_since < parts_.calm || stopping_.is_cancelled()) continue;
      auto request = missing(*image, parts_.self, watched.name, watched.replicas);
      if (!request.topics.empty() && !co_await ask(watched.name, std::move(request))) is_taken = false;
    }
    failures = is_taken ? 0 : failures + 1;
    const base::Duration pause = aio::Backoff(kTopicsLookEvery, kCreatePauseMax).after(failures);
    (void)co_await aio::sleep_for(parts_.reactor, pause, stopping_.token());
  }
}

aio::Task<bool> InternalTopics::ask(std::string_view name,
                                    kafka::AlterPartitionReassignmentsRequest request) {
  const std::size_t count = request.topics.front().partitions.size();
  request.timeout_ms = kAskMs;
  const auto response = co_await parts_.controller.ask(parts_.reactor, std::move(request));
  auto refusal = static_cast<kafka::ErrorCode>(response.error_code);
  for (const auto& topic : response.responses) {
    for (const auto& partition : topic.partitions) {
      if (partition.error_code != 0) refusal = static_cast<kafka::ErrorCode>(partition.error_code);
    }
  }
  const bool is_taken = refusal == kafka::ErrorCode::kNone;
  if (is_taken) {
    internal_topics_log.info(
        "Adding replicas to {} partitions of {} to reach the configured replication factor", count, name);
  } else if (refusal != told_[name]) {
    internal_topics_log.info("Failed to add replicas to {}; will retry: {}", name,
                             kafka::error_name(refusal));
  }
  told_[name] = refusal;
  co_return is_taken;
}

}  // namespace penstock::server
