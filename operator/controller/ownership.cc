#include "operator/controller/ownership.h"

#include <set>

#include <nlohmann/json.hpp>

#include "operator/api/kinds.h"
#include "operator/controller/logger.h"
#include "operator/resources/schema/diff.h"

namespace penstock::reconcile {
namespace {

using base::Errc;
using base::Result;

// What is to change of its labels and its owners; empty for nothing.
Json lost_marks(const Json& wanted, const Json& live) {
  Json patch;
  for (const auto& [name, value] : kube::text_map(kube::object_at(wanted, "/metadata/labels"))) {
    // That one may be of the release that made it.
    if (name != resources::kVersionLabel && kube::label_of(live, name) != value)
      patch["metadata"]["labels"][name] = value;
  }
  if (!controller_of(live).is_object()) {
    Json owners = kube::list_at(live, "/metadata/ownerReferences");
    owners.push_back(controller_of(wanted));
    patch["metadata"]["ownerReferences"] = std::move(owners);
  }
  return patch;
}

// By what it selects its pods with, which can never change.
Json lost_labels(const Json& set) {
  Json labels = kube::object_at(set, "/spec/selector/matchLabels");
  labels[resources::kManagedByLabel] = resources::kManagedByValue;
  Json lost;
  for (const auto& [name, value] : kube::text_map(labels))
    if (kube::label_of(set, name) != value) lost[name] = value;
  return lost;
}

std::set<std::string> sets_of_pods(const Deps& deps, const kube::ObjectMeta& cluster) {
  std::set<std::string> names;
  for (const Json* pod : node_pods(deps, cluster.ns, cluster.name)) {
    const Json& owner = controller_of(*pod);
    if (kube::text_at(owner, "/kind") == kube::kStatefulSetKind.kind)
      names.insert(kube::text_at(owner, "/name"));
  }
  return names;
}

aio::Task<Result<>> put_labels_back(Deps& deps, std::string cluster_uid, std::string ns, std::string name) {
  Json set = deps.store.stateful_sets.find(ns, name);
  if (!set.is_object()) {
    auto live = co_await deps.kube.get(kube::kStatefulSetKind, ns, name);
    // It was deleted, and its pods are on their way out, or stay.
    if (!live && live.error().code() == Errc::kNotFound) co_return Result<>();
    if (!live) co_return base::fail(live.error());
    set = std::move(*live);
  }
  Json patch;
  patch["metadata"]["labels"] = lost_labels(set);
  if (patch["metadata"]["labels"].empty() || kube::text_at(controller_of(set), "/uid") != cluster_uid)
    co_return Result<>();
  log.info("Restoring missing labels on StatefulSet {}/{}", ns, name);
  CO_TRY_ASSIGN(const Json changed,
                co_await deps.kube.merge_patch(kube::kStatefulSetKind, ns, name, std::move(patch), ""));
  deps.store.stateful_sets.put_answer(changed);
  co_return Result<>();
}

}  // namespace

const Json& controller_of(const Json& object) {
  static const Json kNone;
  for (const Json& owner : kube::list_at(object, "/metadata/ownerReferences")) {
    if (kube::flag_at(owner, "/controller")) return owner;
  }
  return kNone;
}

aio::Task<Result<>> check_owner_is_there(Deps& deps, const Json& desired, const Json& live) {
  if (controller_of(live).is_object()) co_return Result<>();
  const Json owner = controller_of(desired);
  const api::ResourceKind* row = api::find_kind(kube::text_at(owner, "/kind"));
  if (row == nullptr) co_return Result<>();
  const std::string name = kube::text_at(owner, "/name");
  const auto found = co_await deps.kube.get(row->kind, kube::namespace_of(desired), name);
  if (!found && found.error().code() != Errc::kNotFound) co_return base::fail(found.error());
  if (found && kube::uid_of(*found) == kube::text_at(owner, "/uid") && !kube::is_being_deleted(*found))
    co_return Result<>();
  co_return base::fail(Errc::kConflict, std::string(row->kind.kind) + " " + name + " is being deleted");
}

aio::Task<Result<Json>> find_or_make(Deps& deps, kube::Kind kind, Json wanted) {
  const std::string ns = kube::namespace_of(wanted);
  const std::string name = kube::name_of(wanted);
  Json live = deps.store.of(kind).find(ns, name);
  if (!live.is_object()) {
    // Created, not applied: if our view is old and there is one already, it must not be overwritten.
    auto made = co_await deps.kube.create(kind, wanted);
    if (!made && made.error().code() == Errc::kAlreadyExists) made = co_await deps.kube.get(kind, ns, name);
    if (!made) co_return base::fail(made.error());
    live = std::move(*made);
  }
  CO_TRY(check_owner(kind, wanted, live));
  Json patch = lost_marks(wanted, live);
  if (!patch.empty()) {
    CO_TRY(co_await check_owner_is_there(deps, wanted, live));
    patch["metadata"]["resourceVersion"] = live["metadata"]["resourceVersion"];
    CO_TRY_ASSIGN(live, co_await deps.kube.merge_patch(kind, ns, name, std::move(patch), ""));
  }
  deps.store.of(kind).put_answer(live);
  co_return live;
}

aio::Task<Result<Json>> apply_unwatched(Deps& deps, kube::Kind kind, Json desired) {
  auto live = co_await deps.kube.get(kind, kube::namespace_of(desired), kube::name_of(desired));
  if (!live && live.error().code() != Errc::kNotFound) co_return live;
  if (live) CO_TRY(check_owner(kind, desired, *live));
  if (live && resources::is_covered(desired, *live)) co_return live;
  co_return co_await deps.kube.apply(kind, std::move(desired), {});
}

aio::Task<Result<>> check_is_as_asked(Deps& deps, const Json& cluster) {
  CO_TRY_ASSIGN(const bool is_same, co_await is_still_there(deps, kube::kKafkaClusterKind, cluster));
  if (is_same) co_return Result<>();
  co_return base::fail(Errc::kConflict,
                       "KafkaCluster " + kube::name_of(cluster) +
                           " changed during the reconcile; retrying with the latest version");
}

aio::Task<> keep_sets_in_sight(Deps& deps, kube::ObjectMeta cluster) {
  for (const std::string& name : sets_of_pods(deps, cluster)) {
    const Json& seen = deps.store.stateful_sets.find(cluster.ns, name);
    if (seen.is_object() && lost_labels(seen).empty()) continue;
    const auto done = co_await put_labels_back(deps, cluster.uid, cluster.ns, name);
    // The pass does without, as far as it can, and says what it meets.
    if (!done)
      log.warn("Failed to restore the labels of StatefulSet {}/{}: {}", cluster.ns, name,
               done.error().what());
  }
}

}  // namespace penstock::reconcile
