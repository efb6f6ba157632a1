#include "broker/mirror/topic_sync.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/aio/concurrently.h"
#include "base/config_text.h"
#include "broker/mirror/definition.h"
#include "kafka/messages/create_partitions_request.h"
#include "kafka/messages/create_partitions_response.h"
#include "kafka/mirror/deleted_mirrors.h"
#include "kafka/mirror/promotion_problems.h"
#include "kafka/restore_configs.h"

namespace penstock::mirror {

namespace {

// One broker of the source may have outdated metadata.
constexpr int kSuspicionsToStop = 3;
constexpr int kFailedCreationsToReport = 3;
constexpr std::size_t kSkippedConfigsMax = 20;

bool has_copy(const LocalTopics& local, const std::string& name) {
  const auto found = local.find(name);
  return found != local.end() && found->second.stage != Stage::kClaim;
}

// An error that may pass is no problem yet. The lag of a copy shows it if it lasts.
std::optional<Problem> topic_problem_of(const base::Error& error) {
  switch (error.code()) {
    case base::Errc::kPermissionDenied:
      return Problem{"PermissionDenied",
                     "the source's user needs the permissions Describe, DescribeConfigs and Read on it"};
    case base::Errc::kNotFound:
      return Problem{"TopicNotFound", "the source has no such topic"};
    case base::Errc::kAlreadyExists:
      return Problem{"TopicExists", error.what()};
    case base::Errc::kInternal:
    case base::Errc::kInvalidArgument:
    case base::Errc::kLimitExceeded:
    case base::Errc::kUnsupported:
      return Problem{"TopicRejected", error.what()};
    default:
      return std::nullopt;
  }
}

base::Result<> check_source_topic(const SourceTopic& topic) {
  if (topic.error == kafka::ErrorCode::kUnknownTopicOrPartition) return base::fail(base::Errc::kNotFound, "");
  if (topic.error == kafka::ErrorCode::kTopicAuthorizationFailed || !topic.is_readable)
    return base::fail(base::Errc::kPermissionDenied, "");
  if (topic.leaders.empty())
    return base::fail(base::Errc::kUnavailable, "the source's topic has no partitions yet");
  return {};
}

}  // namespace

std::vector<std::string> TopicSync::warnings() const {
  if (skipped_configs_.empty()) return {};
  return {
      fmt::format("These topic configs of the source are not copied, because they or their values are not "
                  "supported here: {}.",
                  fmt::join(skipped_configs_, ", "))};
}

// A listing leaves out the topics that the user may not describe, so only a request by name tells why.
aio::Task<base::Result<>> TopicSync::describe_unlisted(Round& round) {
  std::set<std::string> names;
  for (const std::string& pattern : context_.spec.topics.include) {
    if (!pattern.contains('*')) names.insert(pattern);
  }
  for (const auto& [name, local] : round.local) names.insert(name);
  std::erase_if(names, [&](const std::string& name) {
    return round.source.topics.contains(name) || !is_wanted(round, name);
  });
  if (names.empty()) co_return base::Result<>{};
  CO_TRY_ASSIGN(SourceCluster described,
                co_await source_.describe(std::vector(names.begin(), names.end()), true));
  if (described.id == round.source.id) round.source.topics.merge(described.topics);
  co_return base::Result<>{};
}

bool TopicSync::is_wanted(const Round& round, const std::string& name) const {
  if (!context_.spec.selects(name)) return false;
  if (has_copy(round.local, name)) {
    const LocalTopic& local = round.local.at(name);
    return local.stage == Stage::kFollow ||
           (local.stage == Stage::kPromoted && local.source_cluster != round.source.id);
  }
  // A promoted topic that was deleted is copied again only once no rule promotes it.
  const auto known = context_.state.topics.find(name);
  const bool was_promoted = known != context_.state.topics.end() && known->second.promotion;
  return !context_.spec.promotes(name, kFailover) &&
         !(was_promoted && context_.spec.promotes(name, kPlanned));
}

aio::Task<base::Result<>> TopicSync::sync(SourceCluster source, bool checks_configs) {
  Round round{.source = std::move(source), .local = context_.local_topics()};
  recall_promotions(context_.log.states(), context_.name, context_.spec, round.source.id, context_.state);
  if (!context_.is_dry_run()) context_.log.states().deleted.erase(context_.name);
  round.topic_count = round.local.size();
  CO_TRY(co_await describe_unlisted(round));
  std::vector<std::string> names;
  std::vector<std::string> described;
  bool has_new = false;
  for (const auto& [name, topic] : round.source.topics) {
    if (topic.is_internal) continue;
    if (!has_copy(round.local, name)) {
      if (auto problem = check_uncopied_topic(context_.spec, name))
        round.problems[name] = std::move(*problem);
    }
    if (!is_wanted(round, name)) continue;
    names.push_back(name);
    if (!check_source_topic(topic)) continue;
    has_new |= !has_copy(round.local, name);
    if (checks_configs || !has_copy(round.local, name) || unsettled_.contains(name))
      described.push_back(name);
  }
  if (has_new) CO_TRY(co_await creator_.check_brokers());
  CO_TRY(co_await creator_.load_defaults());
  CO_TRY_ASSIGN(round.configs, co_await read_source_configs(source_, std::move(described)));
  note_configs(round.configs, checks_configs);
  co_await aio::run_concurrently(context_.broker.reactor, names.size(), kRequestsAtOnce,
                                 [&](std::size_t i) { return sync_topic(round, names[i]); });
  const auto is_settled = [&](const auto& entry) { return !round.unsettled.contains(entry.first); };
  std::erase_if(suspicions_, is_settled);
  std::erase_if(increases_, is_settled);
  std::erase_if(failed_creations_, is_settled);
  // A coordinator that has outlived its spec tries no creation, so it must not replace the known problems.
  if (context_.is_dry_run() || has_revision(*context_.cluster.image(), context_.name, context_.revision))
    problems_ = std::move(round.problems);
  unsettled_ = std::move(round.unsettled);
  co_return base::Result<>{};
}

void TopicSync::note_configs(const ConfigsByTopic& all, bool is_complete) {
  if (is_complete) skipped_configs_ = cluster_configs_ = tiered_topics_ = {};
  for (const auto& [name, configs] : all) {
    if (!configs) continue;
    if (skipped_configs_.size() < kSkippedConfigsMax)
      skipped_configs_.insert(configs->skipped.begin(), configs->skipped.end());
    cluster_configs_.insert(configs->left_to_cluster.begin(), configs->left_to_cluster.end());
    if (!configs->tiering.empty()) tiered_topics_.insert(name);
  }
}

aio::Task<> TopicSync::sync_topic(Round& round, const std::string& name) {
  const SourceTopic& source = round.source.topics.at(name);
  const base::Result<> synced = has_copy(round.local, name)
                                    ? co_await follow(round, round.local.at(name), source)
                                    : co_await create(round, name, source);
  if (synced) co_return;
  round.unsettled.insert(name);
  std::optional<Problem> problem = topic_problem_of(synced.error());
  if (!problem && !has_copy(round.local, name)) problem = count_failed_creation(name, synced.error());
  if (problem) round.problems[name] = std::move(*problem);
}

// A topic without a copy has no lag that would show a lasting error. One that was reported stays so until it
// has a copy, but not for its earlier reason, which the user may have just removed.
std::optional<Problem> TopicSync::count_failed_creation(const std::string& name, const base::Error& error) {
  const auto known = context_.state.topics.find(name);
  const bool was_reported = known != context_.state.topics.end() && known->second.phase == kNotMirrored;
  if (++failed_creations_[name] < kFailedCreationsToReport && !was_reported) return std::nullopt;
  return Problem{"TopicSyncFailed", "its copy could not be created: " + error.what()};
}

aio::Task<base::Result<>> TopicSync::create(Round& round, const std::string& name,
                                            const SourceTopic& source) {
  CO_TRY(check_source_topic(source));
  const auto configs = round.configs.find(name);
  if (configs == round.configs.end()) co_return peers::incomplete_response();
  if (!configs->second) co_return base::fail(configs->second.error());
  if (round.topic_count++ >= kMirrorTopicsMax)
    co_return base::fail(base::Errc::kLimitExceeded,
                         fmt::format("a mirror has at most {} topics", kMirrorTopicsMax));
  if (context_.is_dry_run())
    co_return co_await creator_.check({name, source, round.source.id, *configs->second});
  // What is known about an earlier topic of this name does not hold for the new one.
  if (!context_.cluster.image()->topic(name) && context_.state.topics.contains(name) &&
      context_.state.topics[name].phase != kNotMirrored) {
    context_.state.topics.erase(name);
    CO_TRY(co_await context_.log.save());
  }
  CO_TRY(co_await creator_.create({name, source, round.source.id, *configs->second}));
  logger.info("Mirror {} has created topic {} with {} partitions", context_.name, name,
              source.leaders.size());
  co_return base::Result<>{};
}

aio::Task<base::Result<>> TopicSync::stop_if_confirmed(const LocalTopic& local, Problem why) {
  if (++suspicions_[local.name()] >= kSuspicionsToStop)
    CO_TRY(co_await stop_local_topic(context_.cluster, context_.name, local, why));
  co_return base::fail(base::Errc::kUnavailable, why.message);
}

aio::Task<base::Result<>> TopicSync::follow(Round& round, const LocalTopic& local,
                                            const SourceTopic& source) {
  if (local.stage == Stage::kPromoted)
    co_return base::fail(base::Errc::kAlreadyExists,
                         "it was promoted from another source. Exclude it from the mirror");
  if (local.stop || context_.is_dry_run()) co_return base::Result<>{};
  if (source.error == kafka::ErrorCode::kUnknownTopicOrPartition)
    co_return co_await stop_if_confirmed(local, {"SourceTopicDeleted", "the source's topic was deleted"});
  CO_TRY(check_source_topic(source));
  if (!local.is_copy_of(source.id) || source.leaders.size() < local.topic->partitions.size())
    co_return co_await stop_if_confirmed(
        local, {"SourceTopicRecreated", "the source's topic was deleted and created again"});
  if (source.leaders.size() > local.topic->partitions.size())
    CO_TRY(co_await add_partitions(local, source.leaders.size()));
  const auto configs = round.configs.find(local.name());
  if (configs == round.configs.end()) co_return base::Result<>{};
  if (!configs->second) co_return base::fail(configs->second.error());
  ClusterClient::ConfigChanges changes;
  for (const auto& [name, value] : configs->second->values) {
    if (local.text(name) == value) continue;
    if (name == "delete.retention.ms" && must_delay_delete_retention(local, value)) {
      round.unsettled.insert(local.name());
    } else {
      changes[name] = value;
    }
  }
  // A KafkaTopic may set these, but the local retention must never exceed the retention that is copied.
  const bool follows_tiering = local.text("remote.storage.enable").empty() ||
                               (local.text("remote.storage.enable") == "true" &&
                                (changes.contains("retention.ms") || changes.contains("retention.bytes")));
  if (creator_.has_tiered_storage() && follows_tiering)
    changes.insert(configs->second->tiering.begin(), configs->second->tiering.end());
  if (changes.empty()) co_return base::Result<>{};
  co_return co_await alter_local_topic(context_.cluster, context_.name, local, std::move(changes));
}

// PartitionCopy judges gaps by the copy's delete.retention.ms. Tombstones from before an increase can expire
// under the old value, so the increase waits until the copy has all of them.
bool TopicSync::must_delay_delete_retention(const LocalTopic& local, const std::string& value) {
  const auto wanted_ms = base::parse_config_integer(base::ConfigType::kLong, value);
  if (!wanted_ms || *wanted_ms <= local.number("delete.retention.ms", 0)) return false;
  PendingIncrease& increase = increases_[local.name()];
  if (increase.delete_retention_ms != *wanted_ms) increase = {*wanted_ms, context_.broker.reactor.wall_ms()};
  const auto state = context_.state.topics.find(local.name());
  return state == context_.state.topics.end() || state->second.synced_ms < increase.first_seen_ms;
}

aio::Task<base::Result<>> TopicSync::add_partitions(const LocalTopic& local, std::size_t count) const {
  const ClusterClient& cluster = context_.cluster;
  CO_TRY(co_await alter_local_topic(cluster, context_.name, local,
                                    {{std::string(kafka::kMirrorPartitionsConfig), std::to_string(count)}}));
  kafka::CreatePartitionsRequest request;
  request.timeout_ms = cluster.timeout_ms();
  request.topics.push_back(
      {.name = local.name(), .count = static_cast<std::int32_t>(count), .assignments = std::nullopt});
  CO_TRY_ASSIGN(const auto response, co_await cluster.call(cluster.self(), std::move(request)));
  if (response.results.empty()) co_return peers::incomplete_response();
  co_return check_response(response.results.front().error_code, response.results.front().error_message);
}

}  // namespace penstock::mirror
