#include "broker/backup/restore_backup.h"

#include <utility>

#include <fmt/format.h>

#include "base/quantity_words.h"
#include "broker/backup/config.h"
#include "broker/backup/expired_records.h"
#include "broker/backup/fill_topics.h"
#include "broker/backup/group_offsets.h"
#include "broker/backup/group_positions.h"
#include "broker/backup/held_backup.h"
#include "broker/backup/later_access.h"
#include "broker/backup/restore_account.h"
#include "broker/backup/restore_plan.h"
#include "broker/backup/settings.h"
#include "broker/backup/topic_entries.h"
#include "broker/replication/restored_append.h"

namespace penstock::backup {

namespace {

base::Result<> check_no_topics(const metadata::MetadataImage& image) {
  const std::vector<TopicPtr> topics = user_topics(image);
  if (topics.empty()) return {};
  return base::fail(base::Errc::kAlreadyExists,
                    fmt::format("a restore needs a cluster without topics, but this one has {}, such as {}",
                                topics.size(), topics.front()->name));
}

std::string restore_marker(const Manifest& manifest) { return manifest.name + "/" + manifest.id; }

class ClusterRestore {
 public:
  ClusterRestore(JobContext& job, const JobRequest& request, const Manifest& manifest, EarlierBackup& earlier)
      : job_(job),
        cluster_(job.cluster),
        request_(request),
        manifest_(manifest),
        earlier_(earlier),
        marker_(restore_marker(manifest)),
        age_ms_(job.cluster.reactor().wall_ms() - manifest.time_ms),
        suspends_retention_(request.suspends_retention) {}

  aio::Task<base::Result<>> run(const Contents& contents) {
    CO_TRY_ASSIGN(metadata::Records settings, co_await read_settings_to_restore(job_, manifest_, contents));
    withhold_unenforced_access(job_, settings);
    for (const TopicEntry& source : contents.topics)
      topics_.push_back({&source, source.name, std::string(replication::kRestoreOwnerPrefix) + marker_});
    if (request_.is_dry_run) warn_of_expired_topics();
    const bool is_resumed = cluster_config(*cluster_.image(), kRestoreRunning) == marker_;
    if (!is_resumed && !request_.is_for_new_cluster) CO_TRY(check_no_topics(*cluster_.image()));
    if (!is_resumed) CO_TRY(co_await validate_topics());
    // Clients are kept out first, because the plan may have to read whole topics.
    if (!is_resumed && !request_.is_dry_run) CO_TRY(co_await close_cluster());
    CO_TRY_ASSIGN(const std::vector<GroupEntry> groups, co_await plan(contents, settings));
    if (request_.is_dry_run) co_return base::Result<>{};
    job_.progress.step = "Creating topics";
    CO_TRY(co_await restore_configs(cluster_, settings, job_.progress));
    for (RestoredTopic& topic : topics_) CO_TRY(co_await prepare_topic(topic));
    CO_TRY(co_await fill_topics(job_, topics_));
    for (RestoredTopic& topic : topics_) CO_TRY(co_await check_expired_records(job_, topic));
    job_.progress.step = "Restoring offsets, users and ACLs";
    for (const GroupEntry& group : groups) {
      CO_TRY(check_still_running());
      CO_TRY(co_await restore_group(cluster_, group));
    }
    for (const RestoredTopic& topic : topics_) CO_TRY(co_await release_topic(job_, topic));
    CO_TRY(check_still_running());
    CO_TRY(co_await restore_min_isr(cluster_, settings, job_.progress));
    CO_TRY(co_await restore_access(cluster_, settings));
    co_return co_await cluster_.set_cluster_configs(
        {{std::string(kRestoreCompleted), marker_}, {std::string(kRestoreRunning), std::nullopt}});
  }

 private:
  // Returns the offsets to commit.
  aio::Task<base::Result<std::vector<GroupEntry>>> plan(const Contents& contents,
                                                        const metadata::Records& settings) {
    RestorePlan plan(job_, manifest_, earlier_);
    CO_TRY(co_await plan.make(topics_, std::nullopt));
    GroupPositions positions(job_, plan.history(), earlier_, topics_);
    std::vector<GroupEntry> groups;
    for (const GroupEntry& source : contents.groups) {
      CO_TRY_ASSIGN(groups.emplace_back(), co_await positions.of(source));
    }
    co_await account_for_topics(job_, topics_, request_.is_for_new_cluster);
    job_.progress.record(account::State::kIncluded, "Groups",
                         fmt::format("The offsets of {}.", base::counted(std::ssize(groups), "group")));
    account_for_settings(cluster_, settings, job_.progress);
    co_return groups;
  }

