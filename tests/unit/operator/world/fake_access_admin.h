// The users of a Kafka in memory.
#pragma once

#include <functional>
#include <utility>

#include "kafka/client/access_admin.h"

namespace penstock::reconcile {

class FakeAccessAdmin final : public kafka::AccessAdmin {
 public:
  // The operator may die in each of them.
  struct Hooks {
    std::function<base::Result<>()> before_look;
    std::function<base::Result<>()> before_change;
    std::function<base::Result<>()> after_change;
  };
  explicit FakeAccessAdmin(Hooks hooks) : hooks_(std::move(hooks)) {}

  // Filters are a whole ACL, or a principal.
  aio::Task<base::Result<kafka::AclBindings>> describe_acls(kafka::AclBinding filter) override;
  aio::Task<base::Result<>> create_acls(kafka::AclBindings added) override;
  aio::Task<base::Result<>> delete_acls(kafka::AclBindings filters) override;
  aio::Task<base::Result<PasswordsByUser>> describe_passwords(std::optional<std::string> user) override;
  aio::Task<base::Result<>> alter_passwords(std::string user, kafka::PasswordChanges changes) override;
  aio::Task<base::Result<RatesByOwner>> describe_quotas(kafka::QuotaOwner filter) override;
  aio::Task<base::Result<>> alter_quotas(kafka::QuotaOwner owner, kafka::QuotaChanges changes) override;

  kafka::AclBindings acls;
  kafka::AclBindings revocations;  // These are the ACLs of delegation tokens, which `acls` leaves out.
  std::map<std::pair<std::string, kafka::ScramMechanism>, std::string> passwords;
  std::set<std::string> passwords_ever;
  RatesByOwner quotas;

 private:
  const Hooks hooks_;
};

}  // namespace penstock::reconcile
