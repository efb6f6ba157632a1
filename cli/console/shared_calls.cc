#include "cli/console/shared_calls.h"

#include "cli/console/front_door.h"

namespace penstock::console {

aio::Task<net::HttpReply> SharedCalls::answer(Kind kind, std::string question,
                                              aio::Task<net::HttpReply> work) {
  for (auto other = running_.find(kind); other != running_.end(); other = running_.find(kind)) {
    const bool is_same = other->second.question == question;
    const aio::Completion<net::HttpReply> done = other->second.waiters.emplace_back();
    net::HttpReply reply = co_await done.wait();
    if (is_same) co_return reply;
  }
  const auto own = running_.emplace(std::move(kind), Running{std::move(question)}).first;
  net::HttpReply reply = co_await std::move(work);
  // All who read it hold one text.
  reply.shared.insert(reply.shared.begin(),
                      std::make_shared<const std::string>(std::exchange(reply.body, {})));
  for (const auto& done : own->second.waiters) reactor_.post([done, reply] { done.set(reply); });
  running_.erase(own);
  co_return reply;
}

aio::Task<net::HttpReply> SharedCalls::in_turn(std::string name, std::size_t at_once,
                                               aio::Task<net::HttpReply> work) {
  Line& line = lines_[name];
  if (line.running < at_once) {
    ++line.running;
  } else if (line.waiters.size() < kInLineMax) {
    const aio::Completion<bool> turn = line.waiters.emplace_back();
    co_await turn.wait();
  } else {
    co_return guarded(429, "text/plain", "Too many concurrent requests. The page will retry automatically.");
  }
  net::HttpReply reply = guarded(503, "text/plain", "The console is stopping.");
  if (!is_closed_) reply = co_await std::move(work);
  if (line.waiters.empty()) {
    --line.running;
  } else {
    // The place is handed on, so that nobody who comes meanwhile takes it.
    reactor_.post([next = line.waiters.front()] { next.set(true); });
    line.waiters.pop_front();
  }
  co_return reply;
}

}  // namespace penstock::console
