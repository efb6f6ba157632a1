// When a volume is nearly full, topics that are marked as deleted (deleted_topic.h) give way before their
// time, the oldest first, as many as it takes. Never any other topic.
//
// It is decided on what the brokers say now, and written to the marks; marked_topics.cc deletes them as
// others whose time has come. Their files are gone a minute later, so nobody else gives way before the volume
// can tell.
#include <algorithm>
#include <set>

#include <nlohmann/json.hpp>

#include "operator/cluster/cluster_context.h"
#include "operator/cluster/volume_forecast.h"
#include "operator/controller/logger.h"
#include "operator/resources/desired/deleted_topic.h"
#include "operator/topic/pending_deletion.h"

namespace penstock::reconcile {
namespace {

using base::Errc;
using resources::DeletedTopic;

// Topics give way when only this many of a broker's margins are free. The files of a deleted topic stay for a
// minute, so the margin itself would be too late.
constexpr double kMarginsFree = 2;
// Of a volume: where all that is marked takes less, its end would change nothing. The volume may be full of
// other things, such as a laptop's.
constexpr std::int64_t kWorthPercent = 1;
// Looked at in one pass: the oldest.
constexpr std::size_t kMarksMax = 200;
constexpr std::size_t kFullNamedMax = 5;
constexpr auto kSoon = base::milliseconds(100);

struct Mark {
  Json config_map;
  DeletedTopic topic;
};

// Those that wait, the oldest first; none while the room of others is on its way.
std::vector<Mark> find_waiting(const ClusterContext& context) {
  const auto& meta = context.cluster.meta;
  std::vector<Mark> waiting;
  for (const Json* one :
       context.deps.store.config_maps.with_label(meta.ns, resources::kClusterLabel, meta.name)) {
    if (kube::label_of(*one, resources::kComponentLabel) != resources::kDeletedTopicComponent) continue;
    auto topic = resources::read_deleted_topic(*one);
    if (!topic || is_out_of_sight(context, *topic)) continue;
    const bool is_over = topic->state == DeletedTopic::kRefused || topic->state == DeletedTopic::kTakenBack;
    if (topic->gives_way && !is_over) return {};
    if (topic->state == DeletedTopic::kMarked) waiting.push_back({*one, std::move(*topic)});
  }
  std::sort(waiting.begin(), waiting.end(), [](const Mark& a, const Mark& b) {
    return std::pair(a.topic.deleted_ms, a.topic.topic_name) <
           std::pair(b.topic.deleted_ms, b.topic.topic_name);
  });
  if (waiting.size() > kMarksMax) waiting.resize(kMarksMax);
  return waiting;
}

std::int64_t excess_of(const VolumeState& volume) {
  const double margin = refusal_margin_bytes(static_cast<double>(volume.total_bytes));
  return static_cast<std::int64_t>(kMarginsFree * margin) - volume.usable_bytes;
}

// Which of the marked topics a full volume needs the room of.
void choose(const VolumeState& volume, const std::vector<Mark>& marks, std::set<std::size_t>& chosen) {
  std::int64_t marked = 0;
  for (const auto& [name, bytes] : volume.topics) marked += bytes;
  if (marked < volume.total_bytes / 100 * kWorthPercent) return;
  const auto bytes_of = [&](std::size_t i) {
    const auto found = volume.topics.find(marks[i].topic.topic_name);
    return found == volume.topics.end() ? 0 : found->second;
  };
  std::int64_t excess = excess_of(volume);
  for (const std::size_t i : chosen) excess -= bytes_of(i);  // For another volume's sake.
  for (std::size_t i = 0; i < marks.size() && excess > 0; ++i) {
    if (bytes_of(i) == 0 || !chosen.insert(i).second) continue;
    excess -= bytes_of(i);
  }
}

std::string percent_used(const VolumeState& volume) {
  return std::to_string((volume.total_bytes - volume.usable_bytes) * 100 / volume.total_bytes) + "%";
}

// The volumes that are nearly full, with what the marked topics take there.
aio::Task<base::Result<std::vector<VolumeState>>> find_full(const ClusterContext& context, TopicAdmin& admin,
                                                            std::vector<Mark> marks) {
  std::vector<std::int32_t> brokers;
  for (const ClusterView::Broker& broker : context.view->brokers) {
    if (context.view->is_serving(broker.id)) brokers.push_back(broker.id);
  }
  CO_TRY_ASSIGN(const auto volumes, co_await admin.describe_volumes(std::move(brokers), {}));
  std::set<std::int32_t> full;
  for (const VolumeState& volume : volumes) {
    if (excess_of(volume) >= 0) full.insert(volume.broker);
  }
  if (full.empty()) co_return std::vector<VolumeState>();
  std::vector<std::string> names;
  for (const Mark& mark : marks) names.push_back(mark.topic.topic_name);
  CO_TRY_ASSIGN(const TopicStates states, co_await admin.describe_topics(std::move(names)));
  std::map<std::string, std::int32_t> topics;
  for (const Mark& mark : marks) {
    const auto state = states.find(mark.topic.topic_name);
    if (state != states.end() && state->second &&
        decide_deletion(mark.topic, &*state->second, false).action == DeletionDecision::Action::kDelete)
      topics[state->first] = state->second->partitions;
  }
  CO_TRY_ASSIGN(auto found, co_await admin.describe_volumes({full.begin(), full.end()}, std::move(topics)));
  std::erase_if(found, [](const VolumeState& volume) { return excess_of(volume) < 0; });
  co_return found;
}

// False when somebody has changed the mark: it is taken back, or being deleted.
aio::Task<base::Result<bool>> give_way(ClusterContext& context, const Mark& mark) {
  const kube::ObjectMeta meta = kube::read_meta(mark.config_map);
  const Json patch = {{"data", {{"givesWay", "true"}}},
                      {"metadata", {{"resourceVersion", mark.config_map["metadata"]["resourceVersion"]}}}};
  const auto written =
      co_await context.deps.kube.merge_patch(kube::kConfigMapKind, meta.ns, meta.name, patch, "");
  if (!written && (written.error().code() == Errc::kConflict || written.error().code() == Errc::kNotFound))
    co_return false;
  if (!written) co_return base::fail(written.error());
  context.deps.store.config_maps.put_answer(*written);
  co_return true;
}

}  // namespace

StepResult make_room(ClusterContext& context) {
  const auto& meta = context.cluster.meta;
  const std::vector<Mark> marks = find_waiting(context);
  const std::string endpoints = ready_endpoints(context.deps, meta.ns, meta.name);
  if (marks.empty() || endpoints.empty() || !context.view) co_return StepOutcome::go_on();
  const auto admin = context.deps.admins.of(meta.key(), endpoints);
  const auto full = co_await find_full(context, *admin, marks);
  if (!full) {
    // The rest of the pass does not wait for a broker that does not tell.
    log.debug("Failed to check the disk usage of KafkaCluster {}: {}", meta.key(), full.error().what());
    co_return StepOutcome::go_on();
  }
  std::set<std::size_t> chosen;
  for (const VolumeState& volume : *full) choose(volume, marks, chosen);
  if (chosen.empty()) co_return StepOutcome::go_on();
  std::string names;
  std::size_t count = 0;
  for (const std::size_t i : chosen) {
    CO_TRY_ASSIGN(const bool is_done, co_await give_way(context, marks[i]));
    if (is_done && ++count <= kFullNamedMax) names += (count == 1 ? "" : ", ") + marks[i].topic.topic_name;
  }
  if (count == 0) co_return StepOutcome::go_on();
  if (count > kFullNamedMax) names += " and " + std::to_string(count - kFullNamedMax) + " more";
  co_return StepOutcome::go_on().again_in(kSoon).with(
      {Severity::kWarning, "TopicsGiveWay",
       "The volume of broker " + std::to_string(full->front().broker) + " is " + percent_used(full->front()) +
           " full. To keep it from refusing writes, these topics that are pending deletion are being deleted "
           "before "
           "spec.undeleteWindow ends: " +
           names});
}

}  // namespace penstock::reconcile
