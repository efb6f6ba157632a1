#include "cli/view/users.h"

#include <map>

#include "kafka/client/access_admin.h"

namespace penstock::view {

aio::Task<Users> read_users(kafka::AdminClient& admin, std::optional<std::string> name) {
  constexpr std::string_view kType = "User:";
  kafka::KafkaAccessAdmin access(admin);
  Users found;
  std::map<std::string, User> users;
  // Whether to go on.
  const auto note = [&found](const char* what, const base::Error& error) {
    found.gaps.push_back({what, {}, error});
    return error.code() != base::Errc::kUnavailable && error.code() != base::Errc::kTimedOut;
  };
  if (const auto passwords = co_await access.describe_passwords(name)) {
    for (const auto& [user, own] : *passwords) users[user].passwords = own;
  } else if (!note("passwords", passwords.error())) {
    co_return found;
  }
  if (const auto quotas = co_await access.describe_quotas({{"user", name}})) {
    for (const auto& [owner, rates] : *quotas) {
      const auto user = owner.find("user");
      if (user != owner.end() && !user->second.value_or("").empty()) users[*user->second].quotas = rates;
    }
  } else {
    note("quotas", quotas.error());
  }
  kafka::AclBinding filter;
  if (name) filter.principal = std::string(kType) + *name;
  if (const auto acls = co_await access.describe_acls(filter)) {
    for (const kafka::AclBinding& acl : *acls) {
      if (acl.principal.value_or("").starts_with(kType))
        users[acl.principal->substr(kType.size())].acls.insert(acl);
    }
  } else if (acls.error().code() == base::Errc::kUnsupported) {
    found.has_authorizer = false;
  } else {
    note("ACLs", acls.error());
  }
  for (auto& [user, one] : users) {
    one.name = user;
    found.users.push_back(std::move(one));
  }
  co_return found;
}

aio::Task<base::Result<std::map<std::string, DefaultQuota>>> read_default_quotas(kafka::AdminClient& admin,
                                                                                 User user) {
  // These are in Kafka's order of precedence. The user's own quotas rank between the first and the second.
  const std::vector<kafka::QuotaOwner> owners = {{{"user", user.name}, {"client-id", ""}},
                                                 {{"user", ""}, {"client-id", ""}},
                                                 {{"user", ""}},
                                                 {{"client-id", ""}}};
  kafka::KafkaAccessAdmin access(admin);
  std::map<std::string, DefaultQuota> defaults;
  for (const kafka::QuotaOwner& owner : owners) {
    CO_TRY_ASSIGN(auto rates, co_await access.describe_quotas(owner));
    for (const auto& [key, rate] : rates[owner]) {
      if (owner == owners.front() || !user.quotas.contains(key))
        defaults.try_emplace(key, DefaultQuota{rate, owner.contains("client-id")});
    }
  }
  co_return defaults;
}

}  // namespace penstock::view
