// Connections to the other brokers, for what coordinators and leaders ask each other: one for each broker
// that is asked, opened when it is wanted.
//
// Threads: one reactor. Lifetime: stop() before destruction; it ends every call.
// Bounds: as many connections as there are brokers.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>

#include "base/aio/gate.h"
#include "base/aio/reactor.h"
#include "base/aio/task.h"
#include "base/aio/transport.h"
#include "base/clock.h"
#include "base/error.h"
#include "broker/metadata/image_source.h"
#include "kafka/client/link.h"
#include "kafka/ids.h"

namespace penstock::server {

class BrokerLinks {
 public:
  struct Parts {
    aio::Reactor& reactor;
    aio::Transport& transport;  // The reactor's.
    metadata::ImageSource& images;
    std::string listener;   // That brokers use among themselves. Empty: each one's first.
    std::string client_id;  // "broker-1-markers": a broker, to those that have little room left.
  };
  explicit BrokerLinks(Parts parts) : parts_(std::move(parts)) {}

  // ERRORS: kUnavailable (not registered, or connection lost), kTimedOut, kUnsupported.
  template <typename Request>
  aio::Task<base::Result<typename Request::Response>> call(kafka::NodeId node, Request request,
                                                           base::Duration timeout) {
    const base::MonoTime deadline = parts_.reactor.now() + timeout;
    CO_TRY_ASSIGN(const std::shared_ptr<kafka::Link> link, find(node));
    CO_TRY_ASSIGN(const std::shared_ptr<kafka::Connection> connection, co_await link->connection(deadline));
    auto answer = co_await connection->call(std::move(request), deadline);
    // It may lead to a machine that is gone without a word; the next call opens another. And what is asked
    // again there must not arrive a second time later: a late marker would end the next transaction.
    if (!answer && answer.error().code() == base::Errc::kTimedOut) connection->abort(answer.error());
    co_return answer;
  }
  aio::Task<> stop();

 private:
  base::Result<std::shared_ptr<kafka::Link>> find(kafka::NodeId node);

  const Parts parts_;
  bool is_stopping_ = false;
  std::map<kafka::NodeId, std::shared_ptr<kafka::Link>> links_;
  aio::Gate gate_;
};

}  // namespace penstock::server
