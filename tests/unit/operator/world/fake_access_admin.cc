#include "tests/unit/operator/world/fake_access_admin.h"

namespace penstock::reconcile {

using aio::Task;
using base::Result;

Task<Result<kafka::AclBindings>> FakeAccessAdmin::describe_acls(kafka::AclBinding filter) {
  CO_TRY(hooks_.before_look());
  kafka::AclBindings found = filter.resource == kafka::AclResource::kToken ? revocations : acls;
  std::erase_if(found,
                [&](const auto& acl) { return filter.principal && acl.principal != filter.principal; });
  co_return found;
}

Task<Result<>> FakeAccessAdmin::create_acls(kafka::AclBindings added) {
  CO_TRY(hooks_.before_change());
  for (const kafka::AclBinding& acl : added)
    (acl.resource == kafka::AclResource::kToken ? revocations : acls).insert(acl);
  co_return hooks_.after_change();
}

Task<Result<>> FakeAccessAdmin::delete_acls(kafka::AclBindings filters) {
  CO_TRY(hooks_.before_change());
  std::erase_if(acls, [&](const kafka::AclBinding& acl) {
    return filters.contains(acl) || filters.contains({.principal = acl.principal});
  });
  for (const kafka::AclBinding& filter : filters) revocations.erase(filter);
  co_return hooks_.after_change();
}

Task<Result<FakeAccessAdmin::PasswordsByUser>> FakeAccessAdmin::describe_passwords(
    std::optional<std::string> user) {
  CO_TRY(hooks_.before_look());
  PasswordsByUser found;
  for (const auto& [whose, password] : passwords)
    if (whose.first == user) found[*user][whose.second] = kafka::kScramIterationsMin;
  co_return found;
}

Task<Result<>> FakeAccessAdmin::alter_passwords(std::string user, kafka::PasswordChanges changes) {
  CO_TRY(hooks_.before_look());
  if (changes.size() != 1) co_return base::fail(base::Errc::kInvalidArgument, "one change at a time");
  const auto& [mechanism, password] = *changes.begin();
  if (!password && !passwords.contains({user, mechanism}))
    co_return base::fail(base::Errc::kNotFound, "no such password");
  CO_TRY(hooks_.before_change());
  passwords.erase({user, mechanism});
  if (password) passwords_ever.insert(passwords[{user, mechanism}] = password->text);
  co_return hooks_.after_change();
}

Task<Result<FakeAccessAdmin::RatesByOwner>> FakeAccessAdmin::describe_quotas(kafka::QuotaOwner filter) {
  CO_TRY(hooks_.before_look());
  co_return RatesByOwner(quotas.lower_bound(filter), quotas.upper_bound(filter));
}

Task<Result<>> FakeAccessAdmin::alter_quotas(kafka::QuotaOwner owner, kafka::QuotaChanges changes) {
  CO_TRY(hooks_.before_change());
  for (const auto& [key, rate] : changes) {
    quotas[owner].erase(key);
    if (rate) quotas[owner][key] = *rate;
  }
  if (quotas[owner].empty()) quotas.erase(owner);
  co_return hooks_.after_change();
}

}  // namespace penstock::reconcile
