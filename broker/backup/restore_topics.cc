#include "broker/backup/restore_topics.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/quantity_words.h"
#include "broker/backup/expired_records.h"
#include "broker/backup/fill_topics.h"
#include "broker/backup/group_offsets.h"
#include "broker/backup/group_positions.h"
#include "broker/backup/held_backup.h"
#include "broker/backup/restore_account.h"
#include "broker/backup/restore_plan.h"
#include "broker/backup/topic_claim.h"
#include "broker/backup/topic_entries.h"
#include "broker/replication/restored_append.h"
#include "kafka/client/messages.h"
#include "kafka/restore_configs.h"
#include "kafka/topic_lifecycle.h"

namespace penstock::backup {

namespace {

static_assert(replication::kRestoreOwnerPrefix == kafka::lifecycle::kRestoreOwnerPrefix);

constexpr int kReleaseChecksMax = 100;
constexpr base::Duration kReleaseCheckPause = base::milliseconds(50);

// Release 0.3.0 cut transactions differently, so its restores as of a time have another name.
constexpr std::string_view kWholeTransactionsSuffix = "+transactions";

class TopicsRestore {
 public:
  TopicsRestore(JobContext& job, const JobRequest& request, const Manifest& manifest, EarlierBackup& earlier)
      : job_(job), cluster_(job.cluster), request_(request), manifest_(manifest), earlier_(earlier) {}

  aio::Task<base::Result<>> run(const Contents& contents) {
    job_.progress.step = "Checking the topics";
    for (const TopicChoice& choice : request_.topics) CO_TRY(co_await check_topic(contents, choice));
    if (topics_.empty()) co_return base::Result<>{};
    CO_TRY(choose_groups(contents));
    const bool has_work = std::ranges::any_of(
        topics_, [this](const RestoredTopic& topic) { return !unchanged_.contains(topic.name); });
    if (has_work) CO_TRY(co_await check_groups_are_empty());
    CO_TRY_ASSIGN(std::vector<GroupEntry> groups, co_await plan(contents));
    if (request_.is_dry_run || !has_work) co_return base::Result<>{};
    std::erase_if(topics_, [this](const RestoredTopic& topic) { return completed_.contains(topic.name); });
    job_.progress.step = "Creating topics";
    for (RestoredTopic& topic : topics_) CO_TRY(co_await claim_topic(job_, topic));
    CO_TRY(co_await fill_topics(job_, topics_));
    for (RestoredTopic& topic : topics_) CO_TRY(co_await check_expired_records(job_, topic));
    job_.progress.step = "Restoring offsets";
    CO_TRY(co_await check_groups_are_empty());
    for (GroupEntry& group : groups) CO_TRY(co_await restore_offsets(std::move(group)));
    for (const RestoredTopic& topic : topics_)
      CO_TRY(co_await release_topic(
          job_, topic,
          {{std::string(kafka::kRestoreSourceConfig),
            completed_source(topic.owner, request_.suspends_retention) + groups_suffix()}}));
    const metadata::ImagePtr image = cluster_.image();
    for (const auto& [id, broker] : image->brokers()) {
      if (!broker->is_fenced && !topics_.empty()) co_await wait_for_release(id, topics_.back().name);
    }
    co_return base::Result<>{};
  }

 private:
  // The options are part of it, so that a repetition cannot report a hold or offsets that it has not applied.
  static std::string completed_source(std::string_view owner, bool is_held) {
    return fmt::format("{}/completed{}", owner, is_held ? "/held" : "");
  }

  std::string groups_suffix() const {
    std::string groups;
    for (const std::string& group : std::set(request_.groups.begin(), request_.groups.end()))
      groups += fmt::format("{}:{}", group.size(), group);
    return groups.empty() ? "" : "/groups-" + digest_of(base::as_bytes(groups)).substr(0, 16);
  }

