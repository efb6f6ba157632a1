// The client quotas of a cluster, and which of them counts for a client.
//
// Threads: values. Source: KIP-55, KIP-546, KIP-599, KIP-612.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/cow_map.h"

namespace penstock::security {

inline constexpr std::string_view kProducerByteRate = "producer_byte_rate";
inline constexpr std::string_view kConsumerByteRate = "consumer_byte_rate";
inline constexpr std::string_view kRequestPercentage = "request_percentage";
inline constexpr std::string_view kControllerMutationRate = "controller_mutation_rate";
inline constexpr std::string_view kConnectionCreationRate = "connection_creation_rate";

using QuotaName = std::optional<std::string>;  // nullopt: <default>.

// A user, a client id, both, or an address.
struct QuotaEntity {
  std::optional<QuotaName> user;
  std::optional<QuotaName> client_id;
  std::optional<QuotaName> ip;

  friend auto operator<=>(const QuotaEntity&, const QuotaEntity&) = default;
};

// Copies share their entries, so neither a copy nor a change takes longer in a large table.
class QuotaTable {
 public:
  using Values = std::map<std::string, double, std::less<>>;

  bool empty() const { return clients_.empty() && addresses_.empty(); }
  std::optional<double> find(const QuotaEntity& entity, std::string_view key) const;
  void set(const QuotaEntity& entity, const std::string& key, double value);
  void erase(const QuotaEntity& entity, const std::string& key);
  // Returns all entities in ascending order.
  std::map<QuotaEntity, Values> entries() const;
  template <typename Visit>
  void for_each_address(Visit visit) const {
    addresses_.for_each(visit);
  }

 private:
  struct Hash {
    std::size_t operator()(const QuotaEntity& entity) const;
  };
  using Entities = base::CowMap<QuotaEntity, Values, Hash>;

  Entities clients_;
  Entities addresses_;
};

struct Quota {
  double rate = 0;
  QuotaEntity account;  // Those who share it: of a default each has its own.
};

// The one that is most about this client: its user's, the default user's, or one without a user, and among
// those the same by client id. `principal` is "User:alice".
std::optional<Quota> find_quota(const QuotaTable& table, std::string_view key, std::string_view principal,
                                std::string_view client_id);

// --- Entities as messages and records have them.
using QuotaPart = std::optional<QuotaName> QuotaEntity::*;
inline constexpr std::pair<std::string_view, QuotaPart> kQuotaParts[] = {
    {"user", &QuotaEntity::user}, {"client-id", &QuotaEntity::client_id}, {"ip", &QuotaEntity::ip}};
// Null when there is no such type.
QuotaPart find_quota_part(std::string_view type);

// nullopt: it has no part, one twice, or one of an unknown type.
template <typename Part>
std::optional<QuotaEntity> read_entity(const std::vector<Part>& parts) {
  if (parts.empty()) return std::nullopt;
  QuotaEntity entity;
  for (const Part& each : parts) {
    const QuotaPart part = find_quota_part(each.entity_type);
    if (part == nullptr || (entity.*part).has_value()) return std::nullopt;
    (entity.*part).emplace(each.entity_name);
  }
  return entity;
}
template <typename Part>
void write_entity(const QuotaEntity& entity, std::vector<Part>& parts) {
  for (const auto& [type, part] : kQuotaParts) {
    if (entity.*part) parts.push_back({std::string(type), *(entity.*part)});
  }
}

}  // namespace penstock::security
