#include "operator/controller/account_condition.h"

#include <vector>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "kafka/account/account.h"
#include "operator/kube/object/conditions.h"

namespace penstock::reconcile {

void set_account_condition(kube::Json& status, std::int64_t generation, const std::string& now) {
  if (kube::list_at(status, "/account").empty()) return;
  const std::vector<account::Entry> gaps = status["account"].get<account::Account>().gaps();
  kube::Condition condition{"Complete", "True", "NothingMissing",
                            "status.account lists what is carried over"};
  if (!gaps.empty()) {
    const bool is_missing = gaps.front().state == account::State::kMissing;
    condition = {
        "Complete", is_missing ? "False" : "Unknown", is_missing ? "ItemsMissing" : "ItemsUnknown",
        fmt::format("{}: {}{}", gaps.front().item, gaps.front().message,
                    gaps.size() > 1 ? fmt::format(" status.account lists {} more.", gaps.size() - 1) : "")};
  }
  kube::set_condition(status["conditions"], condition, generation, now);
}

}  // namespace penstock::reconcile
