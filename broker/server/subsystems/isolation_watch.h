// Decides whether this broker is cut off from both the quorum and the other replicas. It then turns unready
// and disconnects its clients. Producers of marked partitions stay until its session must have expired.
// docs/adr/0038-isolated-leaders.md has the rules.
//
// Threads: Any thread may call check_soon() and set_session_timeout(). Everything else runs on the control
// reactor. Lifetime: Call stop() before it is destroyed. Bounds: One check runs at a time.
#pragma once

#include <atomic>
#include <functional>
#include <utility>

#include "base/aio/gate.h"
#include "broker/server/subsystems/node_context.h"

namespace penstock::server {

class IsolationWatch {
 public:
  IsolationWatch(NodeContext& node, std::function<void(bool spares_marked)> disconnect_clients)
      : node_(node), disconnect_clients_(std::move(disconnect_clients)) {}

  void set_session_timeout(base::Duration timeout) { session_timeout_ = timeout; }
  // `may_be_replaced` says that the broker has lost contact with a quorum that may still be running.
  void check_soon(bool may_be_replaced);
  aio::Task<> stop() { co_await gate_.close(); }

 private:
  aio::Task<> check();
  aio::Task<bool> are_peers_silent();

  NodeContext& node_;
  const std::function<void(bool spares_marked)> disconnect_clients_;
  std::atomic<bool> may_be_replaced_ = false;
  std::atomic<bool> is_suspect_ = false;
  std::atomic<bool> is_checking_ = false;
  base::MonoTime suspect_since_{};
  std::atomic<base::Duration> session_timeout_{};
  aio::Gate gate_;
};

}  // namespace penstock::server
