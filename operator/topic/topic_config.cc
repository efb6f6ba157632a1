// Records which configs of a topic the operator owns: those that the spec lists or has listed, for as long as
// they have the listed value. It resets only those, unless configPolicy is Exclusive.
//
// They are in status.config. Each change is first written to status.pendingConfig, so that the live values
// show after a crash whether it was applied. If the status is lost, a config stays, and the condition Ready
// names it.
#include <nlohmann/json.hpp>

#include "kafka/own_topic_configs.h"
#include "operator/controller/dependent.h"
#include "operator/resources/topic/config_changes.h"
#include "operator/topic/topic_context.h"

namespace penstock::reconcile {
namespace {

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

Configs own_configs_of(const TopicContext& context, const TopicState& live) {
  const bool is_allowed = !resources::find_reserved_config(context.topic);
  return resources::own_configs(*context.object, live.configs, is_allowed ? context.topic.config : Configs());
}

}  // namespace penstock::reconcile
