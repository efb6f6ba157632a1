#include "broker/replication/unsettled_writes.h"

namespace penstock::replication {

using kafka::ErrorCode;
using kafka::Offset;

namespace {

// ListOffsets returns the high watermark only to a consumer.
constexpr std::int32_t kAsConsumer = -1;

using PartitionName = std::pair<std::string, std::int32_t>;

std::map<PartitionName, Offset> listed_offsets(const kafka::ListOffsetsResponse& response) {
  std::map<PartitionName, Offset> offsets;
  for (const auto& topic : response.topics) {
    for (const auto& row : topic.partitions) {
      if (row.error_code == 0) offsets[{topic.name, row.partition_index}] = Offset(row.offset);
    }
  }
  return offsets;
}

struct NewLeaderLog {
  Offset epoch_end;  // The records of the epoch in question end here.
  Offset log_start;
  Offset high_watermark;
};

// Returns nullopt if the write has to wait longer.
std::optional<ErrorCode> fate_of(const CommitWaiter& write, const NewLeaderLog& leader) {
  if (write.required > leader.epoch_end) return ErrorCode::kNotLeaderOrFollower;
  // For an epoch that is older than its whole log, a leader returns its log start, whatever it once had.
  if (leader.epoch_end <= leader.log_start) return ErrorCode::kRequestTimedOut;
  if (write.needs_commit && write.required > leader.high_watermark) return std::nullopt;
  return ErrorCode::kNone;
}

}  // namespace

void UnsettledWrites::add(const PartitionKey& key, std::string_view topic, CommitWaiter& waiter) {
  Entry& entry = entries_[key];
  entry.topic = topic;
  entry.give_up_at.reset();
  entry.waiters.add(waiter);
}

void UnsettledWrites::set_leader(const PartitionKey& key, kafka::NodeId leader, kafka::LeaderEpoch epoch) {
  const auto found = entries_.find(key);
  // Without a leader, the previous one is asked until the partition is given up.
  if (found == entries_.end() || leader == kafka::kNoNode) return;
  found->second.leader = leader;
  found->second.leader_epoch = epoch;
  ask_(leader);
}

std::optional<UnsettledWrites::Round> UnsettledWrites::begin_round(kafka::NodeId leader, kafka::NodeId self,
                                                                   base::MonoTime now) {
  Round round;
  for (auto next = entries_.begin(); next != entries_.end();) {
    const auto at = next++;
    auto& [key, entry] = *at;
    if (entry.leader != leader) continue;
    if (!entry.give_up_at) entry.give_up_at = now + kSilenceMax;
    if (now >= entry.give_up_at) entry.waiters.answer_all(ErrorCode::kRequestTimedOut);
    if (entry.waiters.is_empty()) {
      entries_.erase(at);
      continue;
    }
    round.questions.try_emplace({entry.topic, key.partition.value()}, key, entry.leader_epoch,
                                entry.waiters.front()->record_epoch);
  }
  if (round.questions.empty()) return std::nullopt;
  round.epoch_ends.replica_id = self.value();
  round.high_watermarks.replica_id = kAsConsumer;
  for (const auto& [name, question] : round.questions) {
    const auto& [topic, index] = name;
    if (round.epoch_ends.topics.empty() || round.epoch_ends.topics.back().topic != topic) {
      round.epoch_ends.topics.emplace_back().topic = topic;
      round.high_watermarks.topics.emplace_back().name = topic;
    }
    round.epoch_ends.topics.back().partitions.push_back(
        {.partition = index,
         .current_leader_epoch = question.leader_epoch.value(),
         .leader_epoch = question.record_epoch.value()});
    round.high_watermarks.topics.back().partitions.push_back(
        {.partition_index = index,
         .current_leader_epoch = question.leader_epoch.value(),
         .timestamp = kLatestTimestamp});
  }
  round.log_starts = round.high_watermarks;
  for (auto& topic : round.log_starts.topics) {
    for (auto& partition : topic.partitions) partition.timestamp = kEarliestTimestamp;
  }
  return round;
}

void UnsettledWrites::end_round(const Round& round, const Responses& responses, base::MonoTime now) {
  const auto log_starts = listed_offsets(responses.log_starts);
  const auto high_watermarks = listed_offsets(responses.high_watermarks);
  for (const auto& topic : responses.epoch_ends.topics) {
    for (const auto& row : topic.partitions) {
      const PartitionName name{topic.topic, row.partition};
      if (row.error_code != 0 || !round.questions.contains(name) || !log_starts.contains(name)) continue;
      const Round::Question& question = round.questions.at(name);
      const auto entry = entries_.find(question.key);
      if (entry == entries_.end() || entry->second.leader_epoch != question.leader_epoch) continue;
      entry->second.give_up_at = now + kSilenceMax;
      // A leader that returns an earlier epoch has no record of this one.
      const bool has_epoch = row.leader_epoch == question.record_epoch.value();
      const NewLeaderLog leader{
          .epoch_end = has_epoch ? Offset(row.end_offset) : kafka::kNoOffset,
          .log_start = log_starts.at(name),
          .high_watermark = high_watermarks.contains(name) ? high_watermarks.at(name) : kafka::kNoOffset};
      entry->second.waiters.for_each([&](CommitWaiter& write) {
        const auto fate = write.record_epoch == question.record_epoch ? fate_of(write, leader) : std::nullopt;
        if (!fate) return;
        write.leave();
        write.on_commit(*fate);
      });
    }
  }
}

void UnsettledWrites::give_up() {
  for (auto& [key, entry] : entries_) entry.waiters.answer_all(ErrorCode::kRequestTimedOut);
  entries_.clear();
}

}  // namespace penstock::replication
