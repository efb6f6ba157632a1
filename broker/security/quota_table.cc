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

std::size_t QuotaTable::Hash::operator()(const QuotaEntity& entity) const {
  std::size_t hash = 0;
  for (const auto& [type, part] : kQuotaParts)
    hash = 31 * hash + std::hash<std::optional<QuotaName>>()(entity.*part);
  return hash;
}

std::optional<double> QuotaTable::find(const QuotaEntity& entity, std::string_view key) const {
  const Values* values = (entity.ip ? addresses_ : clients_).find(entity);
  if (values == nullptr) return std::nullopt;
  const auto found = values->find(key);
  return found == values->end() ? std::nullopt : std::optional(found->second);
}

void QuotaTable::set(const QuotaEntity& entity, const std::string& key, double value) {
  Entities& entities = entity.ip ? addresses_ : clients_;
  if (entities.find(entity) == nullptr) entities.set(entity, {});
  (*entities.find_for_change(entity))[key] = value;
}

void QuotaTable::erase(const QuotaEntity& entity, const std::string& key) {
  Entities& entities = entity.ip ? addresses_ : clients_;
  Values* values = entities.find_for_change(entity);
  if (values == nullptr) return;
  values->erase(key);
  if (values->empty()) entities.erase(entity);
}

std::map<QuotaEntity, QuotaTable::Values> QuotaTable::entries() const {
  std::map<QuotaEntity, Values> sorted;
  for (const Entities* entities : {&clients_, &addresses_})
    entities->for_each(
        [&sorted](const QuotaEntity& entity, const Values& values) { sorted.emplace(entity, values); });
  return sorted;
}

std::optional<Quota> find_quota(const QuotaTable& table, std::string_view key, std::string_view principal,
                                std::string_view client_id) {
  if (table.empty()) return std::nullopt;
  const auto users = levels_of(principal.substr(principal.find(':') + 1));
  const auto clients = levels_of(client_id);
  for (const auto& user : users) {
    for (const auto& client : clients) {
      const std::optional<double> rate = table.find({user, client}, key);
      if (!rate) continue;
      return Quota{*rate, {user ? users.front() : user, client ? clients.front() : client}};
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
