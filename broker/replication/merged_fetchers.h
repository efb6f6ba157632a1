// The MergedFetchers that run on one reactor, and the channels through which any reactor uses them.
//
// Threads: channel() may be called on any reactor, and stop() on this object's.
// Lifetime: stop() before the gate is closed. Channels keep the object alive, and fail after that.
// Bounds: It has one fetcher for each leader that a channel is open to, and one time for each broker ID.
#pragma once

#include <map>
#include <memory>
#include <mutex>

#include "broker/replication/merged_fetcher.h"

namespace penstock::replication {

class MergedFetchers : public std::enable_shared_from_this<MergedFetchers> {
 public:
  explicit MergedFetchers(DirectChannel::Parts parts) : parts_(parts) {}

  // Returns a channel for use on `here`.
  std::unique_ptr<FetchChannel> channel(aio::Reactor& here, kafka::NodeId leader, FetchMerger::MemberId id);
  void stop();

 private:
  class Channel;

  // ERRORS: kShuttingDown.
  base::Result<std::shared_ptr<MergedFetcher>> open(kafka::NodeId leader);
  std::shared_ptr<kafka::ReceiveTime> receive_time(kafka::NodeId leader);

  const DirectChannel::Parts parts_;
  std::map<kafka::NodeId, std::shared_ptr<MergedFetcher>> fetchers_;
  std::mutex mutex_;  // It guards receive_times_, which is used only to open a channel or a fetcher.
  std::map<kafka::NodeId, std::shared_ptr<kafka::ReceiveTime>> receive_times_;
  bool is_stopped_ = false;
};

}  // namespace penstock::replication
