// Consumer groups that do not get on.
#include <algorithm>
#include <set>

#include "operator/doctor/rules/rules.h"
#include "operator/kube/object/rfc3339.h"

namespace penstock::diagnosis {
namespace {

using Position = std::pair<const PartitionName, PositionFacts>;
using Positions = std::vector<const Position*>;

struct Group {
  const std::string& id;
  const GroupFacts& facts;

  std::string name() const { return "group " + id; }
  std::string tool(std::string_view words) const {
    return fmt::format("kafka-{}-groups.sh --group {} {}", noun(), shell_word(id), words);
  }
  std::string_view noun() const { return is_share() ? "share" : is_streams() ? "streams" : "consumer"; }
  // Returns "Consumer group billing", to begin a sentence.
  std::string title() const {
    return fmt::format("{} group {}", is_share() ? "Share" : is_streams() ? "Streams" : "Consumer", id);
  }
  std::string_view offset_noun() const { return is_share() ? "start offset" : "committed offset"; }
  std::string reset(const PartitionName& partition, std::string_view target) const {
    return tool(fmt::format("--reset-offsets --{} {}:{} {} --execute", is_streams() ? "input-topic" : "topic",
                            shell_word(partition.first), partition.second, target));
  }
  bool is_share() const { return facts.type == GroupFacts::kShare; }
  bool is_streams() const { return facts.type == GroupFacts::kStreams; }
};

std::string member_text(const MemberFacts& member) {
  const std::string_view host = std::string_view(member.host).substr(member.host.starts_with('/') ? 1 : 0);
  return fmt::format("{} on {}", member.instance.empty() ? member.client : member.instance, host);
}

std::string names_of(const Positions& positions) {
  std::vector<std::string> names;
  for (const Position* position : positions) names.push_back(partition_name(position->first));
  return some_of(names);
}

std::int64_t lag_of(const Facts& facts, const Positions& positions) {
  std::int64_t lag = 0;
  for (const Position* position : positions)
    lag += position->second.lag(facts.partition(position->first)->end);
  return lag;
}

void blame_for(const Case& found, Finding& finding, const Group& group, const Positions& positions) {
  for (const Position* position : positions) {
    const PartitionFacts& partition = *found.now.partition(position->first);
    const std::string subject = "partition " + partition_name(position->first);
    if (position->second.lag(partition.end) - (partition.end - partition.stable) < kLagMin)
      found.blame(finding, subject, {"TransactionHangs", "TransactionOpenForLong"});
    if (finding.reason == "GroupFallsBehind") found.blame(finding, subject, {"HotPartition"});
    found.blame(finding, "client " + group.facts.members[position->second.member].client,
                {"ClientThrottled"});
    found.blame(finding, broker_name(partition.leader), {"DiskSlow", "SegmentsDamaged"});
  }
}

std::string topic_list(const std::set<std::string>& topics) {
  return some_of({topics.begin(), topics.end()});
}

void note_hidden_lag(Finding& finding, const Group& group) {
  if (group.facts.hidden_topics.empty()) return;
  finding.evidence.push_back(
      "The lag is incomplete, because this user cannot describe these topics of the group: " +
      topic_list(group.facts.hidden_topics));
}

void tell_stands(Case& found, const Group& group, const Positions& still) {
  const Facts& now = found.now;
  std::set<std::int32_t> holders;
  std::int64_t since_ms = now.wall_ms;
  for (const Position* position : still) {
    holders.insert(position->second.member);
    since_ms = std::min(since_ms, position->second.moved_ms);
  }
  std::vector<std::string> members;
  for (const std::int32_t holder : holders) members.push_back(member_text(group.facts.members[holder]));
  Finding& finding =
      found.add("GroupStandsStill", Severity::kWarning, group.name(),
                fmt::format("{} is stuck on {}, assigned to member{} {}", group.title(), names_of(still),
                            members.size() == 1 ? "" : "s", some_of(members)));
  const auto& [name, first] = *still.front();
  finding.evidence = {
      fmt::format("The lag is {}, and the {}s have not advanced since {} or earlier",
                  counted(lag_of(now, still), "record"), group.offset_noun(), kube::rfc3339(since_ms)),
      fmt::format("The {} of {} is {}", group.offset_noun(), partition_name(name), first.committed)};
  if (first.unread_since_ms >= 0) {
    finding.evidence.back() += fmt::format(
        "; the {} has been waiting since {} ({})", group.is_share() ? "next record" : "record at that offset",
        kube::rfc3339(first.unread_since_ms), span_text(now.wall_ms - first.unread_since_ms));
  }
  if (group.is_share()) {
    finding.evidence.push_back(
        "Other members may share these partitions. Unacknowledged records hold back the start offset, and "
        "delivery pauses when group.share.partition.max.record.locks records are in flight");
  } else if (holders.size() < group.facts.members.size() && group.facts.hidden_topics.empty()) {
    finding.evidence.push_back("The group's other members are making progress or have no lag");
  }
  if (!group.facts.members[first.member].instance.empty())
    finding.evidence.push_back(
        "A static member keeps its partitions until session.timeout.ms expires, even if its process has "
        "exited");
  note_hidden_lag(finding, group);
  blame_for(found, finding, group, still);
  finding.remedies = {{finding.causes.empty()
                           ? "Check that consumer's log and restart it, then verify that the lag decreases"
                           : "Fix the cause, then verify that the lag decreases",
                       found.ask(group.tool("--describe"))}};
  // A share group skips a failing record by itself, when the record reaches the delivery limit.
  if (!finding.causes.empty() || group.is_share()) return;
  finding.remedies.push_back(
      {"If the consumer keeps failing on one record, stop all members of the group and SKIP that record",
       found.ask(group.reset(name, fmt::format("--to-offset {}", first.committed + 1)))});
}

void tell_behind(Case& found, const Group& group, const Positions& behind) {
  Finding& finding = found.add(
      "GroupFallsBehind", Severity::kWarning, group.name(),
      fmt::format("{} is falling behind: it consumes far fewer records than are produced", group.title()));
  const auto& [name, first] = *behind.front();
  finding.evidence = {
      fmt::format("The lag is {} in {}", counted(lag_of(found.now, behind), "record"), names_of(behind)),
      fmt::format("In {}, the {} advanced by {} and the end offset by {} in {}", partition_name(name),
                  group.offset_noun(), first.committed - first.mark.committed,
                  found.now.partition(name)->end - first.mark.end,
                  span_text(found.now.wall_ms - first.mark.wall_ms)),
      fmt::format("The group has {} for {}", counted(std::ssize(group.facts.members), "member"),
                  counted(std::ssize(group.facts.positions), "partition"))};
  finding.remedies = {{fmt::format("Add {}, or speed up their processing. To see the current assignment",
                                   group.is_share()     ? "consumers"
                                   : group.is_streams() ? "stream threads, up to one per task"
                                                        : "consumers, up to one per partition"),
                       found.ask(group.tool("--describe --members"))}};
  note_hidden_lag(finding, group);
  blame_for(found, finding, group, behind);
}

void tell_rebalancing(Case& found, const Group& group) {
  Finding& finding = found.add("GroupRebalances", Severity::kWarning, group.name(),
                               group.title() + " is not completing its rebalance");
  std::vector<std::string> members;
  std::vector<std::string> reconciling;
  for (const MemberFacts& member : group.facts.members) {
    members.push_back(member_text(member));
    if (member.is_reconciling) reconciling.push_back(members.back());
  }
  finding.evidence = {
      "The group was rebalancing at every check since " + kube::rfc3339(group.facts.settled_ms),
      "Its members are " + some_of(members)};
  if (!reconciling.empty())
    finding.evidence.push_back("These members have not reached their target assignment: " +
                               some_of(reconciling));
  if (group.facts.type != GroupFacts::kClassic) {
    finding.remedies = {
        {"Find and restart the member that does not revoke its partitions, or stop the one that keeps "
         "rejoining. The coordinator waits up to max.poll.interval.ms for a revocation",
         found.ask(group.tool("--describe --members --verbose"))}};
    return;
  }
  finding.remedies = {
      {"Find and stop the member that keeps restarting or does not rejoin. The coordinator waits up to "
       "max.poll.interval.ms for each member",
       found.ask(group.tool("--describe --members"))}};
}

Remedy create_missing_topic(const Case& found, const Group& group) {
  return {
      "Correct the topic name in the application, or create the topic with the number of partitions that you "
      "need",
      found.ask(fmt::format("kafka-topics.sh --create --topic {} --partitions N",
                            shell_word(*group.facts.missing_topics.begin())))};
}

void report_not_ready(Case& found, const Group& group) {
  const GroupFacts& facts = group.facts;
  Finding& finding = found.add("StreamsGroupNotReady", Severity::kWarning, group.name(),
                               group.title() + " is not ready, so its members are assigned no tasks");
  if (!facts.missing_topics.empty()) {
    finding.evidence = {"These source topics do not exist: " + topic_list(facts.missing_topics)};
    finding.remedies = {create_missing_topic(found, group)};
  } else if (!facts.missing_internal_topics.empty()) {
    finding.evidence = {"These internal topics have not been created: " +
                        topic_list(facts.missing_internal_topics)};
    finding.remedies = {
        {"Read the reason in the application's log. Check that it has the Create permission on these topics, "
         "that replication.factor does not exceed the number of brokers, and that copartitioned source "
         "topics have equal partition counts",
         found.ask("kafka-topics.sh --describe")}};
  } else {
    finding.evidence = {
        "All topics of the topology exist, so their partition counts probably do not match it"};
    finding.remedies = {
        {"Read the reason in the application's log, and compare the partition counts of its source, "
         "repartition and changelog topics",
         found.ask("kafka-topics.sh --describe")}};
  }
  finding.evidence.push_back("The group was in the state NotReady at every check since " +
                             kube::rfc3339(facts.settled_ms));
}

// This is a note, because applications often subscribe before the topic is created.
void check_subscriptions(Case& found, const Group& group) {
  const auto earlier = found.before.groups.find(group.id);
  if (group.facts.missing_topics.empty() || earlier == found.before.groups.end() ||
      earlier->second.missing_topics != group.facts.missing_topics)
    return;
  Finding& finding = found.add("GroupTopicsMissing", Severity::kNote, group.name(),
                               group.title() + " subscribes to topics that were not found");
  finding.evidence = {"These topics do not exist, or this user is not authorized to describe them: " +
                      topic_list(group.facts.missing_topics)};
  finding.remedies = {create_missing_topic(found, group)};
}

// Groups are left behind all the time, so these are notes.
void check_empty(Case& found, const Group& group) {
  Positions growing;
  Positions lost;
  for (const Position& position : group.facts.positions) {
    const PartitionFacts* partition = found.now.partition(position.first);
    const PartitionFacts* earlier = found.before.partition(position.first);
    if (partition == nullptr || partition->end < 0) continue;
    if (std::max(position.second.committed, partition->end - position.second.lag(partition->end)) <
        partition->start)
      lost.push_back(&position);
    const bool stands = position.second.moved_ms <= found.before.wall_ms;
    if (stands && earlier != nullptr && earlier->end >= 0 && partition->end > earlier->end)
      growing.push_back(&position);
  }
  if (!lost.empty()) {
    Finding& finding = found.add(
        "GroupMissedRecords", Severity::kNote, group.name(),
        fmt::format("Records were deleted before {} group {} consumed them", group.noun(), group.id));
    const auto& [name, first] = *lost.front();
    finding.evidence = {
        fmt::format("The {} is below the log start offset in {}", group.offset_noun(), names_of(lost)),
        fmt::format("The group is at offset {} in {}, whose log starts at offset {}", first.committed,
                    partition_name(name), found.now.partition(name)->start)};
    finding.remedies = {{group.is_share()
                             ? "The group will resume at the earliest offset. To record that now, reset it"
                             : "Reset the group to the earliest offset. Otherwise a consumer with "
                               "auto.offset.reset=latest also "
                               "skips the remaining records",
                         found.ask(group.reset(name, "--to-earliest"))}};
  } else if (!growing.empty()) {
    Finding& finding = found.add("GroupHasNoMembers", Severity::kNote, group.name(),
                                 group.title() + " has no members, and its lag is growing");
    finding.evidence = {
        fmt::format("The lag is {} in {}", counted(lag_of(found.now, growing), "record"), names_of(growing))};
    finding.remedies = {{"Start the consumer application. If it is retired, DELETE the group and its offsets",
                         found.ask(group.tool("--delete"))}};
  }
}

void check_group(Case& found, const Group& group) {
  const Facts& now = found.now;
  const auto is_long = [&now](std::int64_t since_ms) { return now.wall_ms - since_ms >= now.patience_ms; };
  if (group.facts.is_rebalancing && is_long(group.facts.settled_ms)) return tell_rebalancing(found, group);
  if (group.facts.is_not_ready && is_long(group.facts.settled_ms)) return report_not_ready(found, group);
  if (group.facts.members.empty()) return check_empty(found, group);
  if (!group.is_streams()) check_subscriptions(found, group);
  Positions still;
  Positions behind;
  for (const Position& position : group.facts.positions) {
    const PartitionFacts* partition = now.partition(position.first);
    if (position.second.member < 0 || partition == nullptr) continue;
    // No lag in seconds: only aborted records and markers are left, which a consumer need not commit.
    if (position.second.unread_since_ms >= now.wall_ms) continue;
    if (is_long(position.second.moved_ms)) {
      still.push_back(&position);
    } else if (is_long(position.second.mark.wall_ms) &&
               position.second.committed > position.second.mark.committed) {
      behind.push_back(&position);
    }
  }
  if (!still.empty()) tell_stands(found, group, still);
  if (!behind.empty()) tell_behind(found, group, behind);
}

}  // namespace

void check_groups(Case& found) {
  for (const auto& [id, facts] : found.now.groups) check_group(found, {id, facts});
}

}  // namespace penstock::diagnosis
