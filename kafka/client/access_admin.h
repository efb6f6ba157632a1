// The admin calls about ACLs, SCRAM passwords and quotas. The real one is KafkaAccessAdmin; tests have a
// fake.
//
// ERRORS of all: those of AdminClient, and the broker's first refusal in its words: kPermissionDenied,
// kUnsupported (it has no authorizer), kNotFound (no such password), kUnavailable, kInvalidArgument.
// Threads: the client's reactor.
#pragma once

#include "base/aio/task.h"
#include "base/error.h"
#include "kafka/client/access.h"

namespace penstock::kafka {

class AdminClient;

class AccessAdmin {
 public:
  using PasswordsByUser = std::map<std::string, ScramPasswords>;
  using RatesByOwner = std::map<QuotaOwner, QuotaRates>;

  virtual ~AccessAdmin() = default;

  virtual aio::Task<base::Result<AclBindings>> describe_acls(AclBinding filter) = 0;
  virtual aio::Task<base::Result<>> create_acls(AclBindings acls) = 0;
  virtual aio::Task<base::Result<>> delete_acls(AclBindings filters) = 0;
  // Of one user, or of all. Who has none is left out.
  virtual aio::Task<base::Result<PasswordsByUser>> describe_passwords(std::optional<std::string> user) = 0;
  // Brokers take one change of a user at a time. Salting takes the reactor some milliseconds.
  virtual aio::Task<base::Result<>> alter_passwords(std::string user, PasswordChanges changes) = 0;
  // Of those owners that have just the filter's parts.
  virtual aio::Task<base::Result<RatesByOwner>> describe_quotas(QuotaOwner filter) = 0;
  virtual aio::Task<base::Result<>> alter_quotas(QuotaOwner owner, QuotaChanges changes) = 0;
};

class KafkaAccessAdmin final : public AccessAdmin {
 public:
  // The client outlives it.
  explicit KafkaAccessAdmin(AdminClient& client) : client_(client) {}

  aio::Task<base::Result<AclBindings>> describe_acls(AclBinding filter) override;
  aio::Task<base::Result<>> create_acls(AclBindings acls) override;
  aio::Task<base::Result<>> delete_acls(AclBindings filters) override;
  aio::Task<base::Result<PasswordsByUser>> describe_passwords(std::optional<std::string> user) override;
  aio::Task<base::Result<>> alter_passwords(std::string user, PasswordChanges changes) override;
  aio::Task<base::Result<RatesByOwner>> describe_quotas(QuotaOwner filter) override;
  aio::Task<base::Result<>> alter_quotas(QuotaOwner owner, QuotaChanges changes) override;

 private:
  AdminClient& client_;
};

}  // namespace penstock::kafka
