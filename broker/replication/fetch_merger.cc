#include "broker/replication/fetch_merger.h"

#include <algorithm>

namespace penstock::replication {

namespace {

constexpr std::int32_t kMemberSessionId = 1;
// A pause of unknown length, such as a flush, limits a request's wait to this fraction of its length so far.
constexpr int kPauseWaitDivisor = 4;

}  // namespace

void FetchMerger::Member::enter(State next, base::MonoTime now, base::MonoTime until) {
  state = next;
  since = now;
  due = until;
  is_included = false;
}

void FetchMerger::leave_session(const Member& member) {
  if (member.state == State::kPaused) return;
  for (const auto& [key, wanted] : member.partitions) session_.erase(key);
}

void FetchMerger::submit(MemberId id, const kafka::FetchRequest& request, base::MonoTime now) {
  Member& member = members_[id];
  if (request.session_epoch == 0) {
    leave_session(member);
    member.partitions.clear();
  } else if (member.state == State::kPaused) {
    for (const auto& [key, wanted] : member.partitions) session_.set(key, wanted.topic, wanted.partition);
  }
  for (const auto& topic : request.topics) {
    for (const auto& partition : topic.partitions) {
      const PartitionKey key{topic.topic_id, kafka::PartitionId(partition.partition)};
      member.partitions[key] = {topic.topic, partition};
      session_.set(key, topic.topic, partition);
    }
  }
  for (const auto& topic : request.forgotten_topics_data) {
    for (const std::int32_t partition : topic.partitions) {
      const PartitionKey key{topic.topic_id, kafka::PartitionId(partition)};
      if (member.partitions.erase(key) > 0) session_.erase(key);
    }
  }
  member.enter(State::kPending, now, now + base::milliseconds(request.max_wait_ms));
  terms_.replica_state = request.replica_state;
  terms_.min_bytes = request.min_bytes;
  member.bytes_max = request.max_bytes;
}

void FetchMerger::end_wait(MemberId id, base::MonoTime now) {
  const auto found = members_.find(id);
  if (found != members_.end() && found->second.state == State::kPending) found->second.due = now;
}

void FetchMerger::pause(MemberId id, base::MonoTime due, base::MonoTime now) {
  const auto found = members_.find(id);
  if (found == members_.end()) return;
  leave_session(found->second);
  found->second.enter(State::kPaused, now, due);
}

void FetchMerger::remove(MemberId id) {
  if (const auto member = members_.extract(id)) leave_session(member.mapped());
}

base::MonoTime FetchMerger::due() const {
  bool has_pending = false;
  base::MonoTime due = base::MonoTime::min();
  for (const auto& [id, member] : members_) {
    has_pending |= member.state == State::kPending;
    if (member.state == State::kExpected) due = std::max(due, member.due);
  }
  return has_pending ? due : base::MonoTime::max();
}

// Kafka cannot end a waiting fetch early, so one that leaves a member out must return in time.
kafka::FetchRequest FetchMerger::make_request(base::MonoTime now) {
  base::Duration wait = base::Duration::max();
  std::int32_t bytes_max = 0;
  for (auto& [id, member] : members_) {
    if (member.state == State::kExpected) pause(id, base::MonoTime::max(), now);
    member.is_included = member.state == State::kPending;
    if (member.is_included) bytes_max = std::max(bytes_max, member.bytes_max);
    const bool has_end = member.is_included || (member.due != base::MonoTime::max() && member.due > now);
    wait = std::min(wait, has_end ? member.due - now : (now - member.since) / kPauseWaitDivisor);
  }
  kafka::FetchRequest request = terms_;
  request.max_bytes = bytes_max;
  request.max_wait_ms =
      std::max(static_cast<std::int32_t>(std::chrono::ceil<base::milliseconds>(wait).count()), 1);
  session_.fill(request);
  return request;
}

std::map<FetchMerger::MemberId, kafka::FetchResponse> FetchMerger::on_response(kafka::FetchResponse response,
                                                                               base::MonoTime now) {
  const bool is_ok = session_.on_response(response);
  std::map<MemberId, kafka::FetchResponse> responses;
  for (auto& topic : response.responses) {
    for (auto& row : topic.partitions) {
      const PartitionKey key{topic.topic_id, kafka::PartitionId(row.partition_index)};
      const auto owner = std::ranges::find_if(members_, [&key](const auto& entry) {
        return entry.second.is_included && entry.second.partitions.contains(key);
      });
      if (owner == members_.end()) {
        // The leader reports a new high watermark only once in a session.
        session_.on_failure();
        continue;
      }
      if (row.records && row.records->size() > 0) session_.note_served(key);
      auto& topics = responses[owner->first].responses;
      if (topics.empty() || topics.back().topic_id != topic.topic_id)
        topics.emplace_back().topic_id = topic.topic_id;
      topics.back().partitions.push_back(std::move(row));
    }
  }
  for (auto& [id, member] : members_) {
    if (!std::exchange(member.is_included, false)) continue;
    // Responding after half of the wait brings idle members into the same rounds.
    if (is_ok && !responses.contains(id) && now - member.since < member.due - now) continue;
    responses[id].error_code = response.error_code;
    responses[id].session_id = kMemberSessionId;
    member.enter(State::kExpected, now, now + kResubmitWaitMax);
  }
  return responses;
}

std::vector<FetchMerger::MemberId> FetchMerger::on_failure(base::MonoTime now) {
  session_.on_failure();
  std::vector<MemberId> failed;
  for (auto& [id, member] : members_) {
    // A member that joined later fails too, because its offsets may be outdated after a timeout.
    if (member.state != State::kPending) continue;
    member.enter(State::kExpected, now, now + kResubmitWaitMax);
    failed.push_back(id);
  }
  return failed;
}

void FetchMerger::on_interrupted() {
  session_.on_failure();
  for (auto& [id, member] : members_) member.is_included = false;
}

}  // namespace penstock::replication
