#include "cli/console/shared_calls.h"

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

}  // namespace penstock::console
