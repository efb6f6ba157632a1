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
    return fmt::format("kafka-consumer-groups.sh --group {} {}", shell_word(id), words);
  }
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
    lag += facts.partition(position->first)->end - position->second.committed;
  return lag;
}

void blame_for(const Case& found, Finding& finding, const Group& group, const Positions& positions) {
  for (const Position* position : positions) {
    const PartitionFacts& partition = *found.now.partition(position->first);
    const std::string subject = "partition " + partition_name(position->first);
    if (partition.stable - position->second.committed < kLagMin)
      found.blame(finding, subject, {"TransactionHangs", "TransactionOpenForLong"});
    if (finding.reason == "GroupFallsBehind") found.blame(finding, subject, {"HotPartition"});
    found.blame(finding, "client " + group.facts.members[position->second.member].client,
                {"ClientThrottled"});
    found.blame(finding, broker_name(partition.leader), {"DiskSlow", "SegmentsDamaged"});
  }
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
                fmt::format("Consumer group {} is stuck on {}, assigned to member{} {}", group.id,
                            names_of(still), members.size() == 1 ? "" : "s", some_of(members)));
  const auto& [name, first] = *still.front();
  finding.evidence = {
      fmt::format("The lag is {}, and the committed offsets have not advanced since {} or earlier",
                  counted(lag_of(now, still), "record"), kube::rfc3339(since_ms)),
      fmt::format("The committed offset of {} is {}", partition_name(name), first.committed)};
  if (first.unread_since_ms >= 0) {
    finding.evidence.back() +=
        fmt::format("; the record at that offset has been waiting since {} ({})",
                    kube::rfc3339(first.unread_since_ms), span_text(now.wall_ms - first.unread_since_ms));
  }
  if (holders.size() < group.facts.members.size())
    finding.evidence.push_back("The group's other members are making progress or have no lag");
  if (!group.facts.members[first.member].instance.empty())
    finding.evidence.push_back(
        "A static member keeps its partitions until session.timeout.ms expires, even if its process has "
        "exited");
  blame_for(found, finding, group, still);
  finding.remedies = {{finding.causes.empty()
                           ? "Check that consumer's log and restart it, then verify that the lag decreases"
                           : "Fix the cause, then verify that the lag decreases",
                       found.ask(group.tool("--describe"))}};
  if (!finding.causes.empty()) return;
  finding.remedies.push_back(
      {"If the consumer keeps failing on one record, stop all members of the group and SKIP that record",
       found.ask(group.tool(fmt::format("--reset-offsets --topic {}:{} --to-offset {} --execute",
                                        shell_word(name.first), name.second, first.committed + 1)))});
}

void tell_behind(Case& found, const Group& group, const Positions& behind) {
  Finding& finding = found.add(
      "GroupFallsBehind", Severity::kWarning, group.name(),
      fmt::format("Consumer group {} is falling behind: it consumes far fewer records than are produced",
                  group.id));
  const auto& [name, first] = *behind.front();
  finding.evidence = {
      fmt::format("The lag is {} in {}", counted(lag_of(found.now, behind), "record"), names_of(behind)),
      fmt::format("In {}, the committed offset advanced by {} and the end offset by {} in {}",
                  partition_name(name), first.committed - first.mark.committed,
                  found.now.partition(name)->end - first.mark.end,
                  span_text(found.now.wall_ms - first.mark.wall_ms)),
      fmt::format("The group has {} for {}", counted(std::ssize(group.facts.members), "member"),
                  counted(std::ssize(group.facts.positions), "partition"))};
  finding.remedies = {
      {"Add consumers, up to one per partition, or speed up their processing. To see the current assignment",
       found.ask(group.tool("--describe --members"))}};
  blame_for(found, finding, group, behind);
}

void tell_rebalancing(Case& found, const Group& group) {
  Finding& finding = found.add("GroupRebalances", Severity::kWarning, group.name(),
                               fmt::format("Consumer group {} is not completing its rebalance", group.id));
  std::vector<std::string> members;
  for (const MemberFacts& member : group.facts.members) members.push_back(member_text(member));
  finding.evidence = {
      "The group was rebalancing at every check since " + kube::rfc3339(group.facts.settled_ms),
      "Its members are " + some_of(members)};
  finding.remedies = {
      {"Find and stop the member that keeps restarting or does not rejoin. The coordinator waits up to "
       "max.poll.interval.ms for each member",
       found.ask(group.tool("--describe --members"))}};
}

// Groups are left behind all the time, so these are notes.
void check_empty(Case& found, const Group& group) {
  Positions growing;
  Positions lost;
  for (const Position& position : group.facts.positions) {
    const PartitionFacts* partition = found.now.partition(position.first);
    const PartitionFacts* earlier = found.before.partition(position.first);
    if (partition == nullptr || partition->end < 0) continue;
    if (position.second.committed < partition->start) lost.push_back(&position);
    const bool stands = position.second.moved_ms <= found.before.wall_ms;
    if (stands && earlier != nullptr && earlier->end >= 0 && partition->end > earlier->end)
      growing.push_back(&position);
  }
  if (!lost.empty()) {
    Finding& finding =
        found.add("GroupMissedRecords", Severity::kNote, group.name(),
                  fmt::format("Records were deleted before consumer group {} consumed them", group.id));
    const auto& [name, first] = *lost.front();
    finding.evidence = {"The committed offset is below the log start offset in " + names_of(lost),
                        fmt::format("The group committed offset {} for {}, whose log starts at offset {}",
                                    first.committed, partition_name(name), found.now.partition(name)->start)};
    finding.remedies = {
        {"Reset the group to the earliest offset. Otherwise a consumer with auto.offset.reset=latest also "
         "skips the remaining records",
         found.ask(group.tool(fmt::format("--reset-offsets --topic {}:{} --to-earliest --execute",
                                          shell_word(name.first), name.second)))}};
  } else if (!growing.empty()) {
    Finding& finding =
        found.add("GroupHasNoMembers", Severity::kNote, group.name(),
                  fmt::format("Consumer group {} has no members, and its lag is growing", group.id));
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
  if (group.facts.members.empty()) return check_empty(found, group);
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
