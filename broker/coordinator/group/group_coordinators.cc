#include "broker/coordinator/group/group_coordinators.h"

#include <deque>
#include <utility>

#include "base/aio/sleep.h"
#include "base/metrics.h"
#include "broker/coordinator/group/group_admin.h"
#include "broker/coordinator/runtime/internal_topics.h"

namespace penstock::coordinator {

namespace {

base::Histogram load_time("penstock_group_load_seconds",
                          "Time taken to load a __consumer_offsets partition.");
base::Gauge standby_lag(
    "penstock_group_standby_lag_records",
    "Number of __consumer_offsets records that standby coordinators have not replayed yet.");
base::Gauge standby_entries(
    "penstock_group_standby_entries",
    "Number of groups and committed offsets that standby coordinators hold in memory.");

constexpr std::int64_t kOffsetsPerTurn = 2'000;

// A look through the offsets of one shard.
struct Look {
  OffsetStore::Place place;
  std::int64_t steps = 0;
  std::int64_t unseen = 0;
};

std::vector<TopicOffsets> look_on(const ShardHost& host, Look& look, std::int64_t steps_max) {
  const auto* shard = static_cast<const GroupShard*>(host.active_shard());
  if (shard == nullptr) {
    look = {.steps = look.steps};
    return {};
  }
  std::int64_t left = steps_max;
  std::vector<TopicOffsets> found = shard->offsets().committed(look.place, left);
  look.steps += steps_max - left;
  look.unseen = std::max<std::int64_t>(static_cast<std::int64_t>(shard->offsets().size()) - look.steps, 1);
  for (TopicOffsets& offsets : found)
    if (const Group* group = shard->groups().find(offsets.group_id)) offsets.members = group->member_count();
  return found;
}

}  // namespace

GroupCoordinators::GroupCoordinators(const GroupEnvironment& environment, base::Random& random)
    : Runtime(kind_, random,
              [this, environment](RecordWriter& writer) {
                return std::make_unique<GroupShard>(environment, writer, member_bytes_);
              }),
      kind_{.topic = kOffsetsTopic,
            .entries = "groups",
            .load_buffer_bytes = static_cast<std::size_t>(environment.config.offsets_load_buffer_size()),
            .load_time = &load_time,
            .standby_lag = &standby_lag,
            .standby_entries = &standby_entries},
      member_bytes_max_(environment.member_bytes_max) {}

void GroupCoordinators::limit_member_bytes(std::int64_t bytes_max) {
  const std::int64_t withheld = std::max<std::int64_t>(member_bytes_max_ - bytes_max, 0);
  member_bytes_ += withheld - std::exchange(withheld_bytes_, withheld);
}

aio::Task<kafka::OffsetFetchResponse> GroupCoordinators::offset_fetch(aio::Reactor& here, Caller caller,
                                                                      kafka::OffsetFetchRequest request) {
  return ask_each(here, std::move(caller), std::move(request), &kafka::OffsetFetchRequest::groups,
                  &kafka::OffsetFetchResponse::groups);
}

aio::Task<kafka::DescribeGroupsResponse> GroupCoordinators::describe_groups(
    aio::Reactor& here, Caller caller, kafka::DescribeGroupsRequest request) {
  return ask_each(here, std::move(caller), std::move(request), &kafka::DescribeGroupsRequest::groups,
                  &kafka::DescribeGroupsResponse::groups);
}

aio::Task<kafka::DeleteGroupsResponse> GroupCoordinators::delete_groups(aio::Reactor& here, Caller caller,
                                                                        kafka::DeleteGroupsRequest request) {
  return ask_each(here, std::move(caller), std::move(request), &kafka::DeleteGroupsRequest::groups_names,
                  &kafka::DeleteGroupsResponse::results);
}

aio::Task<kafka::ListGroupsResponse> GroupCoordinators::list_groups(aio::Reactor& here, Caller caller,
                                                                    kafka::ListGroupsRequest request) {
  if (!trim_filters(request)) co_return kafka::ListGroupsResponse{};
  co_return co_await ask_all(here, std::move(caller), std::move(request), &kafka::ListGroupsResponse::groups);
}

aio::Task<GroupCoordinators::Committed> GroupCoordinators::committed(aio::Reactor& here,
                                                                     std::int64_t offsets_max) {
  Committed found;
  std::deque<std::pair<std::shared_ptr<ShardHost>, Look>> open;
  for (std::shared_ptr<ShardHost>& host : all()) open.emplace_back(std::move(host), Look{});
  // By turns, so that what one shard has too much hides nothing of another. Each gets its first.
  for (; !open.empty(); open.pop_front()) {
    auto& [host, look] = open.front();
    const std::int64_t before = look.steps;
    if (offsets_max <= 0 && before > 0) {
      found.left_out += look.unseen;
      continue;
    }
    const auto next = [&entry = open.front()] {
      return look_on(*entry.first, entry.second, kOffsetsPerTurn);
    };
    found.pieces.push_back(co_await aio::run_on(here, host->reactor(), next));
    offsets_max -= look.steps - before;
    if (look.place != OffsetStore::Place{}) open.push_back(std::move(open.front()));
  }
  co_return found;
}

aio::Task<> GroupCoordinators::on_topics_deleted(aio::Reactor& here, std::vector<DeletedTopic> topics) {
  return tell_all(here, [topics = std::move(topics)](GroupShard& shard, Now now) {
    shard.on_topics_deleted(topics, now);
  });
}

}  // namespace penstock::coordinator
