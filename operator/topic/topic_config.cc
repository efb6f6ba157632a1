// The properties of a topic. What spec.config names is put right; of the rest only what the operator has set
// itself is ever reset, so that adopting a topic changes nothing that nobody asked for; unless configPolicy
// is Exclusive.
//
// What it has set is remembered in status.config, with the values. Before it sets anything it writes that to
// status.pendingConfig: killed at any moment, the next operator tells by the topic's live values which of
// these it came to. A value that is another one was set by somebody else since, and is theirs.
#include <algorithm>

#include <nlohmann/json.hpp>

#include "kafka/own_topic_configs.h"
#include "operator/controller/dependent.h"
#include "operator/controller/logger.h"
#include "operator/resources/desired/changes.h"
#include "operator/topic/topic_context.h"

namespace penstock::reconcile {
namespace {

using resources::kMinIsr;

// While replicas are being added, a min.insync.replicas that they do not reach yet would stop writers.
bool is_too_early(const TopicContext& context, const std::string& min_isr) {
  const auto& layout = context.state->layout;
  const auto is_short = [&](const PartitionState& partition) {
    const bool is_settled =
        !partition.is_moving() &&
        context.topic.replication_factor.value_or(0) == static_cast<std::int32_t>(partition.replicas.size());
    return !is_settled && static_cast<int>(partition.isr.size()) < std::stoi(min_isr);
  };
  return context.topic.replication_factor && std::any_of(layout.begin(), layout.end(), is_short);
}

// How many replicas a partition has without those that are on their way.
std::int32_t present(const PartitionState& partition) {
  return static_cast<std::int32_t>(partition.replicas.size() - partition.adding.size());
}

// What the topic is to have for now. Replicas that are on their way count for min.insync.replicas: while they
// are, it is no more than what the topic had, or nobody could write until all is copied.
Configs wanted_for_now(const TopicContext& context) {
  Configs wanted = context.topic.config;
  const TopicState& state = *context.state;
  const std::int32_t factor = context.topic.replication_factor.value_or(0);
  const bool is_growing = std::ranges::any_of(
      state.layout, [factor](const PartitionState& one) { return present(one) < factor; });
  const auto named = wanted.find(kMinIsr);
  if (named == wanted.end() ? !is_growing : !is_too_early(context, named->second)) return wanted;
  std::int32_t most = 0;
  for (const PartitionState& one : state.layout) most = std::max(most, present(one));
  const auto live = state.configs.find(kMinIsr);
  if (is_growing && most < state.min_isr) {
    wanted[kMinIsr] = std::to_string(most);
  } else if (live != state.configs.end()) {
    wanted[kMinIsr] = live->second;
  } else {
    wanted.erase(kMinIsr);
  }
  return wanted;
}

// Later steps still run, because the topic stays available.
StepOutcome report_config_error(const TopicState& state, base::Duration check_again_in) {
  if (state.config_error.empty()) return StepOutcome::go_on();
  return StepOutcome::go_on()
      .again_in(check_again_in)
      .with(blocked("ConfigUnreadable",
                    "Retention and compaction are suspended because the broker cannot read a stored config. "
                    "Correct or delete it: " +
                        state.config_error));
}

// A restore with suspendRetention saves records that have expired since the backup. The KafkaTopic's own
// retention would delete them at once.
std::vector<Finding> keep_suspended_retention(const TopicContext& context, ConfigChanges& changes) {
  const resources::ClusterRef& cluster = context.topic.cluster;
  const Json& resource = context.deps.store.clusters.find(cluster.ns, cluster.name);
  if (!kube::flag_at(resource, "/spec/restoreFrom/suspendRetention")) return {};
  std::size_t kept = 0;
  for (const char* name : {"retention.ms", "retention.bytes"}) {
    const auto live = context.state->configs.find(name);
    if (live != context.state->configs.end() && live->second == "-1") kept += changes.erase(name);
  }
  if (kept == 0) return {};
  return {
      {Severity::kWarning, "RetentionSuspended",
       "The topic keeps all records until spec.restoreFrom.suspendRetention is removed from KafkaCluster " +
           cluster.name}};
}

void set_or_erase(Json& status, const char* record, const Configs& configs) {
  status.erase(record);
  if (!configs.empty()) status[record] = configs;
}

}  // namespace

aio::Task<base::Result<bool>> write_topic_status(TopicContext& context, Json status) {
  CO_TRY_ASSIGN(const bool is_written, co_await write_status_as_seen(context.deps, kube::kKafkaTopicKind,
                                                                     context.object, std::move(status)));
  if (!is_written) context.is_gone = true;
  co_return is_written;
}

aio::Task<base::Result<bool>> record_configs(TopicContext& context, Configs own, Configs pending) {
  Json status = kube::object_at(*context.object, "/status");
  set_or_erase(status, resources::kSetRecord, own);
  set_or_erase(status, resources::kPendingRecord, pending);
  return write_topic_status(context, std::move(status));
}

aio::Task<base::Result<bool>> announce_configs(TopicContext& context, Configs own, Configs pending) {
  const auto seen = context.object;
  CO_TRY_ASSIGN(const bool is_recorded, co_await record_configs(context, std::move(own), std::move(pending)));
  // The server takes a write only while it has what we saw.
  if (!is_recorded || context.object != seen) co_return is_recorded;
  CO_TRY_ASSIGN(const bool is_wanted,
                co_await is_still_there(context.deps, kube::kKafkaTopicKind, *context.object));
  context.is_gone = !is_wanted;
  co_return is_wanted;
}

aio::Task<base::Result<>> apply_deletion_protection(TopicContext& context) {
  if (!context.state || context.own_configs || context.is_gone ||
      !kafka::is_deletion_protected(context.topic.config) ||
      kafka::is_deletion_protected(context.state->configs))
    co_return base::Result<>();
  const Configs protection = {{kafka::kDeletionProtectionConfig, "true"}};
  CO_TRY_ASSIGN(const bool is_wanted,
                co_await announce_configs(
                    context, resources::own_configs(*context.object, context.state->configs), protection));
  if (!is_wanted) co_return base::Result<>();
  co_return co_await context.admin->alter_configs(context.topic_name,
                                                  ConfigChanges(protection.begin(), protection.end()));
}

StepResult reconcile_topic_config(TopicContext& context) {
  Configs own = resources::own_configs(*context.object, context.state->configs);
  ConfigChanges changes = resources::config_changes(wanted_for_now(context), context.state->configs, own,
                                                    context.topic.is_exclusive);
  std::ranges::move(keep_suspended_retention(context, changes), std::back_inserter(context.findings));
  if (!context.mirror.empty()) resources::defer_until_promotion(changes);
  Configs pending;
  for (const auto& [name, value] : changes) {
    if (value) pending[name] = *value;
    log.info("Updating the config of topic {}: {} {}", context.topic_name, value ? "set" : "reset",
             value ? name + "=" + *value : name);
  }
  if (changes.empty()) {
    context.own_configs = std::move(own);
    co_return report_config_error(*context.state, kTopicDriftInterval);
  }
  // A default may delete records that a newer spec keeps.
  CO_TRY_ASSIGN(const bool is_wanted, co_await announce_configs(context, own, std::move(pending)));
  if (!is_wanted) co_return StepOutcome::stop();
  const auto altered = co_await context.admin->alter_configs(context.topic_name, changes);
  if (!altered) co_return refused_or_failed(context, altered.error(), "InvalidConfig", "spec.config: ");
  for (const auto& [name, value] : changes) {
    if (value) {
      own[name] = *value;
    } else {
      own.erase(name);
    }
  }
  context.is_min_isr_unknown = changes.contains(kMinIsr) && !changes[kMinIsr];
  if (own.contains(kMinIsr) && changes.contains(kMinIsr)) context.state->min_isr = std::stoi(own[kMinIsr]);
  context.own_configs = std::move(own);
  // The change may have corrected the value, which only the next reconcile can confirm.
  co_return report_config_error(*context.state, base::seconds(1));
}

}  // namespace penstock::reconcile
