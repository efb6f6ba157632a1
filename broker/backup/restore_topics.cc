#include "broker/backup/restore_topics.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "broker/backup/expired_records.h"
#include "broker/backup/fill_topics.h"
#include "broker/backup/group_offsets.h"
#include "broker/backup/held_backup.h"
#include "broker/backup/topic_claim.h"
#include "broker/backup/topic_entries.h"
#include "broker/replication/restored_append.h"
#include "kafka/messages/describe_configs_request.h"
#include "kafka/messages/describe_configs_response.h"
#include "kafka/restore_configs.h"
#include "kafka/topic_lifecycle.h"

namespace penstock::backup {

namespace {

static_assert(replication::kRestoreOwnerPrefix == kafka::lifecycle::kRestoreOwnerPrefix);

constexpr int kReleaseChecksMax = 100;
constexpr base::Duration kReleaseCheckPause = base::milliseconds(50);

class TopicsRestore {
 public:
  TopicsRestore(JobContext& job, const JobRequest& request, const Manifest& manifest)
      : job_(job), cluster_(job.cluster), request_(request), manifest_(manifest) {}

  aio::Task<base::Result<>> run(const Contents& contents) {
    job_.progress.step = "Checking the topics";
    for (const TopicChoice& choice : request_.topics) CO_TRY(co_await plan_topic(contents, choice));
    if (topics_.empty()) co_return base::Result<>{};
    CO_TRY(choose_groups(contents));
    CO_TRY(co_await check_groups_are_empty());
    job_.progress.step = "Creating topics";
    for (RestoredTopic& topic : topics_) CO_TRY(co_await claim_topic(job_, topic));
    CO_TRY(co_await fill_topics(job_, topics_, request_.until_ms));
    for (RestoredTopic& topic : topics_) {
      report_time_cut(topic);
      CO_TRY(co_await check_expired_records(job_, topic));
    }
    job_.progress.step = "Restoring offsets";
    CO_TRY(co_await check_groups_are_empty());
    for (const GroupEntry* group : groups_) CO_TRY(co_await restore_offsets(*group));
    for (const RestoredTopic& topic : topics_)
      CO_TRY(co_await release_topic(job_, topic,
                                    {{std::string(kafka::kRestoreSourceConfig),
                                      completed_source(topic, request_.suspends_retention)}}));
    const metadata::ImagePtr image = cluster_.image();
    for (const auto& [id, broker] : image->brokers()) {
      if (!broker->is_fenced) co_await wait_for_release(id, topics_.back().name);
    }
    co_return base::Result<>{};
  }

 private:
  // The options are part of it, so that a repetition cannot report a hold or offsets that it has not applied.
  std::string completed_source(const RestoredTopic& topic, bool is_held) const {
    std::string groups;
    for (const std::string& group : std::set(request_.groups.begin(), request_.groups.end()))
      groups += fmt::format("{}:{}", group.size(), group);
    return fmt::format("{}/completed{}{}", topic.owner, is_held ? "/held" : "",
                       groups.empty() ? "" : "/groups-" + digest_of(base::as_bytes(groups)).substr(0, 16));
  }

  void report_time_cut(const RestoredTopic& topic) {
    std::int64_t kept = 0;
    std::int64_t all = 0;
    std::size_t emptied = 0;
    for (std::size_t i = 0; i < topic.ends.size(); ++i) {
      const PartitionEntry& source = topic.source->partitions[i];
      kept += topic.ends[i] - source.start_offset;
      all += source.end_offset - source.start_offset;
      emptied += topic.ends[i] == source.start_offset && source.end_offset > source.start_offset ? 1 : 0;
    }
    if (emptied == 0) return;
    job_.progress.warn(
        fmt::format("{} partitions of {} are empty, because their oldest record in the backup is later than "
                    "the requested time. The topic has {} of the backup's {} offsets.",
                    emptied, topic.name, kept, all));
  }

