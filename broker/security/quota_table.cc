#include "broker/security/quota_table.h"

#include <array>

namespace penstock::security {

namespace {

// The name, the default, and none.
std::array<std::optional<QuotaName>, 3> levels_of(std::string_view name) {
  std::array<std::optional<QuotaName>, 3> levels;
  levels[0].emplace(name);
  levels[1].emplace();
  return levels;
}

}  // namespace

std::optional<Quota> find_quota(const QuotaTable& table, std::string_view key, std::string_view principal,
                                std::string_view client_id) {
  if (table.empty()) return std::nullopt;
  const auto users = levels_of(principal.substr(principal.find(':') + 1));
  const auto clients = levels_of(client_id);
  for (const auto& user : users) {
    for (const auto& client : clients) {
      const auto entity = table.find({user, client});
      if (entity == table.end()) continue;
      const auto value = entity->second.find(key);
      if (value == entity->second.end()) continue;
      return Quota{value->second, {user ? users.front() : user, client ? clients.front() : client}};
    }
  }
  return std::nullopt;
}

QuotaPart find_quota_part(std::string_view type) {
  for (const auto& [name, part] : kQuotaParts) {
    if (name == type) return part;
  }
  return nullptr;
}

}  // namespace penstock::security
