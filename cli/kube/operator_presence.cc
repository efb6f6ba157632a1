#include "cli/kube/operator_presence.h"

#include <nlohmann/json.hpp>

#include "base/clock.h"
#include "operator/kube/lease.h"
#include "operator/kube/object/conditions.h"
#include "operator/kube/object/rfc3339.h"
#include "operator/resources/schema/manifest.h"

namespace penstock::cli {

aio::Task<base::Result<bool>> is_operator_running(kube::KubeClient& client,
                                                  std::optional<std::int64_t>* expired_lease_age_ms) {
  // This allows for the difference between the clocks.
  constexpr std::int64_t kRenewalAgeMaxMs = 60'000;
  if (const auto found =
          co_await client.get(kube::kLeaseKind, resources::kOperatorNamespace, resources::kOperatorLease)) {
    const kube::LeaseRecord lease = kube::read_lease(*found);
    const std::int64_t age_ms =
        base::SystemClock().wall_ms() - kube::parse_rfc3339(lease.renew_time).value_or(0);
    if (expired_lease_age_ms != nullptr && !lease.holder.empty() && lease.duration_s > 0 &&
        age_ms / 1000 > lease.duration_s)
      *expired_lease_age_ms = age_ms;
    if (!lease.holder.empty() && age_ms < kRenewalAgeMaxMs) co_return true;
  }
  // The chart's nameOverride changes the first label.
  for (const char* selector : {"app.kubernetes.io/name=penstock-operator",
                               "app.kubernetes.io/component=operator,app.kubernetes.io/part-of=penstock"}) {
    CO_TRY_ASSIGN(const kube::Json pods, co_await client.list(kube::kPodKind, {"", selector}));
    for (const kube::Json& pod : kube::list_at(pods, "/items")) {
      if (kube::is_condition_true(pod, "Ready")) co_return true;
    }
  }
  co_return false;
}

}  // namespace penstock::cli