  // Returns the suffix of the groups if this restore has completed for the topic with this retention option.
  std::optional<std::string> completed_groups(const std::string& topic, std::string_view owner) const {
    const std::string restored = topic_config(*cluster_.image(), topic, kafka::kRestoreSourceConfig);
    const std::size_t groups_at = std::min(restored.find("/groups-", owner.size()), restored.size());
    const std::string_view source = std::string_view(restored).substr(0, groups_at);
    // A restore whose hold has been released equals one that never had a hold.
    if (source == completed_source(owner, request_.suspends_retention) ||
        (!is_held(topic) && source == completed_source(owner, true)))
      return restored.substr(groups_at);
    return std::nullopt;
  }

  bool is_held(const std::string& topic) const {
    return !topic_config(*cluster_.image(), topic, kafka::kRetentionHoldConfig).empty();
  }

  // This changes nothing, so that a mistake in any topic leaves no trace.
  aio::Task<base::Result<>> check_topic(const Contents& contents, const TopicChoice& choice) {
    const auto source = std::ranges::find(contents.topics, choice.name, &TopicEntry::name);
    if (source == contents.topics.end()) {
      co_return job_.fail("TopicNotInBackup", base::Errc::kNotFound,
                          fmt::format("the backup {} has no topic {}", manifest_.name, choice.name));
    }
    const std::string origin =
        fmt::format("{}{}/{}/{}/{}", replication::kRestoreOwnerPrefix, manifest_.name, manifest_.id,
                    choice.name, request_.until_ms ? std::to_string(*request_.until_ms) : "all");
    RestoredTopic topic{&*source, choice.target, origin};
    if (request_.until_ms) topic.owner += kWholeTransactionsSuffix;
    const auto groups = completed_groups(topic.name, topic.owner);
    if (groups || completed_groups(topic.name, origin) == groups_suffix()) {
      note_completed(std::move(topic), groups);
      co_return base::Result<>{};
    }
    CO_TRY(check_other_restores(topic, origin));
    choose_configs(job_, topic, request_.suspends_retention);
    CO_TRY(co_await check_claimable(job_, topic));
    CO_TRY(check_time(topic));
    report_own_configs(topic);
    topics_.push_back(std::move(topic));
    co_return base::Result<>{};
  }

  // `groups` is absent if an earlier release has restored the topic.
  void note_completed(RestoredTopic topic, const std::optional<std::string>& groups) {
    const bool was_released = request_.suspends_retention && !is_held(topic.name);
    job_.progress.warn(
        fmt::format("The topic {} was already restored, so its records were not changed now.{}", topic.name,
                    was_released ? " Its retention has been resumed since then." : ""));
    if (!groups) return;
    completed_.insert(topic.name);
    if (*groups == groups_suffix()) unchanged_.insert(topic.name);
    topics_.push_back(std::move(topic));
  }

  base::Result<> check_other_restores(const RestoredTopic& topic, const std::string& origin) {
    const metadata::ImagePtr image = cluster_.image();
    const std::string restored = topic_config(*image, topic.name, kafka::kRestoreSourceConfig);
    if (restored.starts_with(topic.owner + "/") || restored.starts_with(origin + "/"))
      return job_.fail(
          "TopicExists", base::Errc::kAlreadyExists,
          fmt::format("the topic {} was already restored with other options; restore it under another name",
                      topic.name));
    if (topic.owner != origin && topic_config(*image, topic.name, kafka::kReadOnlyConfig) == origin)
      return job_.fail(
          "TopicExists", base::Errc::kAlreadyExists,
          fmt::format("an earlier release has started to restore {0}, and may have split transactions; "
                      "delete the unfinished topic {0}, and repeat the restore",
                      topic.name));
    return {};
  }

