// AlterClientQuotas.
#include <algorithm>
#include <cmath>
#include <limits>

#include <fmt/format.h>

#include "broker/controller/decide/decide.h"
#include "broker/controller/request_bounds.h"

namespace penstock::metadata {

using security::QuotaEntity;

namespace {

using QuotaChange = kafka::AlterClientQuotasRequest::OpData;

struct Key {
  std::string_view name;
  bool is_of_address = false;
  bool is_whole = false;
  double most = std::numeric_limits<double>::max();
};

constexpr Key kKeys[] = {
    {.name = security::kProducerByteRate, .is_whole = true, .most = static_cast<double>(INT64_MAX)},
    {.name = security::kConsumerByteRate, .is_whole = true, .most = static_cast<double>(INT64_MAX)},
    {.name = security::kRequestPercentage},
    {.name = security::kControllerMutationRate},
    {.name = security::kConnectionCreationRate, .is_of_address = true, .is_whole = true, .most = INT32_MAX},
};
constexpr double kRoundingMax = 1e-6;

Refused invalid(std::string message) { return {kafka::ErrorCode::kInvalidRequest, std::move(message)}; }

Refused check_entity(const std::optional<QuotaEntity>& entity) {
  if (!entity || (entity->ip && (entity->user || entity->client_id)))
    return invalid("Invalid client quota entity: specify a user, a client-id, one of each, or only an ip.");
  for (const auto& [type, part] : security::kQuotaParts) {
    const auto& name = (*entity).*part;
    if (name && *name == "")
      return invalid(fmt::format("Invalid client quota entity: the {} name is empty.", type));
  }
  const security::QuotaName ip = entity->ip.value_or(std::nullopt);
  if (ip && (ip->contains('/') || !security::AddressRange::parse(*ip)))
    return invalid(fmt::format("{} is not a valid IP address.", quoted_name(*ip)));
  return {};
}

Refused check_value(const QuotaEntity& entity, const QuotaChange& change) {
  const Key* key = std::ranges::find(kKeys, change.key, &Key::name);
  if (key == std::end(kKeys) || key->is_of_address != entity.ip.has_value())
    return invalid(
        fmt::format("Invalid configuration key {} for this type of quota entity.", quoted_name(change.key)));
  if (std::isnan(change.value) || change.value <= 0)
    return invalid(fmt::format("Quota {} must be greater than 0.", key->name));
  if (change.value > key->most)
    return invalid(fmt::format("Quota {} must be at most {}.", key->name, key->most));
  if (key->is_whole && (change.value < 1 || std::fmod(change.value, 1) > kRoundingMax))
    return invalid(fmt::format("Quota {} must be a whole number.", key->name));
  return {};
}

// All of them or none.
Refused change_quotas(const security::QuotaTable& table, const QuotaEntity& entity,
                      const std::vector<QuotaChange>& changes, Records& records) {
  std::set<std::string_view> keys;
  for (const QuotaChange& change : changes) {
    if (!keys.insert(change.key).second)
      return invalid(fmt::format("Duplicate quota key {} in the request.", quoted_name(change.key)));
    if (change.remove) continue;
    if (auto refused = check_value(entity, change)) return refused;
  }
  for (const QuotaChange& change : changes) {
    const std::optional<double> before = table.find(entity, change.key);
    if (change.remove ? !before : before == change.value) continue;
    kafka::ClientQuotaRecord record{
        .key = change.key, .value = change.remove ? 0 : change.value, .remove = change.remove};
    security::write_entity(entity, record.entity);
    records.emplace_back(std::move(record));
  }
  return {};
}

}  // namespace

Decision<kafka::AlterClientQuotasResponse> decide(const ControllerView& view,
                                                  const kafka::AlterClientQuotasRequest& request) {
  if (request.entries.size() > kRecordsPerOperationMax) return {.response = refuse_too_large(request)};
  std::map<std::optional<QuotaEntity>, int> counts;
  for (const auto& entry : request.entries) ++counts[security::read_entity(entry.entity)];
  // A row for each entry, with its entity.
  Decision<kafka::AlterClientQuotasResponse> decision{.response =
                                                          refuse_all(request, kafka::ErrorCode::kNone)};
  auto row = decision.response.entries.begin();
  for (const auto& entry : request.entries) {
    const auto entity = security::read_entity(entry.entity);
    Refused refused = check_entity(entity);
    if (!refused && counts[entity] > 1) refused = invalid("Duplicate quota entity in the request.");
    if (!refused) refused = change_quotas(*view.image.quotas(), *entity, entry.ops, decision.records);
    refused.tell(*row++);
  }
  if (!fit_one_operation(decision.records)) return {.response = refuse_too_large(request)};
  if (request.validate_only) decision.records.clear();
  return decision;
}

}  // namespace penstock::metadata
