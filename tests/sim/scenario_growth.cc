// A cluster that begins with one broker, to which a group has committed, and grows to three:
// __consumer_offsets gets the replicas that it lacks, whatever goes wrong meanwhile.
#include <algorithm>

#include "broker/coordinator/runtime/internal_topics.h"
#include "kafka/messages/find_coordinator_request.h"
#include "kafka/messages/find_coordinator_response.h"
#include "kafka/messages/offset_commit_request.h"
#include "kafka/messages/offset_commit_response.h"
#include "tests/sim/faults.h"
#include "tests/sim/scenario_parts.h"

namespace penstock::sim {

namespace {

constexpr int kFaults = 2;
constexpr std::size_t kGrownReplicas = 3;
constexpr const char* kGroup = "readers";
constexpr const char* kRead = "read";

ClusterOptions growth_options_of(std::uint64_t seed) {
  ClusterOptions options{.nodes = 3,
                         .voters = 1,
                         .replicas = static_cast<int>(kGrownReplicas),
                         .is_flushed = true,
                         .properties = {{"penstock.internal.topics.grow.after.ms", "5000"},
                                        {"offsets.topic.num.partitions", "12"}}};
  if (seed % 3 == 0) options.properties["replica.lag.time.max.ms"] = "3000";
  return options;
}

class Growth {
 public:
  explicit Growth(std::uint64_t seed)
      : cluster_(*new Cluster(seed, speed_of(seed), growth_options_of(seed))),
        client_(cluster_.network, "client", 1) {
    choose_network(cluster_);
  }

  Outcome run() {
    cluster_.start_host(1);
    client_.reactor().post([this] { aio::start_detached(commit(this)); });
    expect([this] { return has_committed_; }, "no group has committed a minute after the start");
    // One after the other, in either order.
    const int next = 2 + static_cast<int>(cluster_.random().below(2));
    for (const int id : {next, 5 - next}) {
      cluster_.run_for(cluster_.some_time(base::seconds(8)));
      cluster_.start_host(id);
    }
    cluster_.start_clients();
    int faults = 0;
    for (; faults < kFaults && !cluster_.has_failed(); ++faults) {
      cluster_.run_for(cluster_.some_time(base::seconds(6)));
      disturb(cluster_);
    }
    cluster_.network.set_reset_one_in(0);
    expect([this] { return is_grown(); }, "__consumer_offsets lacks replicas a minute after the last fault");
    if (!cluster_.has_failed()) cluster_.finish();
    if (!cluster_.has_failed()) expect_equal();
    return outcome_of(cluster_, faults);
  }

 private:
  void expect(const std::function<bool()>& condition, const char* otherwise) {
    if (!cluster_.run_until(condition, std::chrono::minutes(1)) && !cluster_.has_failed())
      cluster_.history.violation(otherwise);
  }

  static aio::Task<> commit(Growth* self) {
    Client& client = self->client_;
    co_await client.create_topic(kRead, 1, 1, {});
    while (!self->has_committed_) {
      co_await client.pause(base::milliseconds(100));
      co_await client.refresh(kRead);
      kafka::FindCoordinatorRequest find;
      find.coordinator_keys = {kGroup};
      (void)co_await client.call(1, std::move(find));  // Makes the topic.
      kafka::OffsetCommitRequest request;
      request.group_id = kGroup;
      auto& topic = request.topics.emplace_back();
      topic.topic_id = client.topic_id();
      topic.partitions.push_back({.partition_index = 0, .committed_offset = 7});
      const auto answer = co_await client.call(1, std::move(request));
      self->has_committed_ = answer && answer->topics.size() == 1 &&
                             answer->topics[0].partitions.size() == 1 &&
                             answer->topics[0].partitions[0].error_code == 0;
    }
  }

  std::shared_ptr<const metadata::Topic> offsets() {
    const auto image = cluster_.host(1).run()->parts().metadata->images().current();
    return image->topic(coordinator::kOffsetsTopic);
  }
  bool is_grown() {
    if (!cluster_.is_whole()) return false;
    return std::ranges::all_of(offsets()->partitions, [](const auto& partition) {
      return partition->isr.size() == kGrownReplicas && !partition->is_being_reassigned();
    });
  }
  void expect_equal() {
    const auto topic = offsets();
    for (std::int32_t i = 0; i < topic->partition_count(); ++i)
      cluster_.partition_checks.expect_equal({topic->id, kafka::PartitionId(i)}, kGrownReplicas);
  }

  Cluster& cluster_;
  Client client_;
  bool has_committed_ = false;
};

}  // namespace

// Never freed, as what it has posted.
Outcome run_growth(std::uint64_t seed) { return (new Growth(seed))->run(); }

}  // namespace penstock::sim
