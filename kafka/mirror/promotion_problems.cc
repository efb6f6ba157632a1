#include "kafka/mirror/promotion_problems.h"

#include <string>

namespace penstock::mirror {

std::optional<Problem> check_promoted_topic(const Spec& spec, std::string_view topic) {
  if (spec.paused || !spec.selects(topic)) return std::nullopt;
  if (spec.promotes(topic, kPlanned) || spec.promotes(topic, kFailover)) return std::nullopt;
  return Problem{std::string(kPromotionWithdrawn),
                 "it was promoted, so it does not follow the source. To keep using it here, promote it again "
                 "or exclude it"};
}

std::optional<Problem> check_uncopied_topic(const Spec& spec, std::string_view topic) {
  if (!spec.selects(topic) || !spec.promotes(topic, kFailover)) return std::nullopt;
  return Problem{"FailoverWithoutCopy",
                 "this cluster has no copy of it, and a failover copies nothing. Withdraw its promotion to "
                 "copy it, or exclude it"};
}

}  // namespace penstock::mirror
