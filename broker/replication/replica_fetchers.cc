#include "broker/replication/replica_fetchers.h"

#include <algorithm>

namespace penstock::replication {

namespace {

// A follower that never waits, neither for records nor after an error, occupies a core here and on its
// leader. The wait does not delay records: the leader responds as soon as there are any.
constexpr std::int32_t kFetchPauseMinMs = 10;

}  // namespace

ReplicaFetchers::ReplicaFetchers(kafka::NodeId self, const ReplicationConfig& config, PartitionSet& set,
                                 aio::Transport& transport, aio::Gate& gate,
                                 std::function<bool()> has_disk_space, OpenChannel open_channel)
    : self_(self),
      config_(config),
      set_(set),
      transport_(transport),
      gate_(gate),
      has_disk_space_(std::move(has_disk_space)),
      open_channel_(std::move(open_channel)) {}

std::shared_ptr<ReplicaFetcher> ReplicaFetchers::fetcher_of(FetcherId id) {
  std::shared_ptr<ReplicaFetcher>& fetcher = fetchers_[id];
  if (fetcher) return fetcher;
  const FetcherOptions options{
      .self = self_,
      .fetch_class = id.second,
      .partition_bytes_max = config_.replica_fetch_bytes_max(),
      .response_bytes_max = config_.replica_fetch_response_bytes_max(),
      .bytes_min = std::max(config_.replica_fetch_bytes_min(), 1),
      .wait_max_ms = std::max(config_.replica_fetch_wait_max_ms(), kFetchPauseMinMs),
      .backoff_max = base::milliseconds(std::max(config_.replica_fetch_backoff_ms(), kFetchPauseMinMs))};
  fetcher = std::make_shared<ReplicaFetcher>(
      ReplicaFetcher::Parts{.set = set_,
                            .transport = transport_,
                            .gate = gate_,
                            .leader = id.first,
                            .options = options,
                            .answer_wait = base::milliseconds(config_.replica_socket_timeout_ms()),
                            .has_disk_space = has_disk_space_,
                            .on_released = std::bind_front(&ReplicaFetchers::move_to_other_class, this, id)},
      open_channel_(id.first, id.second));
  fetcher->start();
  return fetcher;
}

void ReplicaFetchers::update(const Partition& partition, const std::string& topic) {
  if (is_stopped_) return;
  const bool is_following = partition.role() == Role::kFollower;
  const auto known = fetched_by_.find(partition.key());
  if (known != fetched_by_.end() && (!is_following || known->second.first != partition.leader())) {
    remove(partition.key());
  }
  if (!is_following) return;
  // A fetcher that has the partition releases it between two requests, so the leader sees them in order.
  const FetcherId id =
      fetched_by_
          .try_emplace(partition.key(), partition.leader(), fetch_class_of(partition, /*keeps_up=*/false))
          .first->second;
  fetcher_of(id)->add(partition.key(), topic, partition.leader_epoch());
}

void ReplicaFetchers::remove(const PartitionKey& key) {
  const auto known = fetched_by_.extract(key);
  if (!known) return;
  fetchers_.at(known.mapped())->remove(key);
  stop_if_empty(known.mapped());
}

void ReplicaFetchers::move_to_other_class(FetcherId from, FetcherState::Released partitions) {
  const FetcherId to{from.first, from.second == FetchClass::kBulk ? FetchClass::kInSync : FetchClass::kBulk};
  for (const auto& [key, followed] : partitions) fetched_by_[key] = to;
  fetcher_of(to)->adopt(std::move(partitions));
  stop_if_empty(from);
}

void ReplicaFetchers::stop_if_empty(FetcherId id) {
  if (fetchers_.at(id)->is_empty()) fetchers_.extract(id).mapped()->stop();
}

void ReplicaFetchers::wake() {
  for (const auto& [id, fetcher] : fetchers_) fetcher->wake();
}

std::vector<LeaderContact> ReplicaFetchers::contacts() const {
  std::vector<LeaderContact> contacts;
  contacts.reserve(fetchers_.size());
  for (const auto& [id, fetcher] : fetchers_) {
    const LeaderContact contact = fetcher->contact();
    if (contacts.empty() || contacts.back().leader != contact.leader) contacts.push_back(contact);
    contacts.back().heard_at = std::max(contacts.back().heard_at, contact.heard_at);
    contacts.back().overdue = std::max(contacts.back().overdue, contact.overdue);
  }
  return contacts;
}

void ReplicaFetchers::reconnect_if_overdue(kafka::NodeId leader) {
  for (const auto& [id, fetcher] : fetchers_) {
    if (id.first == leader) fetcher->reconnect_if_overdue();
  }
}

void ReplicaFetchers::stop() {
  is_stopped_ = true;
  for (const auto& [id, fetcher] : fetchers_) fetcher->stop();
  fetchers_.clear();
  fetched_by_.clear();
}

}  // namespace penstock::replication
