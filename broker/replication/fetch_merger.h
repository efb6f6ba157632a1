// Merges the fetches that several reactors send to one leader into the requests of one fetch session, and
// splits the responses. docs/internals/fetch-path.md describes the rounds.
//
// Each member is a FetcherState, which sees a leader that always grants it a session of its own.
//
// Threads: It is a deterministic value of one reactor.
// Bounds:  One request is in flight, and each member has at most one request pending.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "broker/replication/follower_session.h"

namespace penstock::replication {

class FetchMerger {
 public:
  // This is the index of a reactor and a number that the reactor uses only once.
  using MemberId = std::pair<std::size_t, std::uint64_t>;
  // The next request waits this long for a member that has received a response.
  static constexpr base::Duration kResubmitWaitMax = base::milliseconds(50);

  void submit(MemberId id, const kafka::FetchRequest& request, base::MonoTime now);
  // Gives the member's pending request the next response, even if that has no news for it.
  void end_wait(MemberId id, base::MonoTime now);
  // The member has nothing to fetch before `due`, which is MonoTime::max() if it waits for an event.
  void pause(MemberId id, base::MonoTime due, base::MonoTime now);
  void remove(MemberId id);
  bool is_empty() const { return members_.empty(); }

  // Returns when the next request can be made, or MonoTime::max() if no member has one pending.
  base::MonoTime due() const;
  // REQUIRES: due() has come, and no request is in flight. One of the next three calls follows.
  kafka::FetchRequest make_request(base::MonoTime now);
  // Returns the responses for the members that have news or have waited long enough.
  std::map<MemberId, kafka::FetchResponse> on_response(kafka::FetchResponse response, base::MonoTime now);
  // Returns the members whose requests have failed.
  std::vector<MemberId> on_failure(base::MonoTime now);
  // The caller has abandoned the request. The members' requests stay pending.
  void on_interrupted();

 private:
  enum class State : std::uint8_t { kPending, kExpected, kPaused };
  struct Member {
    FollowerSession::Partitions partitions;
    std::int32_t bytes_max = 0;
    State state = State::kPaused;  // A paused member's partitions are not in the leader's session.
    base::MonoTime since{};
    base::MonoTime due{};  // A pending request needs a response, or a pause ends, at this time.
    // The request in flight has exactly the offsets of this member's pending request.
    bool is_included = false;

    void enter(State next, base::MonoTime now, base::MonoTime until);
  };

  void leave_session(const Member& member);

  std::map<MemberId, Member> members_;
  FollowerSession session_;
  kafka::FetchRequest terms_;  // It has the fields that are the same for all members.
};

}  // namespace penstock::replication
