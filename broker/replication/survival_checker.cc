#include "broker/replication/survival_checker.h"

#include <utility>

#include "base/aio/backoff.h"
#include "base/aio/sleep.h"

namespace penstock::replication {

namespace {

// A new leader needs a few milliseconds to learn of its election, and one fetch of each follower to commit.
constexpr base::Duration kSurvivalPauseMin = base::milliseconds(2);
constexpr base::Duration kSurvivalPauseMax = base::milliseconds(100);

}  // namespace

void SurvivalChecker::stop() {
  stopping_.cancel();
  writes_.give_up();
  for (const auto& [leader, link] : std::map(links_)) {
    if (link) link->close({base::Errc::kShuttingDown, "the broker is shutting down"});
  }
}

void SurvivalChecker::ask(kafka::NodeId leader) {
  if (!stopping_.is_cancelled() && links_.try_emplace(leader).second)
    aio::spawn(parts_.gate, "survival check", run(leader));
}

aio::Task<> SurvivalChecker::run(kafka::NodeId leader) {
  aio::Backoff backoff(kSurvivalPauseMin, kSurvivalPauseMax);
  // The first pause lets the other partitions of the same metadata change join the round.
  while (co_await aio::sleep_for(parts_.reactor, backoff.next(), stopping_.token())) {
    const auto round = writes_.begin_round(leader, parts_.self, parts_.reactor.now());
    if (!round) break;
    co_await run_round(leader, *round);
  }
  if (const auto link = links_.extract(leader).mapped())
    link->close({base::Errc::kCancelled, "no write waits for this leader"});
}

aio::Task<> SurvivalChecker::run_round(kafka::NodeId leader, const UnsettledWrites::Round& round) {
  const Peer* peer = set_.peers() == nullptr ? nullptr : set_.peers()->find(leader);
  if (peer == nullptr || peer->host.empty()) co_return;
  std::shared_ptr<kafka::Link>& link = links_.at(leader);
  if (!link) {
    link = std::make_shared<kafka::Link>(parts_.reactor, parts_.transport, parts_.gate,
                                         kafka::Endpoint{peer->host, peer->port},
                                         fetcher_connection_options(parts_.self));
  }
  const base::MonoTime deadline = parts_.reactor.now() + UnsettledWrites::kSilenceMax;
  const auto connection = co_await link->connection(deadline);
  if (!connection) co_return;
  auto epoch_ends = co_await (*connection)->call(round.epoch_ends, deadline);
  if (!epoch_ends) co_return link->drop(epoch_ends.error());
  UnsettledWrites::Responses responses{.epoch_ends = std::move(*epoch_ends)};
  if (auto listed = co_await (*connection)->call(round.log_starts, deadline))
    responses.log_starts = std::move(*listed);
  if (auto listed = co_await (*connection)->call(round.high_watermarks, deadline))
    responses.high_watermarks = std::move(*listed);
  writes_.end_round(round, responses, parts_.reactor.now());
}

}  // namespace penstock::replication