  // This changes nothing, so that a mistake in any topic leaves no trace.
  aio::Task<base::Result<>> plan_topic(const Contents& contents, const TopicChoice& choice) {
    const auto source = std::ranges::find(contents.topics, choice.name, &TopicEntry::name);
    if (source == contents.topics.end()) {
      co_return job_.fail("TopicNotInBackup", base::Errc::kNotFound,
                          fmt::format("the backup {} has no topic {}", manifest_.name, choice.name));
    }
    RestoredTopic topic{
        &*source, choice.target,
        fmt::format("{}{}/{}/{}/{}", replication::kRestoreOwnerPrefix, manifest_.name, manifest_.id,
                    choice.name, request_.until_ms ? std::to_string(*request_.until_ms) : "all")};
    const std::string restored = topic_config(*cluster_.image(), topic.name, kafka::kRestoreSourceConfig);
    const bool is_held = !topic_config(*cluster_.image(), topic.name, kafka::kRetentionHoldConfig).empty();
    // A restore whose hold has been released equals one that never had a hold.
    const bool is_repeated = restored == completed_source(topic, request_.suspends_retention) ||
                             (!is_held && restored == completed_source(topic, true));
    if (!is_repeated && restored.starts_with(topic.owner + "/")) {
      co_return job_.fail("TopicExists", base::Errc::kAlreadyExists,
                          fmt::format("the topic {} was already restored with other groups or another "
                                      "retention option; restore it under another name",
                                      topic.name));
    }
    if (is_repeated) {
      const bool was_released = request_.suspends_retention && !is_held;
      job_.progress.warn(fmt::format("The topic {} was already restored, so it was not changed now.{}",
                                     topic.name,
                                     was_released ? " Its retention has been resumed since then." : ""));
      co_return base::Result<>{};
    }
    choose_configs(job_, topic, request_.suspends_retention);
    CO_TRY(co_await check_claimable(job_, topic));
    CO_TRY(check_time(topic));
    report_own_configs(topic);
    topics_.push_back(std::move(topic));
    co_return base::Result<>{};
  }

  base::Result<> check_time(const RestoredTopic& topic) {
    const std::int64_t until_ms = request_.until_ms.value_or(manifest_.time_ms);
    if (until_ms > manifest_.time_ms)
      job_.progress.warn(
          "The backup was taken before the requested time, so it lacks the records in between.");
    if (until_ms < manifest_.time_ms && topic.source->is_compacted) {
      job_.progress.warn(
          fmt::format("The topic {} is compacted, so it may lack keys that were overwritten or deleted after "
                      "the requested time.",
                      topic.name));
    }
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
    job_.progress.warn(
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

  aio::Task<base::Result<>> restore_offsets(const GroupEntry& source) {
    GroupEntry group{.id = source.id, .is_share_group = source.is_share_group};
    for (const RestoredTopic& topic : topics_) {
      CO_TRY(check_still_owned(job_, topic));
      for (const OffsetEntry& entry : source.offsets) {
        if (entry.topic != topic.source->name || entry.partition < 0 ||
            entry.partition >= std::ssize(topic.ends))
          continue;
        const std::int64_t end = topic.ends[static_cast<std::size_t>(entry.partition)];
        group.offsets.push_back({topic.name, entry.partition, std::min(entry.offset, end), entry.metadata});
      }
    }
    if (group.offsets.empty())
      job_.progress.warn(fmt::format("The group {} had no offsets for the restored topics.", group.id));
    const base::Result<> restored = co_await restore_group(cluster_, group);
    if (!restored) CO_TRY(co_await check_groups_are_empty());
    co_return restored;
  }

  // Producers do not retry POLICY_VIOLATION, so the job waits for a moment until the brokers accept them.
  aio::Task<> wait_for_release(kafka::NodeId broker, std::string topic) {
    kafka::DescribeConfigsRequest request;
    request.resources.push_back({.resource_type = static_cast<std::int8_t>(metadata::ResourceType::kTopic),
                                 .resource_name = std::move(topic),
                                 .configuration_keys = std::vector{std::string(kafka::kReadOnlyConfig)}});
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
  std::vector<RestoredTopic> topics_;
  std::vector<const GroupEntry*> groups_;
};

}  // namespace

aio::Task<base::Result<Manifest>> restore_topics(JobContext& job, const JobRequest& request) {
  job.progress.step = "Reading the backup";
  CO_TRY_ASSIGN(Manifest manifest, co_await find_backup(job.bucket, request.backup));
  RestoreHold hold(job.bucket, manifest.name,
                   fmt::format("cluster {} with the prefix \"{}\", for the topic {}", job.cluster_id,
                               job.own_prefix, request.topics.front().target));
  TopicsRestore restore(job, request, manifest);
  const base::Result<> restored = co_await with_held_backup(
      job, hold, manifest, [&](const Contents& contents) { return restore.run(contents); });
  if (restored || is_final(restored.error())) co_await hold.release();
  CO_TRY(restored);
  co_return manifest;
}

}  // namespace penstock::backup
