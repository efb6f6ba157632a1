// Derives from the responses to health reports when this node's metadata was last known to be current.
//
// A response confirms the time at which its report was sent, once this node has applied the voter's metadata
// offset. A majority of the voters includes one that knows of any leader change before that time.
//
// Threads: It belongs to the health reactor. Bounds: It has one entry for each other voter.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "base/clock.h"
#include "kafka/client/endpoint.h"
#include "kafka/ids.h"

namespace penstock::health {

class QuorumContact {
 public:
  // `needed` of the other voters form a majority, together with this node if it is a voter.
  void set_voters(const std::vector<kafka::Endpoint>& others, std::size_t needed, base::MonoTime now);
  void set_applied(kafka::Offset offset);

  void on_response(const kafka::Endpoint& voter, base::MonoTime sent_at, kafka::Offset metadata_offset,
                   base::MonoTime now);
  // Notes which version of this broker's marked partitions the voter has.
  void on_marks(const kafka::Endpoint& voter, std::int64_t version);
  // Notes a voter that ignores reports, and so uses only Kafka's timeouts.
  void on_ignored(const kafka::Endpoint& voter);
  void on_failure(const kafka::Endpoint& voter, bool is_refused);

  // Returns MonoTime::max() if a majority ignores reports, or if its addresses are unknown.
  base::MonoTime confirmed_at(base::MonoTime now) const;
  // Returns the version of the marked partitions that a majority has, or that needs no marks.
  std::int64_t confirmed_marks() const;
  // Returns whether no majority of the voters has responded since that time, although one may be running.
  bool is_cut_off(base::MonoTime since) const;

 private:
  struct Response {
    base::MonoTime sent_at{};
    kafka::Offset metadata_offset{};
  };
  struct Voter {
    base::MonoTime confirmed_at{};
    base::MonoTime heard_at{};
    std::optional<Response> unapplied{};  // This is the oldest response whose offset is not applied yet.
    bool is_refusing = false;
    std::int64_t marks_version = -1;
  };

  // Returns the highest value that `needed_` voters have reached. REQUIRES: there are that many.
  template <typename Value>
  Value of_majority(Value Voter::* field) const;

  std::map<kafka::Endpoint, Voter> voters_;
  std::size_t needed_ = 0;
  kafka::Offset applied_ = kafka::kNoOffset;
};

}  // namespace penstock::health
