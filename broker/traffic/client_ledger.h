// Keeps the recent traffic of a broker's heaviest clients, and the totals of those that metrics name.
//
// Bounds:  kClientsMax clients, of which metrics name kNamedMax. The rest is summed.
// Threads: one at a time. It is deterministic.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "broker/traffic/tally.h"

namespace penstock::traffic {

// These are the counts of the last two ticks.
struct Recent {
  Counts last;
  Counts before;

  void begin_tick() { before = std::exchange(last, {}); }
  Counts sum() const { return Counts(last) += before; }
};

class ClientLedger {
 public:
  static constexpr std::size_t kClientsMax = 1000;
  static constexpr std::size_t kNamedMax = 100;

  // The key of the last row is empty, and that row sums the other clients.
  using Rows = std::vector<std::pair<std::string, Counts>>;

  void add_tick(const std::vector<TallyCounts>& tallies);
  // Returns the counts of the last two ticks.
  Rows recent() const;
  // A total never falls. A client that loses its name starts again at 0 if it regains it.
  Rows totals() const;

 private:
  struct Client {
    Recent recent;
    double mean_weight = 0;       // This is a moving average of its ticks.
    std::optional<Counts> total;  // It is set while metrics name the client.

    double rank() const;
  };

  std::unordered_map<std::string, Client> clients_;
  Recent others_;
  Counts others_total_;
};

}  // namespace penstock::traffic
