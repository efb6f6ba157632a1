#include "tests/sim/age_groups.h"

#include <utility>

#include <fmt/core.h>

#include "base/aio/gate.h"
#include "kafka/messages/find_coordinator_request.h"
#include "kafka/messages/find_coordinator_response.h"
#include "kafka/messages/list_groups_request.h"
#include "kafka/messages/list_groups_response.h"
#include "kafka/messages/offset_commit_request.h"
#include "kafka/messages/offset_commit_response.h"

namespace penstock::sim {

namespace {
constexpr int kGroupsBrokers = 3;
constexpr int kCommitsPerDay = 30;
// One after the other, so that a broker that kept each commit would be seen to grow.
constexpr int kBusyCommits = 12;
}  // namespace

void AgeGroups::start() {
  client_.reactor().post([this] { aio::start_detached(run(this)); });
}

aio::Task<> AgeGroups::run(AgeGroups* self) {
  Client& client = self->client_;
  while (client.topic_id().is_zero()) {
    co_await client.pause(base::milliseconds(100));
    co_await client.refresh(self->topic_);
  }
  co_await self->commit("busy");  // Makes the topic of offsets.
  while (true) {
    constexpr std::uint64_t kGuestOneIn = 3;
    if (self->must_rest_) {
      self->is_resting_ = true;
    } else if (client.random().below(kGuestOneIn) == 0) {
      co_await self->commit(fmt::format("guest-{}", ++self->count_));
    } else {
      for (int i = 0; i < kBusyCommits; ++i) co_await self->commit("busy");
    }
    co_await client.pause(2 * self->plan_.day() / kCommitsPerDay);
  }
}

aio::Task<> AgeGroups::commit(std::string group) {
  while (true) {
    const std::int64_t asked_ms = client_.reactor().wall_ms();
    kafka::OffsetCommitRequest request;
    request.group_id = group;
    auto& topic = request.topics.emplace_back();
    topic.topic_id = client_.topic_id();
    topic.partitions.push_back({.partition_index = 0, .committed_offset = ++count_});
    const auto answer = co_await client_.call(coordinator_, std::move(request));
    if (answer && answer->topics.size() == 1 && answer->topics[0].partitions.size() == 1 &&
        answer->topics[0].partitions[0].error_code == 0) {
      commits_[group] = {.asked_ms = asked_ms, .answered_ms = client_.reactor().wall_ms()};
      co_return;
    }
    kafka::FindCoordinatorRequest find;
    find.coordinator_keys = {group};
    const auto found = co_await client_.call(client_.any_broker(), std::move(find));
    if (found && found->coordinators.size() == 1 && found->coordinators[0].error_code == 0)
      coordinator_ = found->coordinators[0].node_id;
    co_await client_.pause(base::milliseconds(50));
  }
}

void AgeGroups::list() {
  listed_.reset();
  client_.reactor().post([this] { aio::start_detached(run_list(this)); });
}

aio::Task<> AgeGroups::run_list(AgeGroups* self) {
  std::set<std::string> all;
  for (int broker = 1; broker <= kGroupsBrokers;) {
    const auto answer = co_await self->client_.call(broker, kafka::ListGroupsRequest{});
    if (answer && answer->error_code == 0) {
      for (const auto& group : answer->groups) all.insert(group.group_id);
      ++broker;
    } else {
      co_await self->client_.pause(base::milliseconds(50));
    }
  }
  self->listed_ = std::move(all);
}

}  // namespace penstock::sim
