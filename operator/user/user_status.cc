#include <nlohmann/json.hpp>

#include "operator/controller/report.h"
#include "operator/kube/object/rfc3339.h"
#include "operator/pki/x509.h"
#include "operator/user/user_context.h"
#include "operator/user/user_revocation.h"

namespace penstock::reconcile {

Json user_status(const UserContext& context) {
  const std::int64_t generation = kube::read_meta(*context.object).generation;
  Json status = kube::object_at(*context.object, "/status");
  status["observedGeneration"] = generation;
  status["resourceNamespace"] = kube::namespace_of(*context.object);
  if (context.secret) {
    const resources::Credentials held = resources::read_credentials(context.secret.get());
    status["binding"]["name"] = context.user.secret_name;
    for (const char* field : {"saslMechanism", "formerPasswordUntil", "certificateNotAfter"})
      status.erase(field);
    if (!held.password.empty()) status["saslMechanism"] = resources::client_mechanism(*context.secret);
    if (held.rotated_ms)
      status["formerPasswordUntil"] = kube::rfc3339(*held.rotated_ms + context.user.overlap_ms);
    if (!held.certificate.empty())
      status["certificateNotAfter"] = kube::rfc3339(pki::ends_ms(held.certificate));
    if (is_request_complete(context, held)) status["lastHandledRevocation"] = context.user.revocation;
  }
  Json conditions = kube::list_at(status, "/conditions");
  const Verdict well{"True", false, "Synced", "The user matches the spec"};
  set_verdict(conditions, judge(context.findings).value_or(well), generation, kube::rfc3339(context.wall_ms));
  status["conditions"] = std::move(conditions);
  return status;
}

}  // namespace penstock::reconcile
