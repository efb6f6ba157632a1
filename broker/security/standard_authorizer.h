// The authorizer that goes by ACLs, and the configs that ask for it.
//
// Threads: any. Source: KIP-801, KIP-679 (any name).
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "base/config.h"
#include "broker/security/acl_table.h"

namespace penstock::security {

inline constexpr std::string_view kStandardAuthorizer =
    "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

struct AuthorizerConfig final : base::ConfigSection {
  base::Key<std::string> class_name{this,
                                    "authorizer.class.name",
                                    "",
                                    {},
                                    base::Update::kReadOnly,
                                    "Set to org.apache.kafka.metadata.authorizer.StandardAuthorizer to "
                                    "enforce ACLs. If empty, every request is authorized."};
  base::Key<std::string> super_users{
      this,
      "super.users",
      "",
      {},
      base::Update::kReadOnly,
      "The principals that bypass all ACLs, separated by semicolons, for example User:alice;User:bob."};
  base::Key<bool> is_open_without_acls{this,
                                       "allow.everyone.if.no.acl.found",
                                       false,
                                       {},
                                       base::Update::kReadOnly,
                                       "Whether every principal may access a resource that has no ACLs."};

  bool has_acls() const { return !class_name().empty(); }
};

// The ACLs as of now. Null until they are loaded: then only super users are served.
using AclSource = std::function<std::shared_ptr<const AclTable>()>;

// AllowAll unless the config has ACLs. ERRORS: kUnsupported naming the config.
base::Result<std::unique_ptr<Authorizer>> make_authorizer(const AuthorizerConfig& config, AclSource acls);

}  // namespace penstock::security
