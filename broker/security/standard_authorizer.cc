#include "broker/security/standard_authorizer.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "base/log.h"
#include "base/text.h"
#include "broker/security/decision_log.h"

namespace penstock::security {

namespace {

constexpr base::Logger log("authorizer");
// Where what has no ACLs is open, Kafka takes this name for "any".
constexpr std::string_view kSomeName = "hardcode";

using Principals = std::set<std::string, std::less<>>;

class StandardAuthorizer final : public Authorizer {
 public:
  StandardAuthorizer(Principals super_users, bool is_open_without_acls, AclSource acls)
      : super_users_(std::move(super_users)),
        is_open_without_acls_(is_open_without_acls),
        acls_(std::move(acls)) {}

  bool authorize(const Access& access) const override {
    if (super_users_.contains(access.principal)) return true;
    const auto acls = acls_();
    if (acls == nullptr) {
      if (is_told(access))
        log.info("{}: only super.users are authorized until the ACLs are loaded", describe_refusal(access));
      return false;
    }
    Access named = access;
    if (access.is_any_name) named.name = kSomeName;
    const AclTable::Verdict verdict = acls->judge(named);
    if (verdict.has_acls ? verdict.is_granted && verdict.denial == nullptr : is_open_without_acls_)
      return true;
    if (access.is_any_name && acls->grants_any(access)) return true;
    if (is_told(access)) {
      const std::string remedy = describe_remedy(access, verdict.denial);
      log.info("{}: {}{}", describe_refusal(access),
               verdict.denial == nullptr ? "no ACL allows it" : "an ACL denies it",
               remedy.empty() ? "" : ". To change this, run kafka-acls " + remedy);
    }
    return false;
  }

 private:
  bool is_told(const Access& access) const {
    return access.is_logged && refusals_.admit(access, base::SystemClock().now());
  }

  const Principals super_users_;
  const bool is_open_without_acls_;
  const AclSource acls_;
  mutable DecisionLog refusals_;
};

// Semicolons part them, since the names in certificates have commas.
Principals parse_super_users(std::string_view text) {
  Principals principals;
  for (const std::string_view entry : base::split(text, ';')) {
    const std::string_view one = base::trim(entry, " \t");
    if (one.empty()) continue;
    if (!one.contains(':'))
      log.warn("The entry '{0}' of super.users matches no principal; write User:{0}", one);
    principals.emplace(one);
  }
  return principals;
}

// Kafka starts with these configs and no authorizer, so this only warns.
void warn_without_authorizer(const AuthorizerConfig& config) {
  const bool is_closed = config.is_open_without_acls.is_set() && !config.is_open_without_acls();
  if (config.super_users().empty() && !is_closed) return;
  log.warn("Config {} has no effect: without authorizer.class.name, every request is authorized",
           is_closed ? config.is_open_without_acls.name() : config.super_users.name());
}

}  // namespace

base::Result<std::unique_ptr<Authorizer>> make_authorizer(const AuthorizerConfig& config, AclSource acls) {
  if (!config.has_acls()) {
    warn_without_authorizer(config);
    return std::make_unique<AllowAll>();
  }
  if (config.class_name() != kStandardAuthorizer) {
    return base::fail_config(base::Errc::kUnsupported, "authorizer.class.name",
                             fmt::format("{} is not supported; the only supported authorizer is {}",
                                         config.class_name(), kStandardAuthorizer));
  }
  Principals super_users = parse_super_users(config.super_users());
  return std::make_unique<StandardAuthorizer>(std::move(super_users), config.is_open_without_acls(),
                                              std::move(acls));
}

}  // namespace penstock::security