  // Another broker may have been asked for the same restore, and have opened the cluster to clients.
  base::Result<> check_still_running() const {
    if (cluster_config(*cluster_.image(), kRestoreRunning) == marker_) return {};
    return base::fail(base::Errc::kConflict, "the restore was completed or abandoned elsewhere");
  }

  void warn_of_expired_topics() {
    std::vector<std::string_view> expired;
    for (const RestoredTopic& topic : topics_) {
      if (!suspends_retention_ && has_expired(*topic.source, age_ms_)) expired.push_back(topic.name);
    }
    if (expired.empty()) return;
    job_.progress.warn(
        fmt::format("The backup is older than the retention.ms of {} of its topics, such as {}, so their "
                    "retention would stay suspended after the restore.",
                    expired.size(), expired.front()));
  }

  // The source's cluster-wide configs are not set yet, so each topic is validated with all of its values.
  aio::Task<base::Result<>> validate_topics() {
    job_.progress.step = "Checking the topics' configs";
    const base::Properties defaults = job_.configs.topic_values(*cluster_.image(), "").properties;
    for (RestoredTopic topic : topics_) {
      topic.configs = restored_configs(*topic.source, defaults).configs;
      CO_TRY(co_await validate_topic(job_, topic));
    }
    co_return base::Result<>{};
  }

  aio::Task<base::Result<>> close_cluster() {
    CO_TRY(co_await cluster_.set_cluster_configs({{std::string(kRestoreRunning), marker_}}));
    const base::Result<> empty = check_no_topics(*cluster_.image());
    if (!empty) CO_TRY(co_await cluster_.set_cluster_configs({{std::string(kRestoreRunning), std::nullopt}}));
    co_return empty;
  }

  aio::Task<base::Result<>> prepare_topic(RestoredTopic& topic) {
    CO_TRY(check_still_running());
    choose_configs(job_, topic, suspends_retention_);
    CO_TRY(co_await create_topic(job_, topic));
    if (topic.created->partitions.size() != topic.source->partitions.size()) {
      co_return base::fail(base::Errc::kAlreadyExists,
                           fmt::format("the topic {} exists with another partition count", topic.name));
    }
    // An earlier attempt may have released the topic, or have had other options.
    const Configs existing = cluster_.image()->configs({metadata::ResourceType::kTopic, topic.name});
    const Configs wanted = topic.read_only_configs();
    if (existing == wanted) co_return base::Result<>{};
    CO_TRY(check_still_running());
    ClusterClient::ConfigChanges changes;
    for (const auto& [name, value] : existing) changes[name] = std::nullopt;
    for (const auto& [name, value] : wanted) changes[name] = value;
    co_return co_await alter_topic(job_, topic.name, std::move(changes));
  }

  JobContext& job_;
  ClusterClient& cluster_;
  const JobRequest& request_;
  const Manifest& manifest_;
  EarlierBackup& earlier_;
  const std::string marker_;
  const std::int64_t age_ms_;
  const bool suspends_retention_;
  std::vector<RestoredTopic> topics_;
};

}  // namespace

aio::Task<base::Result<Manifest>> restore_backup(JobContext& job, const JobRequest& request) {
  job.progress.step = "Reading the backup";
  CO_TRY_ASSIGN(Manifest manifest, co_await find_backup(job.bucket, request.backup));
  // Clusters can have the same ID, but those that share a bucket have different prefixes.
  const std::string holder = fmt::format("cluster {} with the prefix \"{}\"", job.cluster_id, job.own_prefix);
  RestoreHold hold(job.bucket, manifest.name, holder);
  const std::string marker = restore_marker(manifest);
  const RestoreStatus status =
      request.is_for_new_cluster ? RestoreStatus() : restore_status(*job.cluster.image(), false);
  if (status.state == RestoreStatus::State::kCompleted && status.marker == marker) {
    job.progress.warn("This cluster was already restored from this backup, so nothing was restored now.");
    if (!request.is_dry_run) co_await hold.release();
    co_return manifest;
  }
  if (status.state == RestoreStatus::State::kRunning && status.marker != marker) {
    co_return base::fail(
        base::Errc::kAlreadyExists,
        fmt::format("this cluster has part of another backup, {}; restore into a new cluster",
                    status.marker));
  }
  // Only offsets are taken from an earlier backup here, so it needs no hold.
  EarlierBackup earlier(job, manifest, "");
  ClusterRestore restore(job, request, manifest, earlier);
  const base::Result<> restored =
      co_await with_held_backup(job, request.is_dry_run ? nullptr : &hold, manifest,
                                [&](const Contents& contents) { return restore.run(contents); });
  const bool is_running = cluster_config(*job.cluster.image(), kRestoreRunning) == marker;
  if (!request.is_dry_run && (restored || (!is_running && is_final(restored.error()))))
    co_await hold.release();
  CO_TRY(restored);
  co_return manifest;
}

}  // namespace penstock::backup
