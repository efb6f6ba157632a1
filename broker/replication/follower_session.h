// The reader's side of an incremental fetch session (KIP-227): what the leader remembers of our partitions,
// so that a request names only those that have changed.
//
// Threads: a value of one reactor.
// Source:  Kafka's FetchSessionHandler, FetchMetadata.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/replication/types.h"
#include "kafka/messages/fetch_request.h"
#include "kafka/messages/fetch_response.h"

namespace penstock::replication {

class FollowerSession {
 public:
  struct Wanted {
    std::string topic;
    kafka::FetchRequest::FetchPartition partition;
    friend bool operator==(const Wanted&, const Wanted&) = default;
  };
  using Partitions = std::map<PartitionKey, Wanted>;

  // These two change what the next request fetches. REQUIRES: no request is under way.
  void set(const PartitionKey& key, const std::string& topic,
           const kafka::FetchRequest::FetchPartition& partition);
  void erase(const PartitionKey& key);
  bool is_empty() const { return known_.empty(); }
  // Returns whether the next request opens a session, and therefore names every partition.
  bool is_next_request_full() const { return epoch_ == 0; }
  // REQUIRES: it is not empty.
  const PartitionKey& first() const { return known_.begin()->first; }
  // Sets the session's fields and the topics of `request`. One that opens a session does not wait.
  void fill(kafka::FetchRequest& request);
  // What the request that is under way asks for, remembered or named.
  const Wanted* find(const PartitionKey& key) const;
  // False when the leader knows the session no more: the next request names everything.
  bool on_response(const kafka::FetchResponse& response);
  // Later requests name this partition last. A leader without our session fills its response in that order.
  void note_served(const PartitionKey& key) { served_ = key; }
  // No answer: how far the leader's session has come is unknown.
  void on_failure();

 private:
  static void add(kafka::FetchRequest& request, const PartitionKey& key, const Wanted& wanted);
  static void forget(kafka::FetchRequest& request, const PartitionKey& key, const std::string& topic);

  std::int32_t id_ = 0;
  std::int32_t epoch_ = 0;          // Of the next request; 0 opens a session and closes the one of id_.
  bool is_session_denied_ = false;  // The last response had no session.
  Partitions known_;
  std::optional<PartitionKey> served_;
  // These partitions were changed or erased since the last request. An erased one keeps its topic's name.
  std::set<PartitionKey> changed_;
  std::map<PartitionKey, std::string> erased_;
};

}  // namespace penstock::replication
