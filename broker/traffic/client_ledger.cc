#include "broker/traffic/client_ledger.h"

#include <algorithm>

namespace penstock::traffic {

// A newcomer ranks by its last tick. A named client counts double, so that names do not alternate.
double ClientLedger::Client::rank() const {
  return std::max(mean_weight, static_cast<double>(recent.last.weight())) * (total ? 2 : 1);
}

void ClientLedger::add_tick(const std::vector<TallyCounts>& tallies) {
  constexpr double kTickShare = 0.1;
  others_.begin_tick();
  for (auto& [key, client] : clients_) client.recent.begin_tick();
  for (const TallyCounts& tally : tallies) {
    others_.last += tally.other_clients;
    others_total_ += tally.other_clients;
    for (const auto& [key, client] : tally.clients) clients_[key].recent.last += client.counts;
  }
  std::vector<decltype(clients_)::iterator> ranked;
  for (auto at = clients_.begin(); at != clients_.end(); ++at) {
    Client& client = at->second;
    client.mean_weight +=
        kTickShare * (static_cast<double>(client.recent.last.weight()) - client.mean_weight);
    ranked.push_back(at);
  }
  std::ranges::sort(ranked, [](const auto& a, const auto& b) {
    return a->second.rank() != b->second.rank() ? a->second.rank() > b->second.rank() : a->first < b->first;
  });
  for (std::size_t place = 0; place < ranked.size(); ++place) {
    Client& client = ranked[place]->second;
    if (place >= kNamedMax) client.total.reset();
    if (place < kNamedMax && !client.total) client.total.emplace();
    (client.total ? *client.total : others_total_) += client.recent.last;
    if (place < kClientsMax && client.rank() >= 1) continue;
    others_.last += client.recent.last;
    others_.before += client.recent.before;
    clients_.erase(ranked[place]);
  }
}

ClientLedger::Rows ClientLedger::recent() const {
  Rows rows;
  for (const auto& [key, client] : clients_) {
    if (const Counts counts = client.recent.sum(); counts.requests > 0) rows.emplace_back(key, counts);
  }
  rows.emplace_back("", others_.sum());
  return rows;
}

ClientLedger::Rows ClientLedger::totals() const {
  Rows rows;
  for (const auto& [key, client] : clients_) {
    if (client.total) rows.emplace_back(key, *client.total);
  }
  rows.emplace_back("", others_total_);
  return rows;
}

}  // namespace penstock::traffic
