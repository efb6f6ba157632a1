#include "broker/mirror/source_sync.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/quantity_words.h"
#include "broker/mirror/promotion.h"
#include "broker/mirror/selection_account.h"
#include "broker/mirror/topic_account.h"

namespace penstock::mirror {

namespace {

constexpr std::int64_t kPassesPerConfigCheck = 6;
constexpr std::int64_t kPassesPerPermissionCheck = 60;
// An error that may pass, such as a change of a leader, is reported once it has lasted for so many passes.
constexpr int kFailuresToReport = 3;

Problem connection_problem(const base::Error& error) {
  if (error.code() == base::Errc::kPermissionDenied)
    return {"AuthenticationFailed", "Failed to authenticate with the source: " + error.what()};
  if (error.code() == base::Errc::kUnsupported)
    return {"SourceTooOld", "The source must run Kafka 2.4 or later: " + error.what()};
  return {"SourceUnreachable", "Failed to reach the source: " + error.what()};
}

// A change of the spec stops the pass, which then says nothing about the source.
bool is_interrupted(const base::Result<>& outcome) {
  return !outcome && (outcome.error().code() == base::Errc::kShuttingDown ||
                      outcome.error().code() == base::Errc::kCancelled);
}

// Returns the outcome, unless the user has accepted that it fails.
base::Result<> account_for_sync(const char* item, const char* noun, const base::Result<>& outcome,
                                Findings& findings) {
  if (outcome) return {};
  findings.add(account::State::kUnknown, item,
               fmt::format("Some {} may be missing or outdated: {}.", noun, outcome.error().what()));
  return findings.is_accepted(item) ? base::Result<>() : outcome;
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
  const bool checks_permissions =
      passes_ % (has_cutover ? kPassesPerConfigCheck : kPassesPerPermissionCheck) == 0;
  const bool checks_configs = passes_++ % kPassesPerConfigCheck == 0;
  base::Result<> synced = co_await topics_.sync(source, checks_configs || has_cutover);
  report(!synced && synced.error().code() == base::Errc::kUnsupported ? "BrokerTooOld" : "TopicSyncFailed",
         synced);

  const LocalTopics local = context_.local_topics();
  const bool is_following =
      context_.is_dry_run()
          ? std::ranges::any_of(source.topics, [&](const auto& topic) { return spec.selects(topic.first); })
          : std::ranges::any_of(local, [](const auto& topic) { return topic.second.is_fetched(); });
  // The groups are read before the topics' ends, which must cover all that the groups had written by then.
  SourceGroups groups;
  base::Result<> committed = co_await permissions_.check(checks_permissions);
  if (committed && is_following && !spec.groups.is_empty()) {
    groups = co_await read_source_groups(context_.broker.reactor, source_, source, spec.groups,
                                         groups_.copied_groups(), has_cutover);
  }
  const std::int64_t time_ms = context_.broker.reactor.wall_ms();
  if (checks_configs) offsets_ = {};
  offsets_ = co_await read_offsets(context_, source_, source, local, offsets_, has_cutover);
  for (const auto& [name, topic] : source.topics) {
    if (!topic.is_internal && spec.selects(name) && !local.contains(name) && !spec.promotes(name, kPlanned) &&
        !spec.promotes(name, kFailover))
      offsets_.uncopied.push_back(name);
  }
  const MirrorOffsets& offsets = offsets_;
  report("SourceUnreachable",
         offsets.source_outcome ? base::Result<>()
                                : base::fail(offsets.source_outcome.error().context(
                                      "Failed to reach a broker at the address that the source advertises")));
  lag_.observe(local, offsets, time_ms);
  if (!context_.is_dry_run()) co_await lag_.store_progress(local);
  if (synced && !is_following && local.empty() && topics_.unsettled().empty() && topics_.problems().empty() &&
      (spec.promote.empty() || context_.state.topics.empty()))
    problems_.push_back({"NoTopics",
                         "No topic of the source matches. Check the patterns, and that the source's user may "
                         "describe the topics"});

  Findings findings(spec);
  if (committed && is_following) committed = co_await sync_groups(offsets, has_cutover, groups, findings);
  report("GroupSyncFailed", committed);
  if (spec.acls && is_following && (checks_configs || has_cutover || !acl_outcome_ || !has_synced_acls_)) {
    acl_outcome_ = co_await acls_.sync(source);
    has_synced_acls_ = true;
  }
  report("AclSyncFailed", is_following ? acl_outcome_ : base::Result<>());
  co_await account_for_source(source, checks_configs, findings);
  const base::Result<> group_sync = account_for_sync("GroupSync", "group offsets", committed, findings);
  const base::Result<> acl_sync =
      account_for_sync("AclSync", "ACLs", is_following ? acl_outcome_ : base::Result<>(), findings);
  // A pass that has failed has not seen everything, so it must not make the account look better.
  if (synced) synced = group_sync;
  if (!is_interrupted(committed) && !is_interrupted(acl_outcome_) &&
      (synced || context_.state.account.gaps().size() <= findings.account().gaps().size()))
    context_.state.account = findings.account();
  if (synced) synced = acl_sync;
  if (const auto full = is_following ? co_await disk_.find_full_broker() : std::nullopt)
    problems_.push_back(*full);
  for (std::size_t rule = 0; has_cutover && !context_.is_dry_run() && rule < spec.promote.size(); ++rule) {
    if (spec.promote[rule].mode == kPlanned)
      co_await check_cutover(rule, local, offsets, groups, findings, synced);
  }
}

aio::Task<base::Result<>> SourceSync::sync_groups(const MirrorOffsets& offsets, bool has_cutover,
                                                  SourceGroups& groups, Findings& findings) {
  const Spec& spec = context_.spec;
  if (spec.groups.is_empty()) {
    findings.add(account::State::kOmitted, "Groups", "No groups are selected.");
    co_return base::Result<>{};
  }
  account_for_group_selection(spec, groups.listed, findings);
  co_return co_await groups_.sync(groups, offsets, has_cutover, findings);
}

aio::Task<> SourceSync::account_for_source(const SourceCluster& source, bool measures_disks,
                                           Findings& findings) {
  std::vector<std::string> names;
  names.reserve(source.topics.size());
  for (const auto& [name, topic] : source.topics) names.push_back(name);
  account_for_topic_selection(context_.spec, names, findings);
  const auto first_copies = account_for_topics(context_, source, topics_, findings);
  permissions_.account_for(findings);
  if (acl_outcome_) acls_.account_for(findings);
  if (measures_disks) co_await disk_.measure(source, first_copies);
  disk_.account_for(findings);
  co_await send_buffer_.check();
  context_.state.warnings = topics_.warnings();
  if (const auto limit = send_buffer_.limit()) context_.state.warnings.push_back(limit->warning);
  std::vector<std::string> deleted;
  for (const auto& [name, topic] : context_.state.topics) {
    if (topic.promotion && !context_.cluster.image()->topic(name)) deleted.push_back(name);
  }
  if (!deleted.empty())
    context_.state.warnings.push_back(
        fmt::format("These topics were deleted here after their promotion, and are not copied again: {}. To "
                    "copy them, withdraw their promotion.",
                    base::some_of(deleted)));
  if (!context_.state.released_groups.empty())
    context_.state.warnings.push_back(fmt::format(
        "The offsets of groups that have run here are not copied: {}. Delete a "
        "group here to copy them again.",
        base::some_of({context_.state.released_groups.begin(), context_.state.released_groups.end()})));
}

aio::Task<> SourceSync::check_cutover(std::size_t rule, const LocalTopics& local,
                                      const MirrorOffsets& offsets, const SourceGroups& groups,
                                      const Findings& findings, const base::Result<>& synced) {
  const Patterns& patterns = context_.spec.promote[rule].topics;
  std::optional<std::string> obstacle = findings.obstacle_for(patterns);
  if (!synced) obstacle = "a complete synchronization: " + synced.error().what();
  for (const std::string& name : topics_.unsettled()) {
    const bool is_left_behind = !local.contains(name) && findings.is_accepted("Topic/" + name);
    if (matches_any(patterns, name) && !is_left_behind)
      obstacle = fmt::format("topic {} to be mirrored or excluded", name);
  }
  std::vector<LocalTopic> topics;
  std::map<std::string, TopicOffsets> ends;
  for (const auto& [name, topic] : local) {
    if (topic.stage != Stage::kFollow || !matches_any(patterns, name) || !context_.spec.selects(name) ||
        context_.spec.promotes(name, kFailover))
      continue;
    if (topic.stop && findings.is_accepted("Topic/" + name)) continue;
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
