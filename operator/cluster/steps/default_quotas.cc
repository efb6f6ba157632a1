// Applies spec.defaultQuotas. Each declared quota is set on three entities:
//
// - The default user, which gives each user its own quota. A user's own quota takes precedence.
// - The user ANONYMOUS with the default client ID. Otherwise all unauthenticated clients would share one
//   quota, and one of them could throttle the others.
// - The user ANONYMOUS with the operator's client ID, at a rate that nothing reaches. That exempts the
//   operator where the nodes do not use TLS.
//
// The exemption is set first and removed last. It therefore also records in Kafka which quotas the operator
// manages, and the operator touches no others.
#include <set>

#include <nlohmann/json.hpp>

#include "kafka/client/access_admin.h"
#include "operator/cluster/client_settings.h"
#include "operator/controller/logger.h"

namespace penstock::reconcile {
namespace {

constexpr double kExemptRate = 1e15;
constexpr const char* kAnonymousUser = "ANONYMOUS";

using QuotaKeys = std::set<std::string>;

kafka::QuotaOwner operator_quota_owner() {
  return {{"user", kAnonymousUser}, {"client-id", "penstock-operator"}};
}

aio::Task<base::Result<kafka::QuotaRates>> read_quotas_of(kafka::AccessAdmin& access,
                                                          kafka::QuotaOwner owner) {
  CO_TRY_ASSIGN(auto live, co_await access.describe_quotas(owner));
  co_return std::move(live[owner]);
}

// Sets each of `keys` to its rate in `wanted`, or removes it. Returns whether that changed anything.
aio::Task<base::Result<bool>> converge_quotas(kafka::AccessAdmin& access, kafka::QuotaOwner owner,
                                              QuotaKeys keys, kafka::QuotaRates wanted) {
  CO_TRY_ASSIGN(const kafka::QuotaRates live, co_await read_quotas_of(access, owner));
  kafka::QuotaChanges changes;
  for (const std::string& key : keys) {
    const auto rate_in = [&key](const kafka::QuotaRates& rates) {
      return rates.contains(key) ? std::optional(rates.at(key)) : std::nullopt;
    };
    if (rate_in(live) != rate_in(wanted)) changes[key] = rate_in(wanted);
  }
  if (changes.empty()) co_return false;
  CO_TRY(co_await access.alter_quotas(std::move(owner), std::move(changes)));
  co_return true;
}

// `managed` has the quotas that are declared, and those that were. Returns whether a default changed.
aio::Task<base::Result<bool>> apply_default_quotas(kafka::AccessAdmin& access, QuotaKeys managed,
                                                   kafka::QuotaRates wanted) {
  QuotaKeys declared;
  kafka::QuotaRates exemptions;
  for (const auto& [key, rate] : wanted) {
    declared.insert(key);
    exemptions[key] = kExemptRate;
  }
  CO_TRY(co_await converge_quotas(access, operator_quota_owner(), declared, exemptions));

  // A quota for each client ID would take precedence over the own quota of the user ANONYMOUS.
  const kafka::QuotaOwner anonymous = {{"user", kAnonymousUser}};
  CO_TRY_ASSIGN(const kafka::QuotaRates own, co_await read_quotas_of(access, anonymous));
  kafka::QuotaRates per_client = wanted;
  for (const auto& [key, rate] : own) per_client.erase(key);
  const kafka::QuotaOwner each_client = {{"user", kAnonymousUser}, {"client-id", ""}};
  CO_TRY_ASSIGN(const bool has_changed_clients,
                co_await converge_quotas(access, each_client, managed, per_client));
  const kafka::QuotaOwner each_user = {{"user", ""}};
  CO_TRY_ASSIGN(const bool has_changed_users, co_await converge_quotas(access, each_user, managed, wanted));

  if (managed != declared)
    CO_TRY(co_await converge_quotas(access, operator_quota_owner(), managed, exemptions));
  co_return has_changed_clients || has_changed_users;
}

}  // namespace

StepResult reconcile_default_quotas(ClusterContext& context) {
  constexpr std::string_view kField = "spec.defaultQuotas";
  const auto admin = admin_for_client_settings(context);
  if (!admin) co_return StepOutcome::go_on();
  const kafka::QuotaRates& wanted = context.cluster.default_quotas;
  const auto recorded = co_await read_quotas_of(admin->access(), operator_quota_owner());
  // A later step reports unreachable brokers.
  if (!recorded && wanted.empty()) co_return StepOutcome::go_on();
  if (!recorded) co_return client_setting_failed(context, kField, recorded.error());
  QuotaKeys managed;
  for (const auto& [key, rate] : wanted) managed.insert(key);
  for (const auto& [key, rate] : *recorded) {
    if (rate == kExemptRate) managed.insert(key);
  }
  if (managed.empty()) co_return StepOutcome::go_on();
  const auto has_changed = co_await apply_default_quotas(admin->access(), std::move(managed), wanted);
  if (!has_changed) co_return client_setting_failed(context, kField, has_changed.error());
  if (*has_changed) log.info("Updated the default quotas of KafkaCluster {}", context.cluster.meta.key());
  co_return StepOutcome::go_on();
}

}  // namespace penstock::reconcile