  // Returns the offsets to commit.
  aio::Task<base::Result<std::vector<GroupEntry>>> plan(const Contents& contents) {
    using account::State;
    RestorePlan plan(job_, manifest_, earlier_);
    CO_TRY(co_await plan.make(topics_, request_.until_ms));
    co_await account_for_topics(job_, topics_, false);
    GroupPositions positions(job_, plan.history(), earlier_, topics_);
    std::vector<GroupEntry> groups;
    std::vector<std::string> left_out;
    for (const GroupEntry& source : contents.groups) {
      const bool is_chosen = std::ranges::find(groups_, &source) != groups_.end();
      const bool has_offsets = positions.has_offsets(source);
      if (is_chosen && has_offsets) {
        CO_TRY_ASSIGN(GroupEntry group, co_await positions.of(source));
        CO_TRY(co_await keep_own_offsets(group));
        if (group.offsets.empty()) continue;
        groups.push_back(std::move(group));
        job_.progress.record(
            State::kIncluded, "Group/" + source.id,
            fmt::format("Its offsets in {}.", base::counted(std::ssize(groups.back().offsets), "partition")));
      } else if (is_chosen) {
        job_.progress.record(State::kMissing, "Group/" + source.id,
                             fmt::format("The group {} had no offsets for the restored topics.", source.id));
      } else if (has_offsets && completed_.size() < topics_.size()) {
        left_out.push_back(source.id);
        job_.progress.record(
            State::kOmitted, "Group/" + source.id,
            "It has consumed these topics, but is not selected. Without offsets, it starts where "
            "auto.offset.reset says.");
      }
    }
    if (!left_out.empty())
      job_.progress.warn(
          fmt::format("The offsets of these groups are not restored: {}. To add them, repeat the "
                      "restore with their names before you start their consumers.",
                      base::some_of(left_out)));
    job_.progress.record(
        State::kOmitted, "Settings",
        "A restore of topics leaves ACLs, users, quotas and the configs of groups and brokers as they are.");
    co_return groups;
  }

  base::Result<> check_time(const RestoredTopic& topic) {
    const std::int64_t until_ms = request_.until_ms.value_or(manifest_.time_ms);
    if (until_ms > manifest_.time_ms)
      job_.progress.record(
          account::State::kMissing, "Records",
          "The backup was taken before the requested time, so it lacks the records in between.");
    const TopicEntry effective = with_own_configs(job_, topic);
    const std::int64_t age_ms = cluster_.reactor().wall_ms() - std::min(until_ms, manifest_.time_ms);
    if (request_.suspends_retention || !has_expired(effective, age_ms)) return {};
    return base::fail(
        base::Errc::kInvalidArgument,
        fmt::format(
            "{} is further in the past than the retention.ms of {}, which is {}, so retention would "
            "delete the records at once; {}restore with --suspend-retention, or suspendRetention: true",
            until_ms < manifest_.time_ms ? "the requested time" : "the backup", topic.name,
            source_value(effective, "retention.ms"),
            until_ms < manifest_.time_ms ? "correct the time, or " : ""));
  }

  void report_own_configs(const RestoredTopic& topic) {
    std::vector<std::string> differences;
    for (const auto& [name, value] : with_own_configs(job_, topic).configs) {
      const std::string in_backup = source_value(*topic.source, name);
      const auto restored = topic.configs.find(name);
      if (in_backup.empty() || value == in_backup ||
          (restored != topic.configs.end() && restored->second == value))
        continue;
      differences.push_back(fmt::format("{}={} instead of {}", name, value, in_backup));
    }
    if (differences.empty()) return;
    job_.progress.record(
        account::State::kMissing, "Configs/" + topic.name,
        fmt::format("The topic {} existed, so it keeps configs that differ from the backup's: {}.",
                    topic.name, fmt::join(differences, ", ")));
  }

  base::Result<> choose_groups(const Contents& contents) {
    for (const std::string& id : request_.groups) {
      const auto group = std::ranges::find(contents.groups, id, &GroupEntry::id);
      if (group == contents.groups.end()) {
        return job_.fail("TopicNotInBackup", base::Errc::kNotFound,
                         fmt::format("the backup {} has no offsets of the group {}", manifest_.name, id));
      }
      groups_.push_back(&*group);
    }
    return {};
  }

