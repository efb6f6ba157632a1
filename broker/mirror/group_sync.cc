#include "broker/mirror/group_sync.h"

#include <algorithm>
#include <functional>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "base/aio/concurrently.h"
#include "base/quantity_words.h"
#include "broker/coordinator/runtime/internal_topics.h"
#include "broker/mirror/group_plan.h"
#include "kafka/messages/list_groups_request.h"
#include "kafka/messages/list_groups_response.h"

namespace penstock::mirror {

namespace {

// Offsets that do not change are committed again, so that they do not expire here.
constexpr base::Duration kCommitRefreshInterval = base::seconds(600);

// Offsets also vanish just before their topic, whose copy may then be the last one. That stops the topic
// first.
constexpr int kPassesToDeleteOffsets = 4;

struct LocalGroup {
  bool has_members = false;
  bool has_had_members = false;
};

// It fails unless it has found all groups of this cluster.
aio::Task<base::Result<std::map<std::string, LocalGroup>>> list_local_groups(const ClusterClient& cluster) {
  const metadata::ImagePtr image = cluster.image();
  const TopicPtr topic = image->topic(coordinator::kOffsetsTopic);
  std::set<kafka::NodeId> coordinators;
  for (const TopicPartition& partition : peers::partitions_of({topic})) {
    CO_TRY_ASSIGN(const peers::Leader leader, peers::find_leader(*image, partition));
    coordinators.insert(leader.broker);
  }
  std::map<std::string, LocalGroup> groups;
  for (const kafka::NodeId broker : coordinators) {
    CO_TRY_ASSIGN(const auto listed, co_await cluster.call(broker, kafka::ListGroupsRequest()));
    CO_TRY(check_response(listed.error_code));
    for (const auto& row : listed.groups) {
      // The first member gives a group its protocol type. A share group has one from the start.
      const bool has_members = row.group_state != "Empty" && row.group_state != "Dead";
      groups[row.group_id] = {has_members,
                              has_members || (!row.protocol_type.empty() && row.protocol_type != "share")};
    }
  }
  if (cluster.image()->topic(coordinator::kOffsetsTopic) != topic)
    co_return base::fail(base::Errc::kUnavailable, "a group coordinator has moved");
  co_return groups;
}

bool has_source_group(const SourceGroups& source, const std::string& group) {
  return std::ranges::binary_search(source.groups, group, {}, &peers::GroupOffsets::group);
}

std::map<std::string, OffsetsByPartition> by_topic(const peers::GroupOffsets& group) {
  std::map<std::string, OffsetsByPartition> topics;
  for (const auto& [partition, position] : group.offsets)
    topics[partition.first][partition.second] = position.offset;
  return topics;
}

bool has_all_offsets(const peers::GroupOffsets& here, const peers::GroupOffsets& wanted) {
  return std::ranges::all_of(wanted.offsets, [&](const auto& entry) {
    const auto own = here.offsets.find(entry.first);
    return own != here.offsets.end() && own->second.offset == entry.second.offset &&
           own->second.metadata.value_or("") == entry.second.metadata.value_or("");
  });
}

}  // namespace

std::vector<std::string> GroupSync::copied_groups() const {
  std::vector<std::string> names;
  names.reserve(context_.state.commits.size());
  for (const auto& [group, topics] : context_.state.commits) names.push_back(group);
  return names;
}

bool GroupSync::release(const std::string& group, std::string_view why) const {
  if (!context_.state.released_groups.insert(group).second) return false;
  if (!context_.is_dry_run())
    logger.info("Mirror {} no longer synchronizes the offsets of group {}, because {}", context_.name, group,
                why);
  return true;
}

aio::Task<base::Result<>> GroupSync::find_released_groups(const SourceGroups& source) {
  CO_TRY_ASSIGN(const auto local, co_await list_local_groups(context_.cluster));
  std::erase_if(context_.state.released_groups,
                [&](const std::string& group) { return !local.contains(group); });
  active_.clear();
  local_groups_.clear();
  bool has_new = false;
  for (const auto& [name, group] : local) {
    if (!has_source_group(source, name)) continue;
    local_groups_.insert(name);
    if (group.has_members) active_.insert(name);
    if (group.has_had_members) has_new |= release(name, "it has had members here");
  }
  if (has_new) CO_TRY(co_await context_.log.save());
  co_return base::Result<>{};
}

void GroupSync::forget_commits(const SourceGroups& source) {
  const auto is_followed = [&](const std::string& group) {
    return context_.spec.groups.contains(group) && !context_.state.released_groups.contains(group);
  };
  const LocalTopics local = context_.local_topics();
  for (auto& [group, topics] : context_.state.commits) {
    std::erase_if(topics, [&](const auto& topic) {
      const auto copy = local.find(topic.first);
      return copy == local.end() || copy->second.stage != Stage::kFollow;
    });
  }
  std::erase_if(context_.state.commits,
                [&](const auto& entry) { return entry.second.empty() || !is_followed(entry.first); });
  const auto is_gone = [&](const auto& entry) {
    return !has_source_group(source, entry.first) || !is_followed(entry.first);
  };
  std::erase_if(commits_, is_gone);
  std::erase_if(deletions_, is_gone);
}

aio::Task<base::Result<>> GroupSync::read(Plan& plan, const MirrorOffsets& offsets) const {
  const peers::GroupOffsets& group = *plan.source;
  const metadata::ImagePtr image = context_.cluster.image();
  std::optional<LocalTopic> topic;
  // Returns null unless the partition is being copied.
  const auto ends_of = [&](const std::pair<std::string, std::int32_t>& partition) -> const PartitionOffsets* {
    const auto& [name, index] = partition;
    const auto ends = offsets.topics.find(name);
    if (ends == offsets.topics.end()) return nullptr;
    if (!topic || topic->name() != name) topic = read_local_topic(image, context_.name, name);
    if (!topic || !topic->is_fetched() || index < 0 ||
        index >= std::min<std::int64_t>(topic->topic->partition_count(), std::ssize(ends->second)))
      return nullptr;
    return &ends->second[static_cast<std::size_t>(index)];
  };
  plan.here = plan.wanted = plan.deleted = {.group = group.group, .is_share_group = group.is_share_group};
  for (const auto& [partition, position] : group.offsets) {
    if (const PartitionOffsets* ends = ends_of(partition); ends != nullptr && ends->local_end >= 0)
      plan.wanted.offsets[partition] = {std::min(position.offset, ends->local_end), position.metadata};
  }
  const bool is_known_here =
      context_.state.commits.contains(group.group) || context_.state.released_groups.contains(group.group);
  if (!group.is_share_group && (!plan.wanted.offsets.empty() || is_known_here)) {
    CO_TRY_ASSIGN(plan.here, co_await peers::fetch_group_offsets(context_.cluster, group.group));
    std::erase_if(plan.here.offsets, [&](const auto& entry) { return ends_of(entry.first) == nullptr; });
  }
  for (const auto& [partition, position] : plan.here.offsets) {
    if (!group.offsets.contains(partition) && ends_of(partition)->is_known())
      plan.deleted.offsets[partition] = position;
  }
  // The start offsets that an earlier pass has committed are still safe, also after a restart.
  if (group.is_share_group && local_groups_.contains(group.group) &&
      !context_.state.released_groups.contains(group.group)) {
    CO_TRY_ASSIGN(const auto coordinator,
                  co_await peers::find_group_coordinator(context_.cluster, group.group));
    CO_TRY_ASSIGN(plan.here, co_await peers::fetch_share_offsets(context_.cluster, coordinator, group.group));
  }
  plan.is_read = true;
  co_return base::Result<>{};
}

void GroupSync::find_safe_offsets(const SourceGroups& source, const MirrorOffsets& offsets,
                                  Findings& findings) {
  SafeOffsets::Topics awaited;
  std::set<std::string> stopped;
  for (const auto& [name, topic] : context_.local_topics()) {
    const auto ends = offsets.topics.find(name);
    if (ends == offsets.topics.end() || topic.stage != Stage::kFollow || !context_.spec.selects(name))
      continue;
    if (topic.stop && findings.is_accepted("Topic/" + name)) continue;
    awaited.insert(*ends);
    if (topic.stop) stopped.insert(name);
  }
  for (const std::string& name : offsets.uncopied) {
    if (findings.is_accepted("Topic/" + name)) continue;
    awaited[name] = TopicOffsets(1);
    stopped.insert(name);
  }
  safe_.observe(source.groups, awaited);
  if (const auto stuck = safe_.stuck_topics(); !stuck.empty() && !source.groups.empty()) {
    findings.add(
        account::State::kMissing, "GroupProgress",
        fmt::format("No group's offsets advance here, because these topics are not being copied or have a "
                    "long open transaction: {}. After a failover, the groups would repeat their work.",
                    base::some_of(stuck)),
        stuck);
  }
  // A planned cutover names all topics of its applications, and decides by itself about stopped ones.
  ready_for_cutover_.clear();
  for (const auto& rule : context_.spec.promote) {
    if (rule.mode != kPlanned) continue;
    std::set<std::string> topics;
    bool is_caught_up = true;
    for (const auto& [name, ends] : awaited) {
      if (stopped.contains(name) || !matches_any(rule.topics, name)) continue;
      topics.insert(name);
      is_caught_up = is_caught_up && SafeOffsets::is_caught_up(ends);
    }
    if (is_caught_up) ready_for_cutover_.merge(topics);
  }
}

// Without any offset, a consumer would follow its auto.offset.reset, and might skip all records.
void GroupSync::limit_to_safe_offsets(Plan& plan, SourceGroups& source, const MirrorOffsets& offsets) const {
  const std::string& group = plan.source->group;
  for (auto& [partition, wanted] : plan.wanted.offsets) {
    const auto& [topic, index] = partition;
    if (ready_for_cutover_.contains(topic)) continue;
    const std::int64_t start = offsets.topics.at(topic)[static_cast<std::size_t>(index)].source_start;
    SafeOffsets::Position limit{std::max<std::int64_t>(start, 0)};
    const auto raise_to = [&limit](const SafeOffsets::Position& safe) {
      if (safe.offset >= limit.offset) limit = safe;
    };
    if (const auto here = plan.here.offsets.find(partition); here != plan.here.offsets.end())
      raise_to(here->second);
    if (const auto* safe = safe_.find(group, partition)) raise_to(*safe);
    if (wanted.offset <= limit.offset) continue;
    wanted = std::move(limit);
    source.obstacles.try_emplace(topic, fmt::format("the offsets of group {} to be copied", group));
  }
}

bool GroupSync::decide(Plan& plan, SourceGroups& source, const MirrorOffsets& ends) {
  const std::string& name = plan.source->group;
  if (context_.state.released_groups.contains(name)) return false;
  if (plan.source->is_share_group) {
    limit_to_safe_offsets(plan, source, ends);
    return false;
  }
  auto& hashes = context_.state.commits[name];
  auto offsets = by_topic(plan.here);
  auto theirs = by_topic(*plan.source);
  // Nothing proves who has committed these. Release 0.3.0 kept the offsets that the source had deleted.
  std::erase_if(offsets, [&](const auto& topic) {
    return !hashes.contains(topic.first) && !theirs.contains(topic.first);
  });
  std::erase_if(plan.deleted.offsets,
                [&](const auto& entry) { return !offsets.contains(entry.first.first); });
  for (const auto& [topic, here] : offsets) {
    if (is_consumers_commit(here, theirs[topic], hashes[topic]))
      return release(name, "a consumer has committed offsets here");
  }
  limit_to_safe_offsets(plan, source, ends);
  if (source.unstable.contains(name)) plan.deleted.offsets.clear();
  deletions_[name] =
      plan.deleted.offsets.empty() ? 0 : std::min(deletions_[name] + 1, kPassesToDeleteOffsets);
  for (const auto& [partition, position] : plan.deleted.offsets)
    source.obstacles[partition.first] =
        fmt::format("the deleted offsets of group {} to be deleted here", name);
  if (deletions_[name] < kPassesToDeleteOffsets) plan.deleted.offsets.clear();
  // The offsets pass through these three states.
  bool has_changed = false;
  const auto remember = [&] {
    for (const auto& [topic, here] : offsets)
      has_changed |= !here.empty() && remember_commit(here, hashes[topic]);
  };
  remember();
  for (const auto& [partition, position] : plan.wanted.offsets)
    offsets[partition.first][partition.second] = position.offset;
  remember();
  for (const auto& [partition, position] : plan.deleted.offsets)
    offsets[partition.first].erase(partition.second);
  remember();
  if (plan.here.offsets.empty() && plan.wanted.offsets.empty() && plan.source->offsets.empty())
    context_.state.commits.erase(name);
  return has_changed;
}

aio::Task<base::Result<>> GroupSync::apply(const Plan& plan, bool is_forced) {
  const std::string& name = plan.source->group;
  const base::MonoTime now = context_.broker.reactor.now();
  const auto last = commits_.find(name);
  const bool is_recent = last != commits_.end() && now - last->second.time < kCommitRefreshInterval;
  // A commit that changes nothing could still overwrite that of a consumer which has just moved here.
  const bool is_current =
      is_recent && (plan.wanted.is_share_group ? last->second.offsets == plan.wanted.offsets && !is_forced
                                               : has_all_offsets(plan.here, plan.wanted));
  if (!is_current) {
    commits_.erase(name);
    CO_TRY(co_await peers::commit_group_offsets(context_.cluster, plan.wanted));
    if (!plan.wanted.offsets.empty()) commits_[name] = {plan.wanted.offsets, now};
  }
  co_return co_await peers::delete_group_offsets(context_.cluster, plan.deleted);
}

void GroupSync::account_for(const Plan& plan, Findings& findings) const {
  using account::State;
  const std::string& name = plan.source->group;
  const std::string item = "Group/" + name;
  const std::string advice = "If it ran here only for a test, delete it here to copy its offsets again.";
  std::set<std::string> behind;
  std::set<std::string> ahead;
  std::string example;
  for (const auto& [partition, position] : plan.source->offsets) {
    const auto wanted = plan.wanted.offsets.find(partition);
    const auto own = plan.here.offsets.find(partition);
    const std::int64_t offset = own == plan.here.offsets.end() ? -1 : own->second.offset;
    if (wanted == plan.wanted.offsets.end() || (offset >= wanted->second.offset && offset <= position.offset))
      continue;
    const bool is_behind = offset < position.offset && !plan.source->is_share_group;
    if (behind.empty() && (is_behind || ahead.empty()))
      example = fmt::format("{} in partition {}-{} instead of the source's {}",
                            offset < 0 ? "another position" : fmt::format("the offset {}", offset),
                            partition.first, partition.second, position.offset);
    (is_behind ? behind : ahead).insert(partition.first);
  }
  if (!behind.empty()) {
    findings.add(
        State::kMissing, item,
        fmt::format("The group {} has run here, so its offsets are not copied. It has {}, and would repeat "
                    "records. {}",
                    name, example, advice),
        {behind.begin(), behind.end()});
  }
  if (!ahead.empty() && !active_.contains(name)) {
    findings.add(
        State::kUnknown, item,
        fmt::format(
            "The group {} has run here, so its offsets are not copied. It {} skip records, unless its "
            "application has moved here. {}",
            name, behind.empty() ? "has " + example + ", and would" : "would also", advice),
        {ahead.begin(), ahead.end()});
  } else if (behind.empty()) {
    findings.add(State::kOmitted, item,
                 fmt::format("The group {} has run here, so its offsets are not copied.", name));
  }
}

aio::Task<base::Result<>> GroupSync::sync(SourceGroups& source, const MirrorOffsets& offsets, bool is_forced,
                                          Findings& findings) {
  if (!source.groups.empty() || !context_.state.released_groups.empty())
    CO_TRY(co_await find_released_groups(source));
  forget_commits(source);
  base::Result<> outcome = source.outcome;
  std::vector<Plan> plans(source.groups.size());
  const auto for_each_plan = [&](const char* action,
                                 const std::function<aio::Task<base::Result<>>(Plan&)>& step) -> aio::Task<> {
    co_await aio::run_concurrently(
        context_.broker.reactor, plans.size(), kRequestsAtOnce, [&](std::size_t i) -> aio::Task<> {
          const base::Result<> done = co_await step(plans[i]);
          if (!done && outcome)
            outcome = base::fail(done.error().context(
                fmt::format("failed to {} the offsets of group {}", action, plans[i].source->group)));
        });
  };
  for (std::size_t i = 0; i < plans.size(); ++i) plans[i].source = &source.groups[i];
  co_await for_each_plan("read", [&](Plan& plan) { return read(plan, offsets); });
  std::erase_if(plans, [](const Plan& plan) { return !plan.is_read; });
  find_safe_offsets(source, offsets, findings);
  for (Plan& plan : plans) has_unsaved_hashes_ |= decide(plan, source, offsets);
  const auto is_released = [this](const Plan& plan) {
    return context_.state.released_groups.contains(plan.source->group);
  };
  for (const Plan& plan : plans) {
    if (is_released(plan)) account_for(plan, findings);
  }
  std::erase_if(plans, is_released);
  findings.add(account::State::kIncluded, "Groups",
               fmt::format("The offsets of {}.", base::counted(std::ssize(plans), "group")));
  if (context_.is_dry_run()) co_return outcome;
  // The next coordinator would take a commit without its hash for a consumer's.
  if (has_unsaved_hashes_) CO_TRY(co_await context_.log.save());
  has_unsaved_hashes_ = false;
  co_await for_each_plan("commit", [&](const Plan& plan) { return apply(plan, is_forced); });
  context_.state.synced_groups = std::ssize(commits_);
  co_return outcome;
}

}  // namespace penstock::mirror
