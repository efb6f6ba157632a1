#include "broker/mirror/acl_sync.h"

#include <algorithm>
#include <span>
#include <utility>

#include <fmt/format.h>

#include "base/quantity_words.h"
#include "kafka/client/access.h"
#include "kafka/client/partition_reader.h"
#include "kafka/messages/create_acls_request.h"
#include "kafka/messages/create_acls_response.h"
#include "kafka/messages/delete_acls_request.h"
#include "kafka/messages/delete_acls_response.h"
#include "kafka/messages/describe_acls_request.h"
#include "kafka/messages/describe_acls_response.h"
#include "kafka/revocation.h"

namespace penstock::mirror {

namespace {

constexpr std::int8_t kAnyAcl = 1;
constexpr std::int8_t kIdempotentWrite = 12;
constexpr std::int8_t kPrefixedPattern = 4;
constexpr std::size_t kAclsPerRequest = 500;

kafka::DescribeAclsRequest all_acls_request() {
  return {.resource_type_filter = kAnyAcl,
          .resource_name_filter = std::nullopt,
          .pattern_type_filter = kAnyAcl,
          .principal_filter = std::nullopt,
          .host_filter = std::nullopt,
          .operation = kAnyAcl,
          .permission_type = kAnyAcl};
}

base::Result<AclSet> acls_of(const base::Result<kafka::DescribeAclsResponse>& response, const char* side) {
  const base::Result<> checked =
      response ? kafka::check_error_code(response->error_code) : base::fail(response.error());
  if (response && response->error_code == kafka::to_wire(kafka::ErrorCode::kSecurityDisabled))
    return base::fail(base::Errc::kInvalidArgument, std::string(side) + " has no authorizer");
  if (!checked) return base::fail(checked.error().context(std::string("failed to list the ACLs of ") + side));
  AclSet acls;
  for (const auto& resource : response->resources) {
    const kafka::AclResource type{resource.resource_type};
    for (const auto& acl : resource.acls) {
      const bool is_copied = type == kafka::AclResource::kTopic || type == kafka::AclResource::kGroup ||
                             type == kafka::AclResource::kTransactionalId ||
                             acl.operation == kIdempotentWrite ||
                             kafka::Revocation::from_acl(acl.principal, resource.resource_name);
      if (is_copied)
        acls.insert({resource.resource_type, resource.resource_name, resource.pattern_type, acl.principal,
                     acl.host, acl.operation, acl.permission_type});
    }
  }
  return acls;
}

aio::Task<base::Result<>> change_acls(const ClusterClient& cluster, bool is_creation,
                                      std::span<const MirrorAcl> acls) {
  kafka::CreateAclsRequest creation;
  kafka::DeleteAclsRequest deletion;
  for (const MirrorAcl& acl : acls) {
    creation.creations.push_back({acl.resource_type, acl.resource, acl.pattern_type, acl.principal, acl.host,
                                  acl.operation, acl.permission});
    deletion.filters.push_back({acl.resource_type, acl.resource, acl.pattern_type, acl.principal, acl.host,
                                acl.operation, acl.permission});
  }
  if (is_creation) {
    CO_TRY_ASSIGN(const auto response, co_await cluster.call(cluster.self(), std::move(creation)));
    for (const auto& row : response.results) CO_TRY(check_response(row.error_code, row.error_message));
  } else {
    CO_TRY_ASSIGN(const auto response, co_await cluster.call(cluster.self(), std::move(deletion)));
    for (const auto& row : response.filter_results) CO_TRY(check_response(row.error_code, row.error_message));
  }
  co_return base::Result<>{};
}

bool is_denial(const MirrorAcl& acl) {
  return kafka::AclPermission{acl.permission} == kafka::AclPermission::kDeny;
}

bool is_topic_acl(const MirrorAcl& acl) {
  return kafka::AclResource{acl.resource_type} == kafka::AclResource::kTopic;
}

bool covers_any(const MirrorAcl& acl, const std::set<std::string>& topics) {
  if (acl.pattern_type != kPrefixedPattern)
    return acl.resource == "*" ? !topics.empty() : topics.contains(acl.resource);
  const auto first = topics.lower_bound(acl.resource);
  return first != topics.end() && first->starts_with(acl.resource);
}

// It also keeps the ACLs of topics that the source has yet to create.
bool is_selected_acl(const MirrorAcl& acl, const Spec& spec, const std::set<std::string>& topics) {
  if (!is_topic_acl(acl) || covers_any(acl, topics) || spec.selects(acl.resource)) return true;
  if (acl.pattern_type != kPrefixedPattern) return acl.resource == "*";
  return std::ranges::any_of(spec.topics.include,
                             [&](const std::string& pattern) { return pattern.starts_with(acl.resource); });
}

bool can_match_one_topic(const MirrorAcl& first, const MirrorAcl& second) {
  const auto covers = [](const MirrorAcl& wide, const MirrorAcl& narrow) {
    return wide.pattern_type == kPrefixedPattern ? narrow.resource.starts_with(wide.resource)
                                                 : wide.resource == "*" || wide.resource == narrow.resource;
  };
  return covers(first, second) || covers(second, first);
}

bool concerns(const MirrorAcl& acl, const std::set<std::string>& topics) {
  return is_topic_acl(acl) ? covers_any(acl, topics) : !topics.empty();
}

}  // namespace

AclSet select_acls(const AclSet& source, const AclSet& owned, const Spec& spec,
                   const std::set<std::string>& topics) {
  AclSet selected;
  std::vector<const MirrorAcl*> wide_grants;
  for (const MirrorAcl& acl : source) {
    if (!owned.contains(acl) && !is_selected_acl(acl, spec, topics)) continue;
    selected.insert(acl);
    if (is_topic_acl(acl) && !is_denial(acl) && (acl.pattern_type == kPrefixedPattern || acl.resource == "*"))
      wide_grants.push_back(&acl);
  }
  for (const MirrorAcl& acl : source) {
    if (is_denial(acl) && std::ranges::any_of(wide_grants, [&](const MirrorAcl* grant) {
          return can_match_one_topic(*grant, acl);
        }))
      selected.insert(acl);
  }
  return selected;
}

std::vector<AclChange> plan_acl_changes(const AclSet& source, const AclSet& local, const AclSet& owned) {
  // These add denials, remove grants, add grants and remove denials.
  std::vector<AclChange> changes = {{true}, {false}, {true}, {false}};
  for (const MirrorAcl& acl : source) {
    // The operator withdraws a revocation if this cluster has its own user of that name.
    if (owned.contains(acl) && kafka::Revocation::from_acl(acl.principal, acl.resource)) continue;
    if (!local.contains(acl)) changes[is_denial(acl) ? 0 : 2].acls.push_back(acl);
  }
  for (const MirrorAcl& acl : owned) {
    if (!source.contains(acl) && local.contains(acl)) changes[is_denial(acl) ? 3 : 1].acls.push_back(acl);
  }
  std::erase_if(changes, [](const AclChange& change) { return change.acls.empty(); });
  return changes;
}

WithheldAcls withhold_acl_changes(std::vector<AclChange>& changes, const AclSet& owned,
                                  const PromotedTopics& topics) {
  WithheldAcls withheld;
  bool has_withheld_denial = false;
  // The restrictions come first. Without all of them, a grant could allow more than the source does.
  for (AclChange& change : changes) {
    std::erase_if(change.acls, [&](const MirrorAcl& acl) {
      const bool is_concerned = concerns(acl, topics.requested);
      if (change.is_creation == is_denial(acl)) {
        has_withheld_denial |= is_concerned && change.is_creation;
        withheld.restrictions += is_concerned ? 1 : 0;
        return is_concerned;
      }
      // An administrator of this cluster has revoked it.
      if (change.is_creation && is_concerned && owned.contains(acl)) return true;
      const bool is_withheld = concerns(acl, topics.promoted) ||
                               (change.is_creation ? has_withheld_denial : withheld.restrictions > 0);
      withheld.grants += is_withheld ? 1 : 0;
      return is_withheld;
    });
  }
  std::erase_if(changes, [](const AclChange& change) { return change.acls.empty(); });
  return withheld;
}

void AclSync::account_for(Findings& findings) const {
  using account::State;
  if (!context_.spec.acls) return findings.add(State::kOmitted, "Acls", "ACLs are not selected.");
  findings.add(State::kIncluded, "Acls",
               fmt::format("{} of topics, groups and transactional IDs.", base::counted(selected_, "ACL")));
  findings.add(
      State::kOmitted, "Acls",
      unselected_ == 0
          ? "Permissions on the cluster are not copied."
          : fmt::format("Permissions on the cluster are not copied, and neither are {} of other topics.",
                        base::counted(unselected_, "ACL")));
  if (withheld_.restrictions > 0)
    findings.add(
        State::kOmitted, "Acls",
        fmt::format("The source has {} since the promotion was requested. They are not copied, so that "
                    "applications keep their access here.",
                    base::counted(withheld_.restrictions, "further restriction")));
  if (withheld_.grants > 0)
    findings.add(
        State::kMissing, "Acls",
        fmt::format("The source allows more than this cluster, in {}. After a promotion was requested, that "
                    "is not copied if it could allow too much. Create here the grants that you need.",
                    base::counted(withheld_.grants, "ACL")));
}

aio::Task<base::Result<>> AclSync::sync(const SourceCluster& source) {
  const ClusterClient& cluster = context_.cluster;
  const Spec& spec = context_.spec;
  CO_TRY_ASSIGN(const AclSet all,
                acls_of(co_await source_.call(source_.some_broker(), all_acls_request()), "the source"));
  CO_TRY_ASSIGN(const AclSet ours,
                acls_of(co_await cluster.call(cluster.self(), all_acls_request()), "this cluster"));
  std::set<std::string> selected;
  for (const auto& [name, topic] : source.topics) {
    if (spec.selects(name)) selected.insert(name);
  }
  PromotedTopics topics;
  for (const auto& [name, topic] : context_.local_topics()) {
    if (topic.stage > Stage::kFollow) topics.promoted.insert(name);
    if (topic.stage > Stage::kFollow || spec.promotes(name, kPlanned) || spec.promotes(name, kFailover))
      topics.requested.insert(name);
  }
  AclSet& owned = context_.state.acls;
  const AclSet theirs = select_acls(all, owned, spec, selected);
  selected_ = std::ssize(theirs);
  unselected_ = std::ssize(all) - selected_;
  std::vector<AclChange> changes = plan_acl_changes(theirs, ours, owned);
  withheld_ = withhold_acl_changes(changes, owned, topics);
  if (context_.is_dry_run()) co_return base::Result<>{};
  std::erase_if(owned, [&](const MirrorAcl& acl) { return !theirs.contains(acl) && !ours.contains(acl); });
  for (const AclChange& change : changes) owned.insert(change.acls.begin(), change.acls.end());
  // A binding that was created without this record could never be revoked.
  if (!changes.empty()) CO_TRY(co_await context_.log.save());
  for (const AclChange& change : changes) {
    for (std::span<const MirrorAcl> left = change.acls; !left.empty();) {
      const auto part = left.first(std::min(left.size(), kAclsPerRequest));
      left = left.subspan(part.size());
      CO_TRY(co_await change_acls(cluster, change.is_creation, part));
    }
  }
  co_return base::Result<>{};
}

}  // namespace penstock::mirror
