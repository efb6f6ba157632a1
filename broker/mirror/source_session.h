// The incremental fetch session (KIP-227) of one channel, in which idle partitions cause no traffic.
//
// The source decides the order in which a session's partitions are served, so a channel uses it only while
// all of them have caught up. Its other requests leave the session as it is.
//
// Threads: a deterministic value.
#pragma once

#include <set>

#include "broker/replication/follower_session.h"

namespace penstock::mirror {

class SourceSession {
 public:
  // Leaves out of a full request what the source already knows. REQUIRES: each topic has its own ID, even if
  // the request's version has none.
  void shorten(kafka::FetchRequest& request);

  enum class Outcome : std::uint8_t {
    kComplete,  // The response proves nothing about a partition that it leaves out.
    kChanges,   // The response leaves out the partitions that have not changed.
    kLost,      // The source no longer has the session. Repeat the request.
  };
  Outcome on_response(const kafka::FetchResponse& response);
  void on_failure() { session_.on_failure(); }

 private:
  replication::FollowerSession session_;
  std::set<replication::PartitionKey> keys_;
  bool is_incremental_ = false;
};

}  // namespace penstock::mirror
