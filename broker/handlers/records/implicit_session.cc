#include "broker/handlers/records/implicit_session.h"

#include <algorithm>

namespace penstock::handlers {

using kafka::FetchRequest;
using kafka::FetchResponse;

ImplicitSession::~ImplicitSession() {
  clear();
  shrink_to(0);
}

void ImplicitSession::clear() {
  entries_.clear();
  rows_.clear();
  free_spare_memory();
  if (!idle_) return;
  aio::Reactor& home = idle_->changes().home();
  home.post([idle = std::exchange(idle_, nullptr)] { idle->close(); });
}

void ImplicitSession::free_spare_memory() {
  entries_.rehash(0);
  rows_.shrink_to_fit();
  targets_ = std::vector<Entry*>();
}

bool ImplicitSession::reserve(std::size_t partitions) {
  if (partitions <= reserved_) return true;
  if (!slots_->resize(reserved_, partitions)) {
    slots_->resize(partitions, reserved_);
    return false;
  }
  reserved_ = partitions;
  return true;
}

void ImplicitSession::shrink_to(std::size_t partitions) {
  slots_->resize(std::exchange(reserved_, partitions), partitions);
}

std::size_t ImplicitSession::recent_slots(base::MonoTime now) {
  if (now < period_end_) return reserved_;
  period_end_ = now + kShrinkPeriod;
  return std::min(reserved_, std::exchange(period_rows_max_, 0));
}

std::optional<FetchContext> ImplicitSession::begin(const FetchRequest& request, bool has_topic_ids,
                                                   const metadata::MetadataImage& image,
                                                   FetchConditions conditions, aio::Reactor& here) {
  FetchContext context{.has_topic_ids = has_topic_ids};
  for (const FetchRequest::FetchTopic& topic : request.topics)
    context.partition_count += topic.partitions.size();
  const std::size_t recent = recent_slots(here.now());
  if (!reserve(context.partition_count)) {
    clear();
    shrink_to(0);
    return std::nullopt;
  }
  // The watches report to one reactor, but a connection or its fetches can move.
  if (conditions != conditions_ || (idle_ && &idle_->changes().home() != &here)) {
    conditions_ = std::move(conditions);
    clear();
  }
  const bool is_matched = match(request, has_topic_ids, image);
  // Unknown or repeated partitions must not keep the slots that other connections need.
  shrink_to(std::max(recent, rows_.size()));
  period_rows_max_ = std::max(period_rows_max_, rows_.size());
  evict();
  if (!is_matched) return std::nullopt;
  wake();
  targets_.clear();
  for (Entry* entry : rows_) {
    if (!entry->is_idle) add_target(request, *entry, context);
  }
  if (targets_.size() < rows_.size()) context.idle = idle_;
  return context;
}

bool ImplicitSession::match(const FetchRequest& request, bool has_topic_ids,
                            const metadata::MetadataImage& image) {
  ++round_;
  rows_.clear();
  for (std::size_t i = 0; i < request.topics.size(); ++i) {
    const FetchRequest::FetchTopic& topic = request.topics[i];
    base::Uuid id = topic.topic_id;
    if (!has_topic_ids) {
      const auto known = image.topic(topic.topic);
      if (known == nullptr) return false;
      id = known->id;
    }
    for (const FetchRequest::FetchPartition& partition : topic.partitions) {
      const replication::PartitionKey key{id, kafka::PartitionId(partition.partition)};
      auto found = entries_.find(key);
      if (found == entries_.end()) {
        // A client must not choose the keys of a hash table freely.
        if (partition.partition < 0 || image.partition(id, key.partition) == nullptr) return false;
        found = entries_.emplace(key, Entry{}).first;
      }
      Entry& entry = found->second;
      if (std::exchange(entry.round, round_) == round_) return false;
      if (entry.requested != partition) {
        entry.requested = partition;
        entry.is_idle = false;
      }
      entry.topic_index = i;
      entry.target_index.reset();
      rows_.push_back(&entry);
    }
  }
  return true;
}

// Consumers leave partitions out for a moment, so their entries stay while they fit.
void ImplicitSession::evict() {
  if (entries_.size() <= reserved_) return;
  std::erase_if(entries_, [this](const auto& entry) {
    if (entry.second.round == round_) return false;
    if (idle_) idle_->forget(entry.first);
    return true;
  });
  free_spare_memory();
}

std::vector<ImplicitSession::Entry*> ImplicitSession::wake() {
  std::vector<Entry*> woken;
  if (!idle_) return woken;
  for (const replication::PartitionKey& key : idle_->changes().take()) {
    const auto found = entries_.find(key);
    if (found != entries_.end() && std::exchange(found->second.is_idle, false))
      woken.push_back(&found->second);
  }
  return woken;
}

void ImplicitSession::add_target(const FetchRequest& request, Entry& entry, FetchContext& context) {
  const FetchRequest::FetchTopic& topic = request.topics[entry.topic_index];
  entry.target_index = targets_.size();
  targets_.push_back(&entry);
  context.targets.push_back({.topic = topic.topic, .topic_id = topic.topic_id, .partition = entry.requested});
}

void ImplicitSession::add_woken(const FetchRequest& request, FetchContext& context) {
  for (Entry* entry : wake()) {
    if (entry->round == round_) add_target(request, *entry, context);
  }
}

void ImplicitSession::set_idle(const IdleTargets& idle,
                               const std::vector<FetchResponse::PartitionData>& results,
                               replication::ReplicaManager& replicas, aio::Reactor& here) {
  if (idle.positions.empty()) return;
  // Reports of earlier watches must not wake these targets again. A new watch checks its partition itself.
  wake();
  for (const std::size_t i : idle.positions) {
    Entry& entry = *targets_[i];
    entry.is_idle = true;
    entry.last_stable_offset = results[i].last_stable_offset;
    entry.log_start_offset = results[i].log_start_offset;
  }
  if (!idle_) idle_ = std::make_shared<replication::IdlePartitions>(replicas, here);
  idle_->watch(idle.partitions);
}

void ImplicitSession::collect(const FetchRequest& request, std::vector<FetchResponse::PartitionData> results,
                              FetchResponse& response) const {
  response.responses.reserve(request.topics.size());
  auto next = rows_.begin();
  for (const FetchRequest::FetchTopic& topic : request.topics) {
    if (topic.partitions.empty()) continue;
    auto& rows = rows_of_topic(response, topic.topic, topic.topic_id);
    rows.reserve(topic.partitions.size());
    for (const FetchRequest::FetchPartition& partition : topic.partitions) {
      const Entry& entry = **next++;
      if (entry.target_index) {
        rows.push_back(std::move(results[*entry.target_index]));
        continue;
      }
      FetchResponse::PartitionData& row = rows.emplace_back();
      row.partition_index = partition.partition;
      row.high_watermark = partition.fetch_offset;
      row.last_stable_offset = entry.last_stable_offset;
      row.log_start_offset = entry.log_start_offset;
      if (conditions_.isolation != replication::Isolation::kReadCommitted) row.aborted_transactions.reset();
      row.records.emplace();
    }
  }
}

}  // namespace penstock::handlers
