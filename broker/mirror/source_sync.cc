#include "broker/mirror/source_sync.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "broker/mirror/acl_sync.h"
#include "broker/mirror/promotion.h"

namespace penstock::mirror {

namespace {

constexpr std::int64_t kPassesPerConfigCheck = 6;
// An error that may pass, such as a change of a leader, is reported once it has lasted for so many passes.
constexpr int kFailuresToReport = 3;

Problem connection_problem(const base::Error& error) {
  if (error.code() == base::Errc::kPermissionDenied)
    return {"AuthenticationFailed", "Failed to authenticate with the source: " + error.what()};
  if (error.code() == base::Errc::kUnsupported)
    return {"SourceTooOld", "The source must run Kafka 2.4 or later: " + error.what()};
  return {"SourceUnreachable", "Failed to reach the source: " + error.what()};
}

}  // namespace

void SourceSync::report(const std::string& reason, const base::Result<>& outcome) {
  if (outcome) return void(failures_.erase(reason));
  const base::Errc code = outcome.error().code();
  const bool may_pass =
      code == base::Errc::kUnavailable || code == base::Errc::kTimedOut || code == base::Errc::kNotFound;
  // An advertised address that cannot be reached must be reported when the mirror is applied.
  const bool is_first_contact = passes_ == 1 && reason == "SourceUnreachable";
  if (++failures_[reason] >= kFailuresToReport || !may_pass || is_first_contact)
    problems_.push_back({reason, outcome.error().what()});
}

std::optional<Problem> SourceSync::check_identity(const SourceCluster& source) const {
  if (source.id == context_.broker.cluster_id)
    return Problem{"SameCluster",
                   fmt::format("The source has the ID {} of this cluster. Check its address", source.id)};
  for (const auto& [name, topic] : context_.local_topics()) {
    if (topic.stage != Stage::kFollow || topic.source_cluster == source.id) continue;
    return Problem{"SourceChanged",
                   fmt::format("The source now has the cluster ID {}, but topic {} is a copy from {}. "
                               "Correct the address, or promote the topics with a failover",
                               source.id, name, topic.source_cluster)};
  }
  return std::nullopt;
}

aio::Task<std::vector<Problem>> SourceSync::run() {
  problems_.clear();
  const auto source = co_await source_.describe(std::nullopt, true);
  if (const auto problem = source ? check_identity(*source) : connection_problem(source.error())) {
    cutovers_.clear();
    lag_.observe_no_source();
    co_return std::vector{*problem};
  }
  context_.state.source_cluster_id = source->id;
  context_.state.last_contact_ms = context_.broker.reactor.wall_ms();
  co_await sync(*source);
  co_return problems_;
}

aio::Task<> SourceSync::sync(const SourceCluster& source) {
  const Spec& spec = context_.spec;
  const bool has_cutover = std::ranges::any_of(
      context_.state.topics, [](const auto& topic) { return topic.second.phase == kCuttingOver; });
  const bool checks_configs = passes_++ % kPassesPerConfigCheck == 0;
  base::Result<> synced = co_await topics_.sync(source, checks_configs || has_cutover);
  report(!synced && synced.error().code() == base::Errc::kUnsupported ? "BrokerTooOld" : "TopicSyncFailed",
         synced);

  const LocalTopics local = context_.local_topics();
  const std::int64_t time_ms = context_.broker.reactor.wall_ms();
  const MirrorOffsets offsets = co_await read_offsets(context_, source_, source, local, has_cutover);
  report("SourceUnreachable",
         offsets.source_outcome ? base::Result<>()
                                : base::fail(offsets.source_outcome.error().context(
                                      "Failed to reach a broker at the address that the source advertises")));
  lag_.observe(local, offsets, time_ms);
  co_await lag_.store_progress(local);
  if (synced && local.empty() && topics_.unsettled().empty() && topics_.problems().empty() &&
      (spec.promote.empty() || context_.state.topics.empty()))
    problems_.push_back({"NoTopics",
                         "No topic of the source matches. Check the patterns, and that the source's user may "
                         "describe the topics"});

  SourceGroups groups;
  if (!spec.groups.include.empty() &&
      std::ranges::any_of(local, [](const auto& topic) { return topic.second.is_fetched(); })) {
    groups = co_await read_source_groups(context_.broker.reactor, source_, source, spec.groups, has_cutover);
    const base::Result<> committed = co_await groups_.sync(groups, offsets, has_cutover);
    report("GroupSyncFailed", committed);
    if (synced) synced = committed;
    if (synced && has_cutover) synced = co_await groups_.check_released_groups(groups, offsets);
    context_.state.warnings = topics_.warnings();
    if (!context_.state.released_groups.empty())
      context_.state.warnings.push_back(
          fmt::format("The offsets of {} groups, such as {}, are not copied, because they have had members "
                      "here. Delete a group here to copy them again.",
                      context_.state.released_groups.size(), *context_.state.released_groups.begin()));
    if (groups.outcome && groups.listed == 0)
      context_.state.warnings.emplace_back(
          "The source lists no groups. If it has some, its user needs the permission Describe on them.");
  } else {
    context_.state.warnings = topics_.warnings();
  }
  // Users revoke permissions at the source for a promotion, and that must not follow them here.
  if (spec.acls && spec.promote.empty() && (checks_configs || !acl_outcome_))
    acl_outcome_ = co_await sync_acls(context_, source_);
  if (spec.acls && !spec.promote.empty()) {
    acl_outcome_ = {};
    context_.state.warnings.emplace_back("ACLs are no longer copied, because a promotion was requested.");
  }
  report("AclSyncFailed", acl_outcome_);
  for (std::size_t rule = 0; has_cutover && rule < spec.promote.size(); ++rule) {
    if (spec.promote[rule].mode == kPlanned) co_await check_cutover(rule, local, offsets, groups, synced);
  }
}

aio::Task<> SourceSync::check_cutover(std::size_t rule, const LocalTopics& local,
                                      const MirrorOffsets& offsets, const SourceGroups& groups,
                                      const base::Result<>& synced) {
  const Patterns& patterns = context_.spec.promote[rule].topics;
  std::optional<std::string> obstacle;
  if (!synced) obstacle = "a complete synchronization: " + synced.error().what();
  for (const std::string& name : topics_.unsettled()) {
    if (matches_any(patterns, name)) obstacle = fmt::format("topic {} to be mirrored or excluded", name);
  }
  std::vector<LocalTopic> topics;
  std::map<std::string, TopicOffsets> ends;
  for (const auto& [name, topic] : local) {
    if (topic.stage != Stage::kFollow || !matches_any(patterns, name) || !context_.spec.selects(name) ||
        context_.spec.promotes(name, kFailover))
      continue;
    topics.push_back(topic);
    const auto found = offsets.topics.find(name);
    if (topic.stop || found == offsets.topics.end()) {
      obstacle = fmt::format("the stopped topic {} to be resumed, excluded or failed over", name);
    } else if (found->second.size() != topic.topic->partitions.size()) {
      obstacle = fmt::format("the new partitions of topic {}", name);
    } else if (const auto stall = lag_.stall_of(name)) {
      obstacle = fmt::format("the stalled topic {}: {}", name, stall->message);
    } else if (groups.obstacles.contains(name)) {
      obstacle = groups.obstacles.at(name);
    } else {
      ends.insert(*found);
    }
  }
  Cutover& cutover =
      cutovers_.try_emplace(rule, base::milliseconds(context_.broker.config.quiet_ms())).first->second;
  if (obstacle) cutover.reset();
  if (!obstacle) obstacle = cutover.check(ends, groups.groups, context_.broker.reactor.now());
  for (const LocalTopic& topic : topics) context_.state.topics[topic.name()].waiting_for = obstacle;
  if (!obstacle) co_await begin_promotions(context_, std::move(topics), Stage::kCutover);
}

}  // namespace penstock::mirror
