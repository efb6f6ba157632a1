// Topics whose KafkaTopics were deleted with deletionPolicy Delete: they go when undeleteWindow has passed.
// As soon as there is a KafkaTopic for one again its mark is void, whether or not that resource is well.
//
// The mark's version is the arbiter: who deletes the topic, or takes it back, first changes the mark as it
// saw it. Cluster and resource are read again before.
#include <algorithm>
#include <set>

#include <nlohmann/json.hpp>

#include "operator/cluster/cluster_context.h"
#include "operator/controller/logger.h"
#include "operator/kube/object/rfc3339.h"
#include "operator/resources/allowed_namespaces.h"
#include "operator/resources/deleted_topic.h"

namespace penstock::reconcile {
namespace {

using base::Errc;
using resources::DeletedTopic;

// In one pass, which others wait for.
constexpr std::size_t kMarksAtOnce = 20;
constexpr auto kMarksRetry = base::seconds(1);
// How long a broker is left in peace that refused.
constexpr std::int64_t kRefusedMs = 600'000;
// How long a mark outlives a topic that gave way: until its files are gone too (file.delete.delay.ms), and
// the volume tells whether that was enough.
constexpr std::int64_t kGoneMs = 120'000;

struct Marked {
  Json config_map;
  DeletedTopic topic;
};

struct Marks {
  std::set<std::string> out_of_sight;  // Namespaces with topics whose time has come.
  std::set<std::string> refused;       // Topics that the brokers refused to delete.
  std::vector<Marked> due;
  std::vector<Marked> wanted;  // Somebody has come for these.
  std::int64_t next_ms = 0;    // Until the next one is due; 0 for none.
};

resources::ClusterRef ref_of(const ClusterContext& context) {
  return {context.cluster.meta.ns, context.cluster.meta.name};
}

bool is_about(const Json& resource, const ClusterContext& context, const DeletedTopic& topic) {
  return resource.is_object() && !kube::is_being_deleted(resource) &&
         cluster_of(resource) == ref_of(context) && topic_name_of(resource) == topic.topic_name &&
         resources::may_have_topic(*context.object, kube::namespace_of(resource), topic.topic_name);
}

// How long the mark stands as it is, from its `deleted_ms` on.
std::int64_t patience_of(const ClusterContext& context, const DeletedTopic& topic) {
  if (topic.state == DeletedTopic::kGone) return kGoneMs;
  if (topic.state == DeletedTopic::kRefused) return kRefusedMs;
  return topic.gives_way ? 0 : context.cluster.undelete_window_ms;
}

bool is_resource_seen(const ClusterContext& context, const DeletedTopic& topic) {
  return context.deps.store.topics.any_with_key(
      topic_key(ref_of(context), topic.topic_name),
      [&](const Json& one) { return is_about(one, context, topic); });
}

Marks look_at_marks(const ClusterContext& context) {
  const auto& meta = context.cluster.meta;
  Marks marks;
  for (const Json* one :
       context.deps.store.config_maps.with_label(meta.ns, resources::kClusterLabel, meta.name)) {
    if (kube::label_of(*one, resources::kComponentLabel) != resources::kDeletedTopicComponent) continue;
    const auto topic = resources::read_deleted_topic(*one);
    if (!topic) continue;
    const bool is_gone = topic->state == DeletedTopic::kGone;
    const bool is_wanted =
        topic->state != DeletedTopic::kDeleting && !is_gone && is_resource_seen(context, *topic);
    // What is taken back already is finished by the resource's own pass.
    if (is_wanted && !topic->is_waiting()) continue;
    if (!is_wanted && topic->state == DeletedTopic::kRefused) marks.refused.insert(topic->topic_name);
    const std::int64_t left = topic->deleted_ms + patience_of(context, *topic) - context.wall_ms;
    if (!is_wanted && (topic->is_waiting() || is_gone) && left > 0) {
      marks.next_ms = marks.next_ms == 0 ? left : std::min(marks.next_ms, left);
      continue;
    }
    if (!is_wanted && is_out_of_sight(context, *topic)) {
      marks.out_of_sight.insert(topic->resource_ns);
      continue;
    }
    std::vector<Marked>& list = is_wanted ? marks.wanted : marks.due;
    if (list.size() <= kMarksAtOnce) list.push_back({*one, *topic});
  }
  return marks;
}

// Whether a KafkaTopic has come for it, seen or not.
aio::Task<base::Result<bool>> has_resource(const ClusterContext& context, const DeletedTopic& topic) {
  if (is_resource_seen(context, topic)) co_return true;
  const auto live = co_await context.deps.kube.get(kube::kKafkaTopicKind, topic.resource_ns, topic.resource);
  if (!live && live.error().code() != Errc::kNotFound) co_return base::fail(live.error());
  co_return live&& is_about(*live, context, topic);
}

// False when somebody else has changed the mark.
aio::Task<base::Result<bool>> set_state(ClusterContext& context, Marked& marked, std::string state) {
  const kube::ObjectMeta meta = kube::read_meta(marked.config_map);
  Json patch;
  patch["metadata"]["resourceVersion"] = marked.config_map["metadata"]["resourceVersion"];
  patch["data"]["state"] = state;
  if (state == DeletedTopic::kRefused || state == DeletedTopic::kGone)
    patch["data"]["deletedAt"] = kube::rfc3339(context.wall_ms);
  auto written = co_await context.deps.kube.merge_patch(kube::kConfigMapKind, meta.ns, meta.name, patch, "");
  if (!written && (written.error().code() == Errc::kConflict || written.error().code() == Errc::kNotFound))
    co_return false;
  if (!written) co_return base::fail(written.error());
  context.deps.store.config_maps.put_answer(*written);
  marked.config_map = std::move(*written);
  co_return true;
}

// Unless somebody has marked a topic anew with it.
aio::Task<base::Result<>> remove_mark(ClusterContext& context, const Marked& marked) {
  const kube::ObjectMeta meta = kube::read_meta(marked.config_map);
  kube::DeleteOptions only_this;
  only_this.uid = meta.uid;
  only_this.resource_version = kube::text_at(marked.config_map, "/metadata/resourceVersion");
  const auto removed =
      co_await context.deps.kube.remove(kube::kConfigMapKind, meta.ns, meta.name, std::move(only_this));
  if (!removed && removed.error().code() == Errc::kConflict) co_return base::Result<>();
  if (!removed) co_return base::fail(removed.error());
  context.deps.store.config_maps.remove(marked.config_map);
  co_return base::Result<>();
}

StepResult finish(ClusterContext& context, TopicAdmin& admin, Marked marked) {
  const DeletedTopic topic = marked.topic;
  const bool is_gone = topic.state == DeletedTopic::kGone;
  if (topic.state != DeletedTopic::kDeleting && !is_gone) {
    CO_TRY_ASSIGN(const bool is_back, co_await has_resource(context, topic));
    if (is_back) co_return StepOutcome::go_on();
  }
  // By name and id: a mark has what a resource's status said, which others may have written.
  const auto live = co_await admin.describe(topic.topic_name);
  if (!live) co_return kafka_failed(live.error());
  const bool is_there = *live && (*live)->id == topic.topic_id;
  if (is_there && !is_gone && topic.state != DeletedTopic::kTakenBack) {
    // Also when that is its state already: ours may be an old view of it.
    CO_TRY_ASSIGN(const bool is_ours, co_await set_state(context, marked, DeletedTopic::kDeleting));
    if (!is_ours) co_return StepOutcome::go_on();
    log.info("Deleting topic {} (ID {}) of KafkaCluster {}", topic.topic_name, topic.topic_id,
             context.cluster.meta.key());
    const auto removed = co_await admin.remove(topic.topic_id);
    if (!removed && removed.error().code() == Errc::kPermissionDenied) {
      CO_TRY(co_await set_state(context, marked, DeletedTopic::kRefused));
      co_return StepOutcome::go_on().with(
          {Severity::kWarning, "TopicDeletionRefused",
           "Failed to delete topic " + topic.topic_name +
               " after its KafkaTopic was deleted: " + removed.error().what()});
    }
    if (!removed) co_return kafka_failed(removed.error());
  }
  if (topic.gives_way && !is_gone && topic.state != DeletedTopic::kTakenBack) {
    CO_TRY(co_await set_state(context, marked, DeletedTopic::kGone));
  } else {
    CO_TRY(co_await remove_mark(context, marked));
  }
  co_return StepOutcome::go_on();
}

}  // namespace

bool is_out_of_sight(const ClusterContext& context, const DeletedTopic& topic) {
  return topic.is_waiting() && !context.deps.is_watched(topic.resource_ns);
}

StepResult delete_marked_topics(ClusterContext& context) {
  const auto& meta = context.cluster.meta;
  Marks marks = look_at_marks(context);
  StepOutcome outcome = StepOutcome::go_on().again_in(base::milliseconds(marks.next_ms));
  if (std::max(marks.due.size(), marks.wanted.size()) > kMarksAtOnce) outcome.look_again = kMarksRetry;
  for (const std::string& ns : marks.out_of_sight) {
    outcome.findings.push_back({Severity::kDegraded, "NamespaceNotWatched",
                                "Topics whose KafkaTopics were deleted in namespace " + ns +
                                    " are not being deleted, because the operator no longer watches that "
                                    "namespace. Add it to the operator's --namespace option, or delete the "
                                    "topics and their deleted-topic ConfigMaps yourself"});
  }
  if (!marks.refused.empty()) {
    const std::size_t others = marks.refused.size() - 1;
    outcome.findings.push_back(
        {Severity::kDegraded, "DeletionRefused",
         "The brokers refused to delete topic " + *marks.refused.begin() +
             (others > 0 ? " and " + std::to_string(others) + " more" : "") +
             ". Allow topic deletion, or apply the KafkaTopic again to keep the topic"});
  }
  for (Marked& one : marks.wanted) CO_TRY(co_await set_state(context, one, DeletedTopic::kTakenBack));
  const std::string endpoints = ready_endpoints(context.deps, meta.ns, meta.name);
  if (marks.due.empty() || endpoints.empty()) co_return outcome;
  CO_TRY_ASSIGN(const bool is_real,
                co_await is_still_there(context.deps, kube::kKafkaClusterKind, *context.object));
  if (!is_real) co_return outcome;
  const auto admin = context.deps.admins.of(meta.key(), endpoints);
  for (std::size_t i = 0; i < std::min(marks.due.size(), kMarksAtOnce); ++i) {
    CO_TRY_ASSIGN(StepOutcome done, co_await finish(context, *admin, std::move(marks.due[i])));
    if (done.error) co_return done;
    for (Finding& finding : done.findings) outcome.findings.push_back(std::move(finding));
  }
  co_return outcome;
}

}  // namespace penstock::reconcile
