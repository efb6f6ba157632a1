#include "broker/metrics/gathering.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "base/aio/sleep.h"

namespace penstock::metrics {

aio::Task<> Sources::aside(std::function<void()> work) const {
  const aio::Completion<bool> done;
  worker([&work, &home = control, done] {
    work();
    home.post([done] { done.set(true); });
  });
  co_await done.wait();
}

base::Duration reuse_of(std::size_t rows) {
  constexpr base::Duration kPerRow = base::microseconds(500);
  return std::min<base::Duration>(base::seconds(1) + kPerRow * static_cast<std::int64_t>(rows),
                                  base::seconds(30));
}

void Gathering::ask() {
  if (gate_.count() == 0 && reactor_.now() >= good_until_) aio::spawn(gate_, "gather metrics", run());
}

aio::Task<> Gathering::wait() {
  // A scrape that waits keeps its place at the HTTP port, which has 64: those of all parts leave room for
  // probes. Further ones get what was gathered before.
  constexpr std::size_t kWaitersMax = 6;
  if (!is_awaited_ || waiters_.size() >= kWaitersMax) co_return;
  const aio::Completion<bool> done;
  waiters_.push_back(done);
  co_await done.wait();
}

void Gathering::end_waiting() {
  is_awaited_ = false;
  // Posted, so that whoever wakes up may ask again.
  for (const auto& done : std::exchange(waiters_, {})) reactor_.post([done] { done.set(true); });
}

aio::Task<> Gathering::run() {
  is_awaited_ = true;
  if (!text_at_) text_at_ = reactor_.now();
  const aio::TimerId timer = reactor_.call_after(patience_, [this] { end_waiting(); });
  if (reactor_.now() < rests_until_) std::ignore = co_await aio::sleep_until(reactor_, rests_until_);
  const base::MonoTime begin = reactor_.now();
  Gathered gathered = co_await part_->gather();
  text_ = std::make_shared<const std::string>(std::move(gathered.text));
  text_at_ = begin;
  rests_until_ = begin + kRestMin;
  good_until_ = reactor_.now() + gathered.reuse;
  reactor_.cancel(timer);
  end_waiting();
}

}  // namespace penstock::metrics
