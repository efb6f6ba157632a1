// What becomes of a topic whose KafkaTopic is deleted. It stays, unless deletionPolicy says otherwise; then
// it is marked (deleted_topic.h), and deleted later (marked_topics.cc). The resource goes at once either way:
// nothing here waits for a broker.
#include <algorithm>

#include <nlohmann/json.hpp>

#include "operator/controller/dependent.h"
#include "operator/controller/logger.h"
#include "operator/controller/report.h"
#include "operator/kube/object/rfc3339.h"
#include "operator/resources/cluster/allowed_namespaces.h"
#include "operator/resources/desired/deleted_topic.h"
#include "operator/topic/topic_context.h"

namespace penstock::reconcile {
namespace {

using base::Errc;
using base::Result;
using resources::DeletedTopic;

// Until a deletion that has begun is over, and no watch tells of that.
constexpr auto kTopicRetry = base::seconds(1);
// How long a deleted resource waits for its topic to be marked.
constexpr std::int64_t kPatienceMs = 120'000;

aio::Task<Result<>> set_topic_held(TopicContext& context, bool is_needed) {
  return set_finalizer(context.deps, kube::kKafkaTopicKind, context.object, resources::kTopicFinalizer,
                       is_needed);
}

// Without a recorded id there is no topic that is known to be this resource's.
bool is_topic_kept(const TopicContext& context) {
  const Json& object = *context.object;
  return kube::text_at(object, "/spec/deletionPolicy") != "Delete" ||
         kube::flag_at(object, "/spec/deletionProtection") ||
         kube::text_at(object, "/status/topicId").empty() ||
         // As everything else of a suspended topic.
         kube::flag_at(object, "/spec/suspend") ||
         // Nothing can be asked of what is there.
         !context.deps.is_watched(context.topic.cluster.ns) ||
         holder_of(context, context.topic.cluster, context.topic_name).is_object();
}

// As the server has it now: when a namespace or a folder of manifests goes, the cluster may be on its way out
// without our knowing, and its volumes are to keep what they have. None when it goes or is gone, or does not
// let this namespace have the topic (any more).
aio::Task<Result<Json>> find_cluster(const TopicContext& context) {
  auto live = co_await context.deps.kube.get(kube::kKafkaClusterKind, context.topic.cluster.ns,
                                             context.topic.cluster.name);
  if (!live && live.error().code() == Errc::kNotFound) co_return Json();
  if (!live) co_return base::fail(live.error());
  const bool is_kept = kube::is_being_deleted(*live) ||
                       !resources::may_have_topic(*live, context.topic.meta.ns, context.topic_name);
  co_return is_kept ? Json() : std::move(*live);
}

// Producers go on as if nothing were: whoever looks at the cluster is to find it while there is time.
aio::Task<> tell_when_it_ends(TopicContext& context, const Json& live) {
  const auto cluster = resources::KafkaCluster::parse_valid_fields(live);
  if (!cluster || cluster->undelete_window_ms == 0) co_return;
  co_await tell(context.deps, live,
                {Severity::kWarning, "TopicWillBeDeleted",
                 "Topic " + context.topic_name + " will be deleted at " +
                     kube::rfc3339(context.wall_ms + cluster->undelete_window_ms) + " because KafkaTopic " +
                     context.topic.meta.key() +
                     " was deleted. To keep the topic, apply the KafkaTopic again before then.",
                 kube::uid_of(*context.object)},
                context.wall_ms);
}

aio::Task<Result<>> mark(TopicContext& context, const Json& live) {
  resources::KafkaCluster cluster;
  cluster.meta = kube::read_meta(live);
  cluster.inherited = resources::InheritedMetadata::of_cluster(live);
  const Json& object = *context.object;
  // The status predates the request for the deletion. The live topic may have been restored since.
  const DeletedTopic topic{.topic_name = context.topic_name,
                           .topic_id = kube::text_at(object, "/status/topicId"),
                           .resource_ns = kube::namespace_of(object),
                           .resource = kube::name_of(object),
                           .resource_uid = kube::uid_of(object),
                           .deleted_ms = context.wall_ms,
                           .config = kube::text_map(kube::object_at(object, "/status/config")),
                           .contents_revision = kube::text_at(object, "/status/contentsRevision")};
  Json wanted = resources::build_deleted_topic(cluster, topic);
  const std::string ns = kube::namespace_of(wanted);
  const std::string name = kube::name_of(wanted);
  log.info("Scheduling topic {} of KafkaCluster {} for deletion", topic.topic_name, cluster.meta.key());
  auto stored = co_await context.deps.kube.create(kube::kConfigMapKind, wanted);
  if (!stored && stored.error().code() == Errc::kAlreadyExists) {
    stored = co_await context.deps.kube.get(kube::kConfigMapKind, ns, name);
    if (!stored) co_return base::fail(stored.error());
    CO_TRY(check_owner(kube::kConfigMapKind, wanted, *stored));
    const auto before = resources::read_deleted_topic(*stored);
    // By an operator that was killed before it let the resource go.
    const bool is_marked = before && before->topic_id == topic.topic_id &&
                           before->resource_uid == topic.resource_uid &&
                           before->state != DeletedTopic::kTakenBack;
    if (!is_marked) {
      wanted["data"]["givesWay"] = nullptr;
      Json patch = {{"data", wanted["data"]},
                    {"metadata", {{"resourceVersion", (*stored)["metadata"]["resourceVersion"]}}}};
      stored = co_await context.deps.kube.merge_patch(kube::kConfigMapKind, ns, name, std::move(patch), "");
    }
  }
  if (!stored) co_return base::fail(stored.error());
  context.deps.store.config_maps.put_answer(*stored);
  co_return Result<>();
}

// A mark that cannot be written, for a quota or a policy, must not hold the resource for ever: after a while
// it goes, and the topic stays.
aio::Task<Result<>> wait_or_leave_behind(TopicContext& context, const base::Error& error) {
  const auto deleted_ms = kube::parse_rfc3339(kube::text_at(*context.object, "/metadata/deletionTimestamp"));
  const bool is_over = !deleted_ms || context.wall_ms - *deleted_ms >= kPatienceMs;
  const std::string message =
      "Failed to schedule topic " + context.topic_name + " for deletion" +
      (is_over ? ", so the topic remains in Kafka without a KafkaTopic: "
               : " (retrying for up to two minutes, after which the topic remains in Kafka): ") +
      error.what();
  log.warn("KafkaTopic {}: {}", context.topic.meta.key(), message);
  // Before the resource is let go: nothing else will tell.
  co_await tell(context.deps, *context.object,
                {Severity::kWarning, is_over ? "TopicLeftBehind" : "TopicNotMarked", message},
                context.wall_ms);
  if (!is_over) co_return base::fail(error);
  co_return Result<>();
}

// Of what the operator had set for the former resource, what this one names too. The rest stays as it is with
// any topic that is adopted: a default in its place might delete the records that were to be saved.
Configs taken_over(const TopicContext& context, Configs former) {
  std::erase_if(former, [&](const auto& one) { return !context.topic.config.contains(one.first); });
  return former;
}

}  // namespace

bool is_held(const Json& object) { return kube::has_finalizer(object, resources::kTopicFinalizer); }

StepResult delete_topic(TopicContext& context) {
  context.topic.meta = kube::read_meta(*context.object);
  if (!context.topic.meta.is_deleting) co_return StepOutcome::go_on();
  context.is_gone = true;
  if (!is_held(*context.object)) co_return StepOutcome::stop();
  context.topic.cluster = cluster_of(*context.object);
  context.topic_name = topic_name_of(*context.object);
  if (!is_topic_kept(context)) {
    CO_TRY_ASSIGN(const bool is_real,
                  co_await is_still_there(context.deps, kube::kKafkaTopicKind, *context.object));
    if (!is_real) co_return StepOutcome::stop();
    CO_TRY_ASSIGN(const Json cluster, co_await find_cluster(context));
    if (cluster.is_object()) {
      const auto marked = co_await mark(context, cluster);
      if (!marked) CO_TRY(co_await wait_or_leave_behind(context, marked.error()));
      if (marked) co_await tell_when_it_ends(context, cluster);
    }
  }
  CO_TRY(co_await set_topic_held(context, false));
  co_return StepOutcome::stop();
}

// The finalizer stands before the topic does, so that no topic is forgotten that is to go with its resource.
// One that stays needs none, and its resource can be deleted without an operator.
StepResult hold_topic(TopicContext& context) {
  CO_TRY(co_await set_topic_held(context, !context.topic.is_retained));
  co_return StepOutcome::go_on();
}

// The mark of the topic; null when there is none. Where a topic is about to be adopted the server is asked:
// our view of ConfigMaps may be older than that of KafkaTopics.
aio::Task<Result<Json>> find_mark(const TopicContext& context, std::string name) {
  const std::string ns = context.topic.cluster.ns;
  const bool is_adopted = !kube::text_at(*context.object, "/status/topicId").empty();
  if (is_adopted) co_return context.deps.store.config_maps.find(ns, name);
  auto live = co_await context.deps.kube.get(kube::kConfigMapKind, ns, name);
  if (!live && live.error().code() == Errc::kNotFound) co_return Json();
  co_return live;
}

// A topic that was marked when its former KafkaTopic was deleted is this one's now, as it was.
StepResult take_back_topic(TopicContext& context) {
  if (!context.state) co_return StepOutcome::go_on();
  const std::string ns = context.topic.cluster.ns;
  const std::string name = resources::deleted_topic_name(context.topic.cluster.name, context.topic_name);
  CO_TRY_ASSIGN(const Json seen, co_await find_mark(context, name));
  if (!seen.is_object()) co_return StepOutcome::go_on();
  const auto topic = resources::read_deleted_topic(seen);
  if (!topic || topic->topic_id != context.state->id) co_return StepOutcome::go_on();
  StepOutcome later =
      StepOutcome::stop()
          .again_in(kTopicRetry)
          .with(waiting("TopicBeingDeleted",
                        "Topic " + topic->topic_name +
                            " is being deleted because its previous KafkaTopic was "
                            "deleted. If it is too late to cancel that, it will be recreated empty."));
  bool is_late = topic->state == DeletedTopic::kDeleting || topic->state == DeletedTopic::kGone;
  if (topic->is_waiting()) {
    const Json patch = {{"data", {{"state", DeletedTopic::kTakenBack}}},
                        {"metadata", {{"resourceVersion", seen["metadata"]["resourceVersion"]}}}};
    const auto taken = co_await context.deps.kube.merge_patch(kube::kConfigMapKind, ns, name, patch, "");
    is_late = !taken && (taken.error().code() == Errc::kConflict || taken.error().code() == Errc::kNotFound);
    if (!taken && !is_late) co_return base::fail(taken.error());
  }
  if (is_late) {
    // It is not this resource's, which must not record it.
    context.state.reset();
    co_return later;
  }
  CO_TRY_ASSIGN(const bool is_recorded,
                co_await record_configs(context, taken_over(context, topic->config), {}));
  if (!is_recorded) co_return StepOutcome::stop();
  kube::DeleteOptions only_this;
  only_this.uid = kube::uid_of(seen);
  CO_TRY(co_await context.deps.kube.remove(kube::kConfigMapKind, ns, name, std::move(only_this)));
  context.deps.store.config_maps.remove(seen);
  log.info("Cancelled the pending deletion of topic {} of KafkaCluster {}", topic->topic_name,
           context.topic.cluster.key());
  co_return StepOutcome::go_on().with(
      {Severity::kNote, "TopicTakenBack",
       "Cancelled the pending deletion of topic " + topic->topic_name + "; its records are intact"});
}

}  // namespace penstock::reconcile
