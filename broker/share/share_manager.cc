#include "broker/share/share_manager.h"

#include <utility>

#include "base/aio/cross_reactor.h"
#include "broker/replication/replica_manager.h"
#include "broker/replication/scatter.h"
#include "broker/share/pending_fetch.h"
#include "broker/share/share_lane.h"

namespace penstock::share {

namespace {

// The acknowledgements of a request that belong to one reactor.
struct LaneAcknowledgements {
  aio::Reactor* reactor = nullptr;
  ShareLane* lane = nullptr;
  std::vector<std::size_t> positions{};
};

// All acknowledgements are applied before the first is awaited, so that their writes run concurrently. The
// references are the caller's, which awaits the task.
aio::Task<bool> acknowledge_on_lane(const LaneAcknowledgements& part, const Consumer& consumer,
                                    const std::vector<PartitionAcknowledgement>& acknowledgements,
                                    std::vector<Status>& results) {
  std::vector<aio::Completion<Status>> pending;
  pending.reserve(part.positions.size());
  for (const std::size_t position : part.positions)
    pending.push_back(part.lane->acknowledge(consumer, acknowledgements[position]));
  for (std::size_t i = 0; i < pending.size(); ++i) results[part.positions[i]] = co_await pending[i].wait();
  co_return true;
}

}  // namespace

ShareManager::ShareManager(replication::ReplicaManager& replicas, coordinator::ShareStateService& states,
                           DeadLetterQueue::Parts dead_letters, std::size_t sessions_max)
    : replicas_(replicas), dead_letters_(std::move(dead_letters)), sessions_(sessions_max) {
  for (std::size_t i = 0; i < replicas.reactor_count(); ++i)
    lanes_.push_back(std::make_unique<ShareLane>(replicas.set(i), states, dead_letters_));
}

ShareManager::~ShareManager() = default;

template <typename Visit>
void ShareManager::post_to_lanes(const Visit& visit) {
  for (const std::unique_ptr<ShareLane>& lane : lanes_)
    lane->reactor().post([target = lane.get(), visit] { visit(*target); });
}

SessionView ShareManager::open_session(aio::Reactor& here, const SessionKey& key,
                                       ShareSessions::Keys partitions, const aio::CancelToken& disconnected) {
  SessionView view = sessions_.open(key, std::move(partitions));
  if (view.replaced) post_to_lanes([session = *view.replaced](ShareLane& lane) { lane.unwatch(session); });
  if (view.error != kafka::ErrorCode::kNone) return view;
  for (const std::unique_ptr<ShareLane>& lane : lanes_) {
    if (&lane->reactor() != &here) continue;
    lane->watch(view.id, disconnected.on_cancel([this, key, id = view.id] { close_session(key, id); }));
  }
  return view;
}

SessionView ShareManager::continue_session(const SessionKey& key, std::int32_t epoch,
                                           const ShareSessions::Change* change) {
  SessionView view = sessions_.advance(key, epoch, change);
  if (view.error != kafka::ErrorCode::kNone || !view.partitions || change == nullptr) return view;
  if (!change->forgotten.empty()) {
    post_to_lanes([key, session = view.id, keys = change->forgotten](ShareLane& lane) {
      lane.forget(key.group_id, {key.member_id, session}, keys);
    });
  }
  return view;
}

void ShareManager::close_session(const SessionKey& key, std::uint64_t session) {
  if (sessions_.close(key, session)) release(key, session);
}

void ShareManager::close_all_sessions() {
  for (const auto& [key, session] : sessions_.list()) close_session(key, session);
}

void ShareManager::release(const SessionKey& key, std::uint64_t session) {
  post_to_lanes([key, session](ShareLane& lane) {
    lane.unwatch(session);
    lane.release(key.group_id, {key.member_id, session});
  });
}

aio::Task<std::vector<FetchResult>> ShareManager::fetch(aio::Reactor& here, const Consumer& consumer,
                                                        FetchPlan plan, aio::CancelToken disconnected) {
  const SessionKey key{consumer.group_id, consumer.member.id};
  plan.budget.is_session_open = [&] { return sessions_.is_open(key, consumer.member.session); };
  PendingFetch pending(replicas_, lanes_, here, consumer, std::move(plan));
  std::vector<FetchResult> results = co_await pending.run(std::move(disconnected));
  // A session that closed during the fetch may have been attached again after its release.
  if (!sessions_.is_open(key, consumer.member.session)) {
    release(key, consumer.member.session);
    for (FetchResult& result : results) result = {.status = std::move(result.status)};
  }
  co_return results;
}

aio::Task<std::vector<Status>> ShareManager::acknowledge(
    aio::Reactor& here, const Consumer& consumer, std::vector<PartitionAcknowledgement> acknowledgements) {
  std::vector<Status> results(acknowledgements.size());
  std::vector<LaneAcknowledgements> parts(lanes_.size());
  for (std::size_t i = 0; i < acknowledgements.size(); ++i) {
    const std::size_t owner = replicas_.owner(acknowledgements[i].key);
    parts[owner].lane = lanes_[owner].get();
    parts[owner].reactor = &lanes_[owner]->reactor();
    parts[owner].positions.push_back(i);
  }
  std::erase_if(parts, [](const LaneAcknowledgements& part) { return part.positions.empty(); });
  const auto run = [&](LaneAcknowledgements& part) {
    return acknowledge_on_lane(part, consumer, acknowledgements, results);
  };
  co_await replication::scatter(here, parts, run);
  co_return results;
}

aio::Task<> ShareManager::stop(aio::Reactor& here) {
  for (const std::unique_ptr<ShareLane>& lane : lanes_)
    co_await aio::call_on(here, lane->reactor(), [&lane] { return lane->stop(); });
}

}  // namespace penstock::share
