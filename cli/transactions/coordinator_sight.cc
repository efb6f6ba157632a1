#include "cli/transactions/coordinator_sight.h"

#include <set>

#include <fmt/format.h>

#include "cli/transactions/transaction_state.h"
#include "kafka/client/access_admin.h"
#include "kafka/client/cluster.h"
#include "kafka/system_topics.h"

namespace penstock::cli {
namespace {

using base::Errc;

// No ACL names an ID that ends with this, unless its prefix does.
constexpr std::string_view kUnusedSuffix = "~penstock-permission-check";

// A client does not know its own principal, so it cannot evaluate the ACLs. But all IDs that the same ACLs
// match get the same decision, so one ID for each pattern covers them all.
std::set<std::string> ids_that_cover(const kafka::AclBindings& acls) {
  std::set<std::string> ids = {std::string(kUnusedSuffix)};
  for (const kafka::AclBinding& acl : acls) {
    const bool is_prefix = acl.pattern == kafka::AclPattern::kPrefixed;
    ids.insert(acl.name.value_or("").append(is_prefix ? kUnusedSuffix : ""));
  }
  return ids;
}

aio::Task<std::optional<std::string>> why_acls_may_hide(kafka::AdminClient& admin) {
  kafka::KafkaAccessAdmin access(admin);
  const auto acls = co_await access.describe_acls({.resource = kafka::AclResource::kTransactionalId});
  if (!acls && acls.error().code() == Errc::kUnsupported) co_return std::nullopt;
  if (!acls) co_return "the ACLs cannot be read, which needs Describe on the cluster: " + acls.error().what();
  for (const std::string& id : ids_that_cover(*acls)) {
    const auto described = co_await describe_transaction(admin, id);
    if (described || described.error().code() == Errc::kNotFound) continue;
    co_return "not every transactional ID can be described: " + described.error().what();
  }
  co_return std::nullopt;
}

}  // namespace

aio::Task<base::Result<CoordinatorEpochs>> read_coordinator_epochs(kafka::AdminClient& admin) {
  const auto topic = co_await view::describe_topic(admin, std::string(kafka::kTransactionsTopic));
  CoordinatorEpochs epochs;
  // This cluster has never had a coordinator.
  if (!topic && topic.error().code() == Errc::kNotFound) co_return epochs;
  if (!topic)
    co_return base::fail(Errc::kUnavailable, "a topic cannot be described: " + topic.error().what());
  for (const view::Partition& partition : topic->partitions) {
    if (!partition.leader)
      co_return base::fail(Errc::kUnavailable,
                           fmt::format("{}-{} has no leader", topic->name, partition.index));
    epochs[partition.index] = partition.leader_epoch;
  }
  co_return epochs;
}

aio::Task<std::optional<std::string>> why_transactions_may_be_hidden(
    kafka::AdminClient& admin, std::optional<CoordinatorEpochs> before) {
  const auto epochs = co_await read_coordinator_epochs(admin);
  if (!epochs) co_return epochs.error().what();
  if (before && *before != *epochs) co_return "a transaction coordinator has just moved";
  if (epochs->empty()) co_return std::nullopt;
  co_return co_await why_acls_may_hide(admin);
}

}  // namespace penstock::cli
