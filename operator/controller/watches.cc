#include "operator/controller/watches.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace penstock::reconcile {

void Watches::add(std::unique_ptr<kube::Informer> informer, Need need) {
  watches_.push_back({std::move(informer), need});
  watches_.back().informer->start();
}

void Watches::relist() {
  for (const Watch& watch : watches_) watch.informer->relist();
}

void Watches::cancel() {
  for (const Watch& watch : watches_) watch.informer->cancel();
}

aio::Task<> Watches::stop() {
  for (const Watch& watch : watches_) co_await watch.informer->stop();
}

bool Watches::has_listed_required() const {
  return std::ranges::all_of(watches_, [](const Watch& watch) {
    return watch.need != Need::kRequired || watch.informer->has_synced();
  });
}

bool Watches::has_listed(kube::Kind kind) const {
  return std::ranges::all_of(watches_, [&](const Watch& watch) {
    return watch.informer->has_synced() || watch.informer->kind() != kind;
  });
}

bool Watches::has_problem(kube::Kind kind) const {
  return std::ranges::any_of(watches_, [&](const Watch& watch) {
    return !watch.informer->problem().empty() && watch.informer->kind() == kind;
  });
}

bool Watches::is_stale() const {
  return std::ranges::any_of(watches_, [](const Watch& watch) {
    return watch.need != Need::kOptional && watch.informer->is_stale();
  });
}

Store::Sight Watches::sight_of(kube::Kind kind) const {
  Store::Sight sight = Store::Sight::kWhole;
  for (const auto& [informer, need] : watches_) {
    if (informer->kind() != kind) continue;
    if (!informer->is_served() || (!informer->has_synced() && !informer->problem().empty()))
      return Store::Sight::kRefused;
    if (!informer->has_synced() || informer->is_stale()) sight = Store::Sight::kNotYet;
  }
  return sight;
}

std::string Watches::problems() const {
  std::string lines;
  for (const auto& [informer, need] : watches_) {
    if (need != Need::kRequired || (informer->has_synced() && informer->problem().empty())) continue;
    lines +=
        fmt::format("{}: {}\n", informer->kind().path(informer->selection().ns),
                    informer->problem().empty() ? "the initial list has not completed" : informer->problem());
  }
  return lines;
}

}  // namespace penstock::reconcile
