// How a ReplicaFetcher reaches its leader: on a connection of its own, or on one that several reactors share.
//
// Threads: the fetcher's reactor. Lifetime: it outlives its calls, which close() ends.
#pragma once

#include "base/aio/task.h"
#include "base/clock.h"
#include "kafka/client/connection.h"
#include "kafka/messages/fetch_request.h"
#include "kafka/messages/fetch_response.h"
#include "kafka/messages/list_offsets_request.h"
#include "kafka/messages/list_offsets_response.h"

namespace penstock::replication {

inline constexpr base::Duration kLeaderConnectWait = base::seconds(2);
// A fetch whose response has not arrived by then is waiting at the leader for records.
inline constexpr base::Duration kInterruptAfter = base::milliseconds(20);

kafka::ConnectionOptions fetcher_connection_options(kafka::NodeId self);

class FetchChannel {
 public:
  virtual ~FetchChannel() = default;

  // One of these two runs at a time.
  // ERRORS: kNotFound if no connection can be opened, kCancelled after interrupt() or reconnect(), and those
  // of a connection.
  virtual aio::Task<base::Result<kafka::FetchResponse>> fetch(kafka::Endpoint leader,
                                                              kafka::FetchRequest request) = 0;
  virtual aio::Task<base::Result<kafka::ListOffsetsResponse>> list_offsets(
      kafka::Endpoint leader, kafka::ListOffsetsRequest request) = 0;
  // Ends the wait of the current fetch, so that the next one can name more partitions. The fetch session is
  // kept.
  virtual void interrupt() = 0;
  // Abandons the connection, so that the fetch is repeated on a new one.
  virtual void reconnect() = 0;
  // Announces that no fetch follows before `due`, which is MonoTime::max() if that time is not known.
  virtual void pause(base::MonoTime /*due*/) {}
  virtual void close() = 0;
  // Returns when bytes last arrived from the leader, or MonoTime::min().
  virtual base::MonoTime heard_at() const = 0;
};

}  // namespace penstock::replication
