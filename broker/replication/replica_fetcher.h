// Fetches from one leader for the partitions of one reactor: the waiting around a FetcherState.
//
// A fetch may wait at the leader while there is nothing new. A partition that is added meanwhile does not
// wait with it: the fetch is interrupted after a moment, so that the next one names the new partition.
//
// Lifetime: shared with its loop, which ends at stop() and holds the gate until then.
// Threads:  the reactor of its PartitionSet.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/aio/completion.h"
#include "base/aio/gate.h"
#include "base/aio/reactor.h"
#include "base/aio/task.h"
#include "base/aio/transport.h"
#include "base/transfer/window.h"
#include "broker/replication/fetch_channel.h"
#include "broker/replication/fetcher_state.h"
#include "broker/replication/partition_set.h"

namespace penstock::replication {

class ReplicaFetcher : public std::enable_shared_from_this<ReplicaFetcher> {
 public:
  struct Parts {
    PartitionSet& set;
    aio::Transport& transport;
    aio::Gate& gate;
    kafka::NodeId leader;
    FetcherOptions options;
    base::Duration answer_wait;                               // Beyond what the fetch itself may wait.
    std::function<bool()> has_disk_space;                     // See LogRefetch::Hooks.
    std::function<void(FetcherState::Released)> on_released;  // It may stop this fetcher.
  };
  ReplicaFetcher(Parts parts, std::unique_ptr<FetchChannel> channel);

  void start();
  void stop();
  void add(const PartitionKey& key, std::string topic, kafka::LeaderEpoch epoch);
  void remove(const PartitionKey& key);
  void adopt(FetcherState::Released partitions);
  bool is_empty() const { return state_.is_empty(); }
  // Something may be due earlier than it was: peers have changed, a flush has ended.
  void wake();
  LeaderContact contact() const { return {parts_.leader, channel_->heard_at(), overdue()}; }
  void reconnect_if_overdue();

 private:
  static aio::Task<> run(std::shared_ptr<ReplicaFetcher> self);
  aio::Task<> fetch(kafka::Endpoint leader, kafka::FetchRequest request);
  aio::Task<> append_in_slices(kafka::FetchResponse response);
  aio::Task<> look_up(kafka::Endpoint leader);
  aio::Task<> wait_until(base::MonoTime due);
  void run_new_refetches();
  static aio::Task<> run_restart(std::shared_ptr<ReplicaFetcher> self, TieredRestart restart);
  // A restart has its own connection, because a fetch may be waiting on the other one.
  aio::Task<base::Result<>> restart_log(TieredRestart restart);
  void interrupt_soon();
  base::Duration overdue() const;
  std::optional<kafka::Endpoint> endpoint() const;
  kafka::BrokerEpoch self_epoch() const;
  aio::Reactor& reactor() const { return parts_.set.reactor(); }

  const Parts parts_;
  FetcherState state_;
  const std::unique_ptr<FetchChannel> channel_;
  // A bulk fetch asks for no more than covers the round trip, because more would only queue on the link.
  transfer::Budget response_budget_{parts_.options.response_bytes_max};
  transfer::Window window_{response_budget_, transfer::Window::kBytesMin};
  std::optional<aio::Completion<bool>> waiter_;
  std::uint64_t requests_ = 0;
  std::optional<base::MonoTime> unanswered_since_;
  std::uint64_t interrupted_request_ = 0;
  bool is_in_flight_ = false;
  bool is_stopped_ = false;
  aio::CancelSource stopping_;
};

}  // namespace penstock::replication
