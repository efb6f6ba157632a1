// Runs the rounds of a FetchMerger on one connection to one leader.
//
// Threads: the reactor of its channel. Lifetime: it is shared with its loop, which ends at stop().
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "base/aio/completion.h"
#include "broker/replication/direct_channel.h"
#include "broker/replication/fetch_merger.h"

namespace penstock::replication {

class MergedFetcher : public std::enable_shared_from_this<MergedFetcher> {
 public:
  using MemberId = FetchMerger::MemberId;
  using Response = base::Result<kafka::FetchResponse>;

  MergedFetcher(DirectChannel::Parts parts, std::shared_ptr<kafka::ReceiveTime> received)
      : reactor_(parts.reactor), channel_(parts, std::move(received)) {}

  void start(aio::Gate& gate);
  // Fails the pending fetches.
  void stop();

  // These serve the functions of each member's FetchChannel.
  aio::Completion<Response> fetch(MemberId id, kafka::Endpoint leader, const kafka::FetchRequest& request);
  DirectChannel& channel() { return channel_; }
  void interrupt(MemberId id);
  void pause(MemberId id, base::MonoTime due);
  void remove(MemberId id);
  bool is_empty() const { return merger_.is_empty(); }

 private:
  static aio::Task<> run(std::shared_ptr<MergedFetcher> self);
  aio::Task<> run_round();
  void respond(MemberId id, Response response);
  void wake();

  aio::Reactor& reactor_;
  DirectChannel channel_;
  FetchMerger merger_;
  kafka::Endpoint leader_;
  std::map<MemberId, aio::Completion<Response>> pending_;
  std::optional<aio::Completion<bool>> idle_;
  // While a request is in flight, this is the time until which it may wait at the leader.
  std::optional<base::MonoTime> waits_until_;
  aio::TimerId interrupt_timer_ = aio::TimerId::kNone;
  bool is_stopped_ = false;
};

}  // namespace penstock::replication
