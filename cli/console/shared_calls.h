// Calls whose cost grows with the cluster. A call goes on when its page has closed, so somebody who opens a
// view again and again would have the brokers asked, and the answer built, many times side by side.
//
// Bounds:   one of each kind runs for a session. Those who wait are bounded by the connections.
// Threads:  one reactor.
// Lifetime: it outlives its calls.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/aio/completion.h"
#include "base/aio/reactor.h"
#include "base/aio/task.h"
#include "base/net/http_server.h"

namespace penstock::console {

class SharedCalls {
 public:
  using Kind =
      std::pair<const void*, std::string>;  // The session, which the caller keeps, and a call's name.

  explicit SharedCalls(aio::Reactor& reactor) : reactor_(reactor) {}

  // While a call of the kind runs, one with the same `question` gets that one's reply, and its `work` is not
  // done; one with another question waits for its turn.
  aio::Task<net::HttpReply> answer(Kind kind, std::string question, aio::Task<net::HttpReply> work);

 private:
  struct Running {
    std::string question;
    std::vector<aio::Completion<net::HttpReply>> waiters{};
  };

  aio::Reactor& reactor_;
  std::map<Kind, Running> running_;
};

}  // namespace penstock::console
