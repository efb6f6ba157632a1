#include "operator/controller/controller.h"

#include <utility>

#include "base/aio/sleep.h"

namespace penstock::reconcile {

Controller::Controller(aio::Reactor& reactor, Deps& deps, const Watches& watches, aio::CancelToken stopping,
                       ControllerSpec spec)
    : reactor_(reactor),
      deps_(deps),
      watches_(watches),
      stopping_(std::move(stopping)),
      spec_(std::move(spec)),
      queue_(
          reactor, deps.random, [this](std::string key) { return run(std::move(key)); }, spec_.limits,
          [this](const std::string& key) {
            return spec_.group_of == nullptr ? std::string() : spec_.group_of(deps_.store, key);
          }) {}

aio::Task<bool> Controller::wait_for_current_caches() {
  constexpr auto kStalePoll = base::milliseconds(100);
  constexpr auto kStaleErrorInterval = base::seconds(10);
  base::MonoTime next_error = reactor_.now() + kStaleErrorInterval;
  while (watches_.is_stale()) {
    if (!co_await aio::sleep_for(reactor_, kStalePoll, stopping_)) co_return false;
    if (reactor_.now() < next_error) continue;
    ++counts_.errors;
    next_error = reactor_.now() + kStaleErrorInterval;
  }
  co_return true;
}

aio::Task<base::Result<PassOutcome>> Controller::run(std::string key) {
  if (!co_await wait_for_current_caches()) co_return PassOutcome{};
  Store& store = deps_.store;
  store.of_nodes =
      watches_.has_problem(kube::kNodeKind) ? Store::Sight::kRefused : watches_.sight_of(kube::kNodeKind);
  store.of_backups = watches_.sight_of(kube::kKafkaBackupKind);
  store.of_restores = watches_.sight_of(kube::kKafkaRestoreKind);
  if (spec_.postpone != nullptr) {
    if (const std::optional<PassOutcome> instead = spec_.postpone(watches_, store)) co_return *instead;
  }
  const std::size_t slash = key.find('/');
  auto outcome =
      co_await spec_.reconcile(deps_, key.substr(0, slash), key.substr(slash + 1), reactor_.wall_ms());
  if (outcome) {
    ++(outcome->requeue_after > base::Duration::zero() ? counts_.requeues : counts_.successes);
    counts_.last_success_ms = reactor_.wall_ms();
  } else {
    ++counts_.errors;
  }
  co_return outcome;
}

}  // namespace penstock::reconcile
