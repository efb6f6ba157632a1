// The cluster's ACLs. The brokers return them only to a user who may describe the cluster.
#include <nlohmann/json.hpp>

#include "base/text.h"
#include "cli/console/calls.h"
#include "kafka/client/access_admin.h"

namespace penstock::console {
namespace {

// The response also has the number of all matches, so the page can ask for a narrower filter.
constexpr std::size_t kAclRowsMax = 5000;
constexpr std::size_t kAclTextBytesMax = 2 << 20;

// With a name, the filter also matches the wildcard and the prefixes that apply to that resource.
base::Result<kafka::AclBinding> acl_filter_of(const Json& values) {
  kafka::AclBinding filter;
  if (values.contains("resourceType")) {
    TRY_ASSIGN(const std::string name, needed_text(values, "resourceType"));
    const auto type = kafka::acl_value<kafka::AclResource>(name);
    if (!type) return base::fail(base::Errc::kInvalidArgument, "resourceType is not a type of resource.");
    filter.resource = *type;
  }
  if (values.contains("resourceName")) {
    TRY_ASSIGN(filter.name, needed_text(values, "resourceName"));
    filter.pattern = kafka::AclPattern::kMatch;
  }
  return filter;
}

// The type may be left out. A colon does not show that it is there, because names can have one too.
bool applies_to(std::string_view principal, std::string_view wanted) {
  principal = base::trim(principal);
  wanted = base::trim(wanted);
  return principal == "User:*" || principal == wanted || principal == "User:" + std::string(wanted);
}

}  // namespace

Answer acls_call(const Call& call) {
  CO_TRY_ASSIGN(const kafka::AclBinding filter, acl_filter_of(call.values));
  std::optional<std::string> principal;
  if (call.values.contains("principal")) {
    CO_TRY_ASSIGN(principal, needed_text(call.values, "principal"));
  }
  // Brokers log and count each refusal, so an open page must not keep sending this request.
  if (!call.may_describe) co_return Json{{"authorized", false}};
  kafka::KafkaAccessAdmin access(call.admin);
  const auto acls = co_await access.describe_acls(filter);
  if (!acls && acls.error().code() == base::Errc::kPermissionDenied) co_return Json{{"authorized", false}};
  if (!acls && acls.error().code() == base::Errc::kUnsupported)
    co_return Json{{"authorized", true}, {"hasAuthorizer", false}};
  if (!acls) co_return base::fail(acls.error().context("Failed to list the ACLs"));
  Json rows = Json::array();
  std::size_t count = 0;
  std::size_t text_bytes = 0;
  for (const kafka::AclBinding& acl : *acls) {
    if (principal && !applies_to(*acl.principal, *principal)) continue;
    text_bytes += acl.principal->size() + acl.name->size() + acl.host->size();
    if (++count > kAclRowsMax || text_bytes > kAclTextBytesMax) continue;
    rows.push_back({{"principal", *acl.principal},
                    {"permission", kafka::acl_name(acl.permission)},
                    {"operation", kafka::acl_name(acl.operation)},
                    {"resourceType", kafka::acl_name(acl.resource)},
                    {"resourceName", *acl.name},
                    {"patternType", kafka::acl_name(acl.pattern)},
                    {"host", *acl.host}});
  }
  co_return Json{{"authorized", true}, {"hasAuthorizer", true}, {"count", count}, {"acls", std::move(rows)}};
}

}  // namespace penstock::console
