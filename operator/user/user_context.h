// One pass over one KafkaUser, as its steps see it (docs/security/users.md).
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "kafka/client/access_admin.h"
#include "kafka/revocation.h"
#include "operator/controller/dependent.h"
#include "operator/resources/desired/user_secret.h"
#include "operator/resources/user/kafka_user.h"

namespace penstock::reconcile {

struct ClusterContext;

struct UserContext {
  Deps& deps;
  Seen object;  // As the server had it when the pass began: no view of the past gives anybody a right back.
  std::int64_t wall_ms = 0;
  // Once recorded in status these hold, whatever the spec then says.
  resources::ClusterRef cluster_ref = cluster_of(*object);
  resources::UserIdentity identity = resources::identity_of(*object);
  resources::KafkaUser user{};
  std::shared_ptr<TopicAdmin> admin{};
  Seen listener{};       // The row of the cluster's status.listeners that the Secret is for.
  Seen secret{};         // Null while there is none.
  bool is_gone = false;  // Let go, or not as we saw it: no status is written.
  std::vector<Finding> findings{};
  std::set<kafka::Revocation> revocations{};  // Kafka has these for the principal.

  // Null JSON when there is none. It holds until the next wait.
  const Json& cluster() const { return deps.store.clusters.find(cluster_ref.ns, cluster_ref.name); }
};

// How long a change in Kafka or in a Secret may go unnoticed; no watch tells of these.
inline constexpr auto kUserDriftInterval = base::seconds(30);
// Longer where there are many, so that all together ask no more of the API server than 300 do.
inline base::Duration user_drift_interval(std::size_t users) {
  return std::max<base::Duration>(kUserDriftInterval,
                                  base::milliseconds(100 * static_cast<std::int64_t>(users)));
}

// Returns false in the operator's own namespace. Deleting that namespace stops the operator, so nothing would
// remove the finalizer.
bool may_have_finalizer(const Deps& deps, const Json& user);
// Revokes what the grants of a KafkaUser that no longer exists still name.
aio::Task<base::Result<>> revoke_deleted_user(Deps& deps, std::string ns, std::string name,
                                              std::int64_t wall_ms);

// Goes on after what was asked of the brokers, or says why not.
base::Result<StepOutcome> after_asking(const UserContext& context, const base::Result<>& done);
// Success too when there is none.
aio::Task<base::Result<>> remove_password(UserContext& context, kafka::ScramMechanism mechanism);
// Takes all from Kafka that the principal has there: passwords first.
aio::Task<base::Result<>> revoke(UserContext& context);
// The end of that: the record of resources/user_grant.h goes.
aio::Task<base::Result<>> forget_grant(UserContext& context);
// Returns whether the cluster's own grant shows that this resource has its principal in Kafka.
bool has_own_grant(const UserContext& context);
// Takes the ACLs that allow what the namespace may not have.
aio::Task<base::Result<>> revoke_forbidden(UserContext& context);
// Unless the Secret is so. ERRORS: kConflict and kAlreadyExists when it is not as we saw it.
aio::Task<base::Result<>> write_user_secret(UserContext& context, resources::Credentials credentials);

StepResult delete_user(UserContext& context);
StepResult replace_finalizer_by_grant(UserContext& context);
StepResult restore_principal(UserContext& context);
StepResult withdraw_from_user(UserContext& context);
StepResult validate_user(UserContext& context);
StepResult check_user_permission(UserContext& context);
StepResult check_user_conflicts(UserContext& context);
StepResult reach_user_cluster(UserContext& context);
StepResult wait_for_authorizer(UserContext& context);
StepResult wait_for_revocation(UserContext& context);
StepResult hold_user(UserContext& context);
StepResult record_grant(UserContext& context);
StepResult reconcile_acls(UserContext& context);
StepResult reconcile_quotas(UserContext& context);
StepResult choose_listener(UserContext& context);
StepResult find_user_secret(UserContext& context);
StepResult withhold_first_credentials(UserContext& context);
StepResult read_revocations(UserContext& context);
StepResult reconcile_password(UserContext& context);
StepResult reconcile_user_certificate(UserContext& context);
// Of the cluster's pass.
StepResult remove_orphaned_users(ClusterContext& context);

// The status that the pass arrived at.
Json user_status(const UserContext& context);

}  // namespace penstock::reconcile
