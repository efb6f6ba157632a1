// Deletes the topics whose KafkaTopics were deleted with deletionPolicy Delete, once undeleteWindow has
// passed. decide_deletion() says whether a mark still applies. Any new KafkaTopic cancels it, even an invalid
// one.
//
// Deleting a topic and taking it back both start with a write to the mark that requires its resource version,
// so only one of them succeeds. The cluster, the KafkaTopic and the topic are read again before a deletion.
#include <algorithm>
#include <set>

#include <nlohmann/json.hpp>

#include "operator/cluster/cluster_context.h"
#include "operator/controller/logger.h"
#include "operator/controller/report.h"
#include "operator/kube/object/rfc3339.h"
#include "operator/resources/cluster/allowed_namespaces.h"
#include "operator/resources/desired/deleted_topic.h"
#include "operator/topic/pending_deletion.h"

namespace penstock::reconcile {
namespace {

using base::Errc;
using resources::DeletedTopic;

// In one pass, which others wait for.
constexpr std::size_t kMarksAtOnce = 20;
// Each reconcile checks a random sample of this many marks that are not due yet.
constexpr std::size_t kMarksSampledMax = 200;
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
  std::vector<Marked> sampled;  // These are not due yet.
  std::size_t not_due = 0;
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

// This is reservoir sampling, which gives every mark the same chance.
void sample_mark(const ClusterContext& context, const Json& config_map, const DeletedTopic& topic,
                 Marks& marks) {
  if (++marks.not_due <= kMarksSampledMax) {
    marks.sampled.push_back({config_map, topic});
  } else if (const auto at = context.deps.random.below(marks.not_due); at < kMarksSampledMax) {
    marks.sampled[at] = {config_map, topic};
  }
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
      if (!is_gone) sample_mark(context, *one, *topic, marks);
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
  if (topic.state == DeletedTopic::kGone || !context.deps.is_watched(topic.resource_ns)) co_return false;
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

aio::Task<base::Result<>> cancel_deletion(ClusterContext& context, const Marked& marked, std::string why) {
  const std::string message = "Cancelled the pending deletion of topic " + marked.topic.topic_name +
                              ", because " + why + ". The topic keeps its records, and has no KafkaTopic";
  log.warn("KafkaCluster {}: {}", context.cluster.meta.key(), message);
  // The event comes first, because nothing would repeat it once the mark is gone.
  co_await tell(context.deps, *context.object,
                {Severity::kWarning, "TopicDeletionCancelled", message, marked.topic.resource_uid},
                context.wall_ms);
  co_return co_await remove_mark(context, marked);
}

// Reads the topic, and does what its mark still asks for. The KafkaTopic is read first, so that no other call
// comes between the read of the topic and its deletion.
StepResult finish(ClusterContext& context, TopicAdmin& admin, Marked marked) {
  using enum DeletionDecision::Action;
  const DeletedTopic topic = marked.topic;
  DeletionDecision decision;
  // The write that claims the mark can take long, so the decision is made again after it.
  for (const bool is_claimed : {false, true}) {
    CO_TRY_ASSIGN(const bool is_back, co_await has_resource(context, topic));
    // The KafkaTopic's own reconcile still needs the configs in the mark.
    if (is_back && topic.state == DeletedTopic::kTakenBack) co_return StepOutcome::go_on();
    const auto live = co_await admin.describe(topic.topic_name);
    if (!live) co_return kafka_failed(live.error());
    decision = decide_deletion(topic, *live ? &**live : nullptr, is_back);
    if (is_claimed || decision.action != kDelete) break;
    // This is written even if the mark has that state already, because the cache may be outdated.
    CO_TRY_ASSIGN(const bool is_ours, co_await set_state(context, marked, DeletedTopic::kDeleting));
    if (!is_ours) co_return StepOutcome::go_on();
  }
  if (decision.action == kDelete) {
    log.info("Deleting topic {} (ID {}) of KafkaCluster {}", topic.topic_name, topic.topic_id,
             context.cluster.meta.key());
    const auto removed = co_await admin.remove(topic.topic_id);
    if (!removed &&
        (removed.error().code() == Errc::kPermissionDenied || removed.error().code() == Errc::kUnsupported)) {
      CO_TRY(co_await set_state(context, marked, DeletedTopic::kRefused));
      co_return StepOutcome::go_on().with(
          {Severity::kWarning, "TopicDeletionRefused",
           "Failed to delete topic " + topic.topic_name +
               " after its KafkaTopic was deleted: " + removed.error().what()});
    }
    if (!removed) co_return kafka_failed(removed.error());
  }
  if (decision.action == kTakeBack) {
    CO_TRY(co_await set_state(context, marked, DeletedTopic::kTakenBack));
  } else if (decision.action == kCancel) {
    CO_TRY(co_await cancel_deletion(context, marked, decision.why));
  } else if (topic.gives_way && topic.state != DeletedTopic::kGone &&
             topic.state != DeletedTopic::kTakenBack) {
    CO_TRY(co_await set_state(context, marked, DeletedTopic::kGone));
  } else {
    CO_TRY(co_await remove_mark(context, marked));
  }
  co_return StepOutcome::go_on();
}

// Cancels deletions before they are due, so that `penstock status` stops announcing them. No record depends
// on this, because finish() makes the same decision.
aio::Task<base::Result<>> cancel_early(ClusterContext& context, TopicAdmin& admin,
                                       std::vector<Marked> waiting) {
  std::vector<std::string> names;
  for (const Marked& marked : waiting) names.push_back(marked.topic.topic_name);
  CO_TRY_ASSIGN(const TopicStates states, co_await admin.describe_topics(std::move(names)));
  std::size_t cancelled = 0;
  for (const Marked& marked : waiting) {
    const auto live = states.find(marked.topic.topic_name);
    if (live == states.end() || !live->second) continue;
    const DeletionDecision decision =
        decide_deletion(marked.topic, &*live->second, is_resource_seen(context, marked.topic));
    if (decision.action != DeletionDecision::Action::kCancel) continue;
    CO_TRY(co_await cancel_deletion(context, marked, decision.why));
    if (++cancelled == kMarksAtOnce) break;
  }
  co_return base::Result<>();
}

}  // namespace

bool is_out_of_sight(const ClusterContext& context, const DeletedTopic& topic) {
  return (topic.is_waiting() || topic.state == DeletedTopic::kDeleting) &&
         !context.deps.is_watched(topic.resource_ns);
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
                                    "namespace. Add it to the operator's --namespace option, or keep the "
                                    "topics by deleting their deleted-topic ConfigMaps"});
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
  if (endpoints.empty() || (marks.due.empty() && marks.sampled.empty())) co_return outcome;
  const auto admin = context.deps.admins.of(meta.key(), endpoints);
  if (!marks.sampled.empty() && context.view) {
    if (const auto checked = co_await cancel_early(context, *admin, std::move(marks.sampled)); !checked)
      log.debug("Failed to check the pending topic deletions of KafkaCluster {}: {}", meta.key(),
                checked.error().what());
  }
  if (marks.due.empty()) co_return outcome;
  CO_TRY_ASSIGN(const bool is_real,
                co_await is_still_there(context.deps, kube::kKafkaClusterKind, *context.object));
  if (!is_real) co_return outcome;
  for (std::size_t i = 0; i < std::min(marks.due.size(), kMarksAtOnce); ++i) {
    CO_TRY_ASSIGN(StepOutcome done, co_await finish(context, *admin, std::move(marks.due[i])));
    if (done.error) co_return done;
    for (Finding& finding : done.findings) outcome.findings.push_back(std::move(finding));
  }
  co_return outcome;
}

}  // namespace penstock::reconcile
