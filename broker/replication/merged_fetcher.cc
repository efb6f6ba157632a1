#include "broker/replication/merged_fetcher.h"

#include <utility>

namespace penstock::replication {

void MergedFetcher::start(aio::Gate& gate) { aio::spawn(gate, "merged fetcher", run(shared_from_this())); }

void MergedFetcher::stop() {
  is_stopped_ = true;
  channel_.close();
  while (!pending_.empty())
    respond(pending_.begin()->first,
            base::fail(base::Errc::kShuttingDown, "the replica fetcher is shutting down"));
  wake();
}

auto MergedFetcher::fetch(MemberId id, kafka::Endpoint leader, const kafka::FetchRequest& request)
    -> aio::Completion<Response> {
  leader_ = std::move(leader);
  merger_.submit(id, request, reactor_.now());
  // The request in flight lacks this member's partitions.
  if (waits_until_ && *waits_until_ > reactor_.now() + kInterruptAfter &&
      interrupt_timer_ == aio::TimerId::kNone)
    interrupt_timer_ = reactor_.call_after(kInterruptAfter, [this] { channel_.interrupt(); });
  wake();
  return pending_[id];
}

void MergedFetcher::interrupt(MemberId id) {
  merger_.end_wait(id, reactor_.now());
  if (waits_until_) channel_.interrupt();
}

void MergedFetcher::pause(MemberId id, base::MonoTime due) {
  merger_.pause(id, due, reactor_.now());
  wake();
}

void MergedFetcher::remove(MemberId id) {
  merger_.remove(id);
  respond(id, base::fail(base::Errc::kShuttingDown, "the replica fetcher is shutting down"));
  wake();
}

// A member on this reactor would otherwise call back into this object before the caller has finished.
void MergedFetcher::respond(MemberId id, Response response) {
  if (auto waiting = pending_.extract(id))
    reactor_.post([done = waiting.mapped(), response = std::move(response)]() mutable {
      done.set(std::move(response));
    });
}

void MergedFetcher::wake() {
  if (const auto idle = std::exchange(idle_, std::nullopt)) reactor_.post([idle] { idle->set(true); });
}

aio::Task<> MergedFetcher::run(std::shared_ptr<MergedFetcher> self) {
  aio::Reactor& reactor = self->reactor_;
  while (!self->is_stopped_) {
    const base::MonoTime due = self->merger_.due();
    if (due <= reactor.now()) {
      co_await self->run_round();
      continue;
    }
    const aio::Completion<bool> woken = self->idle_.emplace();
    const aio::TimerId timer = due == base::MonoTime::max()
                                   ? aio::TimerId::kNone
                                   : reactor.call_at(due, [woken] { woken.set(true); });
    co_await woken.wait();
    reactor.cancel(timer);
    self->idle_.reset();
  }
}

aio::Task<> MergedFetcher::run_round() {
  kafka::FetchRequest request = merger_.make_request(reactor_.now());
  waits_until_ = reactor_.now() + base::milliseconds(request.max_wait_ms);
  Response response = co_await channel_.fetch(leader_, std::move(request));
  waits_until_.reset();
  reactor_.cancel(std::exchange(interrupt_timer_, aio::TimerId::kNone));
  if (response) {
    for (auto& [id, part] : merger_.on_response(std::move(*response), reactor_.now()))
      respond(id, std::move(part));
  } else if (response.error().code() == base::Errc::kCancelled) {
    merger_.on_interrupted();
  } else {
    for (const MemberId& id : merger_.on_failure(reactor_.now())) respond(id, response);
  }
}

}  // namespace penstock::replication
