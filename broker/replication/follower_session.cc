#include "broker/replication/follower_session.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "kafka/error_codes.h"

namespace penstock::replication {

using kafka::ErrorCode;
using kafka::FetchRequest;

namespace {

// Visits every element of a map or a set, beginning after `last`.
void for_each_after(const auto& sorted, const std::optional<PartitionKey>& last, const auto& visit) {
  const auto first = last ? sorted.upper_bound(*last) : sorted.begin();
  std::for_each(first, sorted.end(), visit);
  std::for_each(sorted.begin(), first, visit);
}

}  // namespace

void FollowerSession::add(FetchRequest& request, const PartitionKey& key, const Wanted& wanted) {
  if (request.topics.empty() || request.topics.back().topic_id != key.topic_id) {
    FetchRequest::FetchTopic& topic = request.topics.emplace_back();
    topic.topic = wanted.topic;
    topic.topic_id = key.topic_id;
  }
  request.topics.back().partitions.push_back(wanted.partition);
}

void FollowerSession::forget(FetchRequest& request, const PartitionKey& key, const std::string& name) {
  auto& topics = request.forgotten_topics_data;
  if (topics.empty() || topics.back().topic_id != key.topic_id) {
    FetchRequest::ForgottenTopic& topic = topics.emplace_back();
    topic.topic = name;
    topic.topic_id = key.topic_id;
  }
  topics.back().partitions.push_back(key.partition.value());
}

void FollowerSession::set(const PartitionKey& key, const std::string& topic,
                          const FetchRequest::FetchPartition& partition) {
  const auto [known, is_new] = known_.try_emplace(key);
  if (!is_new && known->second.partition == partition) return;
  known->second.topic = topic;
  known->second.partition = partition;
  changed_.insert(key);
  erased_.erase(key);
}

void FollowerSession::erase(const PartitionKey& key) {
  auto known = known_.extract(key);
  if (known.empty()) return;
  changed_.erase(key);
  erased_.emplace(key, std::move(known.mapped().topic));
}

void FollowerSession::fill(FetchRequest& request) {
  request.session_id = id_;
  request.session_epoch = epoch_;
  if (is_next_request_full()) {
    for_each_after(known_, served_, [&](const auto& known) { add(request, known.first, known.second); });
    // Only a fetch in a session can be interrupted without sending all partitions again.
    if (!is_session_denied_) request.max_wait_ms = 1;
  } else {
    for_each_after(changed_, served_, [&](const PartitionKey& key) { add(request, key, known_.at(key)); });
    for (const auto& [key, topic] : erased_) forget(request, key, topic);
  }
  changed_.clear();
  erased_.clear();
}

const FollowerSession::Wanted* FollowerSession::find(const PartitionKey& key) const {
  const auto known = known_.find(key);
  return known == known_.end() ? nullptr : &known->second;
}

bool FollowerSession::on_response(const kafka::FetchResponse& response) {
  const auto error = static_cast<ErrorCode>(response.error_code);
  if (error != ErrorCode::kNone) {
    // What the leader does not know it need not close.
    if (error == ErrorCode::kFetchSessionIdNotFound) id_ = 0;
    epoch_ = 0;
    return false;
  }
  // Without an id the leader keeps no session: it is asked for one again, with everything.
  const bool is_new = response.session_id != id_ || epoch_ == 0;
  id_ = response.session_id;
  is_session_denied_ = id_ == 0;
  if (id_ == 0) {
    epoch_ = 0;
  } else {
    epoch_ = is_new || epoch_ == std::numeric_limits<std::int32_t>::max() ? 1 : epoch_ + 1;
  }
  return true;
}

void FollowerSession::on_failure() { epoch_ = 0; }

}  // namespace penstock::replication
