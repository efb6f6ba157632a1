#include "broker/traffic/tally.h"

#include <algorithm>
#include <vector>

namespace penstock::traffic {

namespace {

std::string_view shortened_name(std::string_view name) {
  if (name.size() <= kNameBytesMax) return name;
  std::size_t size = kNameBytesMax;
  // The name must stay valid UTF-8, so it does not end within a character.
  while (size > 0 && (static_cast<unsigned char>(name[size]) & 0xc0U) == 0x80U) --size;
  return name.substr(0, size);
}

}  // namespace

std::pair<std::string_view, std::string_view> split_client_key(std::string_view key) {
  const std::size_t separator = key.find('\0');
  return {key.substr(0, separator), key.substr(separator + 1)};
}

void Tally::count_client(std::string_view principal, std::string_view client_id, kafka::TrafficZone zone,
                         const Counts& counts) {
  counts_.flows[{.zone = zone}] += counts;
  if (principal.empty()) {
    counts_.other_clients += counts;
    return;
  }
  key_.assign(shortened_name(principal)).append(1, '\0').append(shortened_name(client_id));
  TallyCounts::Client& client = counts_.clients[key_];
  client.counts += counts;
  client.credit += counts.weight();
  if (counts_.clients.size() > clients_max_) evict_lighter_half();
}

// The remaining clients lose as much credit as the evicted ones had, so that a newcomer can catch up.
void Tally::evict_lighter_half() {
  std::vector<std::int64_t> credits;
  credits.reserve(counts_.clients.size());
  for (const auto& [key, client] : counts_.clients) credits.push_back(client.credit);
  const auto median = credits.begin() + std::ssize(credits) / 2;
  std::ranges::nth_element(credits, median);
  for (auto at = counts_.clients.begin(); at != counts_.clients.end();) {
    at->second.credit -= *median;
    if (at->second.credit > 0) {
      ++at;
    } else {
      counts_.other_clients += at->second.counts;
      at = counts_.clients.erase(at);
    }
  }
}

}  // namespace penstock::traffic
