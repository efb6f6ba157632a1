#include "broker/mirror/source_session.h"

#include <utility>

namespace penstock::mirror {

void SourceSession::shorten(kafka::FetchRequest& request) {
  std::set<replication::PartitionKey> gone = std::exchange(keys_, {});
  for (const auto& topic : std::exchange(request.topics, {})) {
    for (const auto& partition : topic.partitions) {
      const replication::PartitionKey key{topic.topic_id, kafka::PartitionId(partition.partition)};
      session_.set(key, topic.topic, partition);
      keys_.insert(key);
      gone.erase(key);
    }
  }
  for (const replication::PartitionKey& key : gone) session_.erase(key);
  // A source without topic IDs knows a recreated topic by the same name, and would forget both.
  if (!gone.empty()) session_.on_failure();
  is_incremental_ = !session_.is_next_request_full();
  session_.fill(request);
}

SourceSession::Outcome SourceSession::on_response(const kafka::FetchResponse& response) {
  const bool is_accepted = session_.on_response(response);
  if (!is_incremental_) return Outcome::kComplete;
  if (!is_accepted) return Outcome::kLost;
  // A throttled response is empty, whatever has changed.
  return response.throttle_time_ms == 0 && response.session_id != 0 ? Outcome::kChanges : Outcome::kComplete;
}

}  // namespace penstock::mirror
