#include "broker/server/transactions/transaction_markers.h"

#include <algorithm>
#include <string>
#include <utility>

#include <fmt/format.h>  // Ids in log lines.

#include "base/aio/backoff.h"
#include "base/aio/concurrently.h"
#include "base/aio/sleep.h"
#include "base/log.h"
#include "broker/coordinator/runtime/internal_topics.h"
#include "broker/peers/leaders.h"

namespace penstock::server {

using coordinator::MarkerOrder;
using kafka::ErrorCode;

namespace {

constexpr base::Logger transactions_log("transactions");

// After a round that some partition had no leader for, or could not write in.
constexpr base::Duration kPauseMin = base::milliseconds(5);
constexpr base::Duration kMarkerPauseMax = base::seconds(1);
// An order that takes longer is told of once.
constexpr base::Duration kSlow = base::seconds(30);

kafka::WriteTxnMarkersRequest::WritableTxnMarker marker_of(const MarkerOrder& order,
                                                           const coordinator::TopicPartitions& partitions) {
  kafka::WriteTxnMarkersRequest::WritableTxnMarker marker;
  marker.producer_id = order.producer_id.value();
  marker.producer_epoch = order.producer_epoch.value();
  marker.transaction_result = order.is_commit;
  marker.coordinator_epoch = order.coordinator_epoch.value();
  marker.transaction_version = static_cast<std::int8_t>(order.transaction_version);
  marker.commit_time_ms = order.commit_time_ms;
  for (const auto& [topic, indexes] : partitions)
    marker.topics.push_back({.name = topic, .partition_indexes = {indexes.begin(), indexes.end()}});
  return marker;
}

std::size_t count(const coordinator::TopicPartitions& partitions) {
  std::size_t count = 0;
  for (const auto& [topic, indexes] : partitions) count += indexes.size();
  return count;
}

// Whoever has written with a newer epoch found the transaction at its end.
bool is_done(ErrorCode error) {
  return error == ErrorCode::kNone || error == ErrorCode::kInvalidProducerEpoch;
}

}  // namespace

TransactionMarkers::TransactionMarkers(Parts parts)
    : parts_(std::move(parts)),
      queue_(parts_.reactors, Outcome{}, std::bind_front(&TransactionMarkers::write_to, this)) {
  for (aio::Reactor* reactor : parts_.reactors) lanes_.emplace_back(*reactor);
}

void TransactionMarkers::send(MarkerOrder order) {
  Lane& lane = lanes_[static_cast<std::size_t>(order.producer_id.value()) % lanes_.size()];
  lane.reactor.post([this, &lane, order = std::move(order)]() mutable {
    if (!lane.stopping.is_cancelled())
      aio::spawn(lane.gate, "end a transaction", carry_out(lane, std::move(order)));
  });
}

aio::Task<> TransactionMarkers::begin_stop(aio::Reactor& here) {
  for (Lane& lane : lanes_) {
    co_await aio::run_on(here, lane.reactor, [&lane] {
      lane.stopping.cancel();
      return true;
    });
  }
}

aio::Task<> TransactionMarkers::stop(aio::Reactor& here) {
  co_await begin_stop(here);
  for (Lane& lane : lanes_) co_await aio::call_on(here, lane.reactor, [&lane] { return lane.gate.close(); });
  co_await queue_.stop(here);
}

bool TransactionMarkers::is_ours(const MarkerOrder& order) const {
  const auto leader = peers::find_coordinator(*parts_.images.current(), coordinator::kTransactionsTopic,
                                              order.transactional_id);
  return leader && leader->broker == parts_.self && leader->epoch == order.coordinator_epoch.value();
}

aio::Task<> TransactionMarkers::carry_out(Lane& lane, MarkerOrder order) {
  const base::MonoTime begun = lane.reactor.now();
  bool is_told = false;
  for (aio::Backoff backoff(kPauseMin, kMarkerPauseMax); !order.partitions.empty();) {
    if (!co_await write_some(lane, order) || lane.stopping.is_cancelled()) co_return;
    if (order.partitions.empty()) break;
    if (!is_ours(order)) co_return;
    if (!is_told && lane.reactor.now() - begun >= kSlow) {
      is_told = true;
      transactions_log.warn(
          "Transaction markers for transactional ID {} are still not written to {} partitions, including "
          "{}-{}; retrying. Check that these partitions have a leader and enough in-sync replicas.",
          order.transactional_id, count(order.partitions), order.partitions.begin()->first,
          *order.partitions.begin()->second.begin());
    }
    if (!co_await aio::sleep_for(lane.reactor, backoff.next(), lane.stopping.token())) co_return;
  }
  co_await tell_coordinator(lane, order);
}

aio::Task<> TransactionMarkers::tell_coordinator(Lane& lane, const MarkerOrder& order) {
  for (aio::Backoff backoff(kPauseMin, kMarkerPauseMax); is_ours(order);) {
    const auto answer = co_await parts_.report(lane.reactor, {.transactional_id = order.transactional_id,
                                                              .producer_id = order.producer_id,
                                                              .producer_epoch = order.producer_epoch,
                                                              .coordinator_epoch = order.coordinator_epoch});
    if (!kafka::is_retriable(answer.error)) co_return;
    if (!co_await aio::sleep_for(lane.reactor, backoff.next(), lane.stopping.token())) co_return;
  }
}

aio::Task<bool> TransactionMarkers::write_some(Lane& lane, MarkerOrder& order) {
  if (lane.stopping.is_cancelled()) co_return false;
  const metadata::ImagePtr image = parts_.images.current();
  std::map<kafka::NodeId, Partitions> by_leader;
  for (auto& [name, indexes] : order.partitions) {
    const auto topic = image->topic(name);
    std::erase_if(indexes, [&](std::int32_t index) {
      // It was there when it was added to the transaction, so it was deleted, or made again with fewer.
      const metadata::Partition* partition =
          topic == nullptr ? nullptr : topic->partition(kafka::PartitionId(index));
      if (partition == nullptr) return true;
      if (partition->leader != metadata::kNoLeader)
        by_leader[kafka::NodeId(partition->leader)][name].insert(index);
      return false;
    });
  }
  std::erase_if(order.partitions, [](const auto& item) { return item.second.empty(); });
  const std::vector<std::pair<kafka::NodeId, Partitions>> asked(by_leader.begin(), by_leader.end());
  std::vector<Outcome> outcomes(asked.size());
  co_await aio::run_concurrently(lane.reactor, asked.size(), asked.size(), [&](std::size_t i) -> aio::Task<> {
    outcomes[i] = co_await queue_.ask(lane.reactor, asked[i].first, marker_of(order, asked[i].second));
  });
  bool is_fenced = false;
  for (const Outcome& outcome : outcomes) {
    is_fenced |= outcome.is_fenced;
    for (const auto& [topic, indexes] : outcome.done) {
      const auto left = order.partitions.find(topic);
      if (left == order.partitions.end()) continue;
      for (const std::int32_t index : indexes) left->second.erase(index);
      if (left->second.empty()) order.partitions.erase(left);
    }
  }
  co_return !is_fenced;
}

auto TransactionMarkers::write_to(aio::Reactor& here, kafka::NodeId node, std::vector<Marker> markers)
    -> aio::Task<peers::NodeQueue<Marker, Outcome>::Answers> {
  std::vector<Outcome> outcomes(markers.size());
  std::multimap<std::int64_t, std::size_t> places;  // By producer: the answer may have them in another order.
  for (std::size_t i = 0; i < markers.size(); ++i) places.emplace(markers[i].producer_id, i);
  kafka::WriteTxnMarkersRequest request;
  request.markers = std::move(markers);
  const auto response = co_await parts_.write(here, node, std::move(request));
  if (!response) {
    transactions_log.debug("Failed to send transaction markers to broker {}; retrying: {}", node,
                           response.error().what());
    co_return std::nullopt;
  }
  for (const auto& marker : response->markers) {
    const auto place = places.find(marker.producer_id);
    if (place == places.end()) continue;
    Outcome& outcome = outcomes[place->second];
    places.erase(place);
    for (const auto& topic : marker.topics) {
      for (const auto& partition : topic.partitions) {
        const auto error = static_cast<ErrorCode>(partition.error_code);
        if (is_done(error)) outcome.done[topic.name].insert(partition.partition_index);
        outcome.is_fenced |= error == ErrorCode::kTransactionCoordinatorFenced;
      }
    }
  }
  co_return outcomes;
}

}  // namespace penstock::server
