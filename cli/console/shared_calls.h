// Calls whose cost grows with the cluster. A call goes on when its page has closed, so somebody who opens a
// view again and again would have the brokers asked, and the answer built, many times side by side. So
// would many people who look at once, and each such call holds what it has read in memory.
//
// Bounds:   one of each kind runs for a session; those who wait for it are bounded by the connections. Of all
//           sessions together a few of each name run, and kInLineMax wait.
// Threads:  one reactor.
// Lifetime: it outlives its calls.
#pragma once

#include <deque>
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

  static constexpr std::size_t kInLineMax = 16;

  explicit SharedCalls(aio::Reactor& reactor) : reactor_(reactor) {}

  // While a call of the kind runs, one with the same `question` gets that one's reply, and its `work` is not
  // done; one with another question waits for its turn.
  aio::Task<net::HttpReply> answer(Kind kind, std::string question, aio::Task<net::HttpReply> work);

  // `work` begins once fewer than `at_once` of that name run, in the order of coming. When the line is full
  // it is not done, and the reply is 429.
  aio::Task<net::HttpReply> in_turn(std::string name, std::size_t at_once, aio::Task<net::HttpReply> work);

  // The work of those who are in line, or come later, is not done.
  void close() { is_closed_ = true; }

 private:
  struct Line {
    std::size_t running = 0;
    std::deque<aio::Completion<bool>> waiters;
  };
  struct Running {
    std::string question;
    std::vector<aio::Completion<net::HttpReply>> waiters{};
  };

  aio::Reactor& reactor_;
  std::map<Kind, Running> running_;
  std::map<std::string, Line> lines_;
  bool is_closed_ = false;
};

}  // namespace penstock::console