  aio::Task<base::Result<>> check_groups_are_empty() {
    for (const GroupEntry* group : groups_) {
      CO_TRY_ASSIGN(const bool is_active, co_await has_members(cluster_, group->id));
      if (!is_active) continue;
      co_return job_.fail(
          "GroupNotEmpty", base::Errc::kUnavailable,
          fmt::format("the group {} has members; stop its consumers and repeat the restore", group->id));
    }
    co_return base::Result<>{};
  }

  // A group may have consumed a topic since its restore has completed, and then keeps its own offsets.
  aio::Task<base::Result<>> keep_own_offsets(GroupEntry& group) {
    std::erase_if(group.offsets,
                  [this](const OffsetEntry& entry) { return unchanged_.contains(entry.topic); });
    if (completed_.size() == unchanged_.size()) co_return base::Result<>{};
    CO_TRY_ASSIGN(const GroupEntry here, co_await read_group(cluster_, group));
    std::erase_if(group.offsets, [&](const OffsetEntry& entry) {
      const auto own = std::ranges::find_if(here.offsets, [&](const OffsetEntry& other) {
        return other.topic == entry.topic && other.partition == entry.partition;
      });
      if (own == here.offsets.end() || !completed_.contains(entry.topic)) return false;
      job_.progress.record(account::State::kOmitted, "Group/" + group.id,
                           fmt::format("It already has offsets for {}, and keeps them.", entry.topic));
      return true;
    });
    co_return base::Result<>{};
  }

  aio::Task<base::Result<>> restore_offsets(GroupEntry group) {
    for (const RestoredTopic& topic : topics_) CO_TRY(check_still_owned(job_, topic));
    CO_TRY(co_await keep_own_offsets(group));
    if (group.offsets.empty()) co_return base::Result<>{};
    const base::Result<> restored = co_await restore_group(cluster_, group);
    if (!restored) CO_TRY(co_await check_groups_are_empty());
    co_return restored;
  }

  // Producers do not retry POLICY_VIOLATION, so the job waits for a moment until the brokers accept them.
  aio::Task<> wait_for_release(kafka::NodeId broker, std::string topic) {
    const auto request =
        view::configs_request({.names = {std::move(topic)}, .keys = {std::string(kafka::kReadOnlyConfig)}});
    for (int checks = 0; checks < kReleaseChecksMax; ++checks) {
      const auto response = co_await cluster_.call(broker, request, base::seconds(1));
      if (!response || response->results.empty() || response->results.front().configs.empty()) break;
      if (!co_await cluster_.pause(kReleaseCheckPause)) break;
    }
  }

  JobContext& job_;
  ClusterClient& cluster_;
  const JobRequest& request_;
  const Manifest& manifest_;
  EarlierBackup& earlier_;
  std::vector<RestoredTopic> topics_;
  std::set<std::string> completed_;  // These have their records.
  std::set<std::string> unchanged_;  // These also have the offsets of the same groups.
  std::vector<const GroupEntry*> groups_;
};

}  // namespace

aio::Task<base::Result<Manifest>> restore_topics(JobContext& job, const JobRequest& request) {
  job.progress.step = "Reading the backup";
  CO_TRY_ASSIGN(Manifest manifest, co_await find_backup(job.bucket, request.backup));
  const std::string holder = fmt::format("cluster {} with the prefix \"{}\", for the topic {}",
                                         job.cluster_id, job.own_prefix, request.topics.front().target);
  RestoreHold hold(job.bucket, manifest.name, holder);
  EarlierBackup earlier(job, manifest, request.is_dry_run ? "" : holder);
  TopicsRestore restore(job, request, manifest, earlier);
  const base::Result<> restored =
      co_await with_held_backup(job, request.is_dry_run ? nullptr : &hold, manifest,
                                [&](const Contents& contents) { return restore.run(contents); });
  if (!request.is_dry_run && (restored || is_final(restored.error()))) {
    co_await earlier.release();
    co_await hold.release();
  }
  CO_TRY(restored);
  co_return manifest;
}

}  // namespace penstock::backup
