#include "broker/backup/backup_pass.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/aio/concurrently.h"
#include "base/aio/sleep.h"
#include "base/saturating.h"
#include "broker/backup/commit_history.h"
#include "broker/backup/compaction_hold.h"
#include "broker/backup/group_offsets.h"
#include "broker/backup/mirrored_topics.h"
#include "broker/backup/offset_replay.h"
#include "broker/backup/settings.h"
#include "broker/backup/topic_entries.h"
#include "kafka/backup/partition_tasks.h"
#include "kafka/restore_configs.h"
#include "kafka/topic_lifecycle.h"

namespace penstock::backup {

namespace {

constexpr std::int64_t kBackupHistoryBytesMax = 16 << 20;
// A decoded index and the listing of its chunks take about this many times the size of its object.
constexpr std::int64_t kIndexMemoryFactor = 8;

class BackupPass {
 public:
  BackupPass(JobContext& job, Lock& lock, std::string tag, PreviousCopies& copies)
      : job_(job), lock_(lock), tag_(std::move(tag)), copies_(copies), hold_(job.cluster, job.random) {}

  aio::Task<base::Result<PassResult>> run() {
    job_.progress.step = "Taking a consistent cut";
    CO_TRY_ASSIGN(result_.contents.groups, co_await read_share_groups(job_.cluster));
    const base::Result<> held = co_await copy_while_held();
    const base::Result<> released = co_await hold_.release();
    CO_TRY(held);
    CO_TRY(released);
    CO_TRY(co_await copy_all(false));
    const metadata::ImagePtr now = job_.cluster.image();
    co_await aio::run_blocking(job_.cluster.reactor(), [&] {
      settle_topics(*now);
      fit_offsets(result_.contents.groups, result_.contents.topics);
      return true;
    });
    for (const std::string& topic : deleted_)
      job_.progress.warn(fmt::format("The topic {} was deleted during the backup, which omits it.", topic));
    co_return std::move(result_);
  }

 private:
  // Kafka Streams deletes the records of its repartition topics soon after it has processed them.
  static bool is_urgent(const TopicEntry& topic) {
    return topic.is_compacted || topic.name.ends_with("-repartition");
  }

  aio::Task<base::Result<>> copy_while_held() {
    CO_TRY(co_await hold_.acquire(job_.is_compaction_paused()));
    const mirror::MirrorStates mirrors = co_await read_mirror_states(job_.cluster);
    CO_TRY_ASSIGN(cut_, co_await take_cut(job_.cluster, job_.cut_order, job_.random));
    result_.image = cut_.image;
    result_.time_ms = cut_.time_ms;
    Contents& contents = result_.contents;
    // A restore assumes that the settings have every change of access from before the time of the cut.
    const metadata::ImagePtr latest = job_.cluster.image();
    CO_TRY_ASSIGN(contents.settings, co_await aio::run_blocking(job_.cluster.reactor(), [&] {
                    contents.topics = describe_topics(*cut_.image, job_.configs);
                    result_.history.mirrored_topics = mirrored_topics_of(cut_, mirrors);
                    return capture_settings(*latest);
                  }));
    for (const TopicEntry& topic : contents.topics) {
      const auto owner = topic_config(*cut_.image, topic.name, kafka::kReadOnlyConfig);
      if (owner.starts_with(kafka::lifecycle::kRestoreOwnerPrefix))
        result_.history.unfinished_topics.push_back(topic.name);
    }
    places_ = partitions_of(contents);
    job_.progress.step = "Copying partitions";
    job_.progress.partitions_done = 0;
    job_.progress.partitions_total = std::ssize(places_);
    CO_TRY(co_await aio::run_concurrently(job_.cluster.reactor(), cut_.offsets.size(), kLocalPartitionsAtOnce,
                                          [this](std::size_t i) { return read_offsets(cut_.offsets[i]); }));
    co_return co_await copy_all(true);
  }

  aio::Task<base::Result<>> renew(bool is_held) {
    CO_TRY(co_await lock_.renew());
    co_return is_held ? co_await hold_.renew() : base::Result<>{};
  }

  // The pass goes on after the cut is outdated, so that the next one has little left to copy.
  base::Result<> note_failure(const CutPartition& cut, const base::Error& error) {
    if (!job_.cluster.image()->topic(cut.partition.topic->id)) return {};
    if (error.code() != base::Errc::kOutOfRange) return job_.turns.fail(error);
    if (!result_.outdated) result_.outdated = error;
    return {};
  }

  aio::Task<base::Result<>> read_offsets(const CutPartition& cut) {
    CutReader reader(job_.cluster, cut, true);
    OffsetReplay replay;
    while (!reader.is_done()) {
      const auto fetched = co_await reader.next();
      if (!fetched) co_return note_failure(cut, fetched.error());
      CO_TRY(co_await renew(true));
      const base::Result<> replayed =
          co_await aio::run_blocking(job_.cluster.reactor(), [&]() -> base::Result<> {
            for (const kafka::RecordBatchView& batch : fetched->batches) TRY(replay.replay(batch));
            return {};
          });
      if (!replayed) {
        co_return base::fail(
            base::Errc::kInvalidArgument,
            fmt::format("cannot read {}: {}", cut.partition.name(), replayed.error().what()));
      }
    }
    const std::vector<TopicEntry>& topics = result_.contents.topics;
    auto [groups, series] = co_await aio::run_blocking(job_.cluster.reactor(), [&] {
      return std::pair(replay.groups(topics), replay.take_history(topics));
    });
    std::ranges::move(groups, std::back_inserter(result_.contents.groups));
    co_await add_history(std::move(series));
    co_return base::Result<>{};
  }

  // Other partitions may add theirs while this one's is thinned, and are thinned with the next.
  aio::Task<> add_history(std::vector<CommitSeries> added) {
    if (added.empty()) co_return;
    std::ranges::move(std::exchange(result_.history.series, {}), std::back_inserter(added));
    co_await aio::run_blocking(job_.cluster.reactor(), [&] {
      std::vector<CommitSeries*> all;
      all.reserve(added.size());
      for (CommitSeries& series : added) all.push_back(&series);
      return thin_commits(all, kBackupHistoryBytesMax);
    });
    std::ranges::move(added, std::back_inserter(result_.history.series));
  }

  // Partitions that are in progress together fetch in any order, so the compacted ones wait for the others.
  aio::Task<base::Result<>> copy_all(bool is_held) {
    CO_TRY(co_await copy_some(is_held, false));
    co_return co_await copy_some(is_held, true);
  }

  aio::Task<base::Result<>> copy_some(bool is_held, bool is_compacted) {
    std::vector<std::size_t> chosen;
    for (std::size_t i = 0; i < places_.size(); ++i) {
      const TopicEntry& topic = result_.contents.topics[places_[i].topic];
      if (is_urgent(topic) == is_held && topic.is_compacted == is_compacted) chosen.push_back(i);
    }
    const auto bytes_of = [&](std::size_t i) {
      const auto previous = copies_.find(folder_of(chosen[i]));
      return previous == copies_.end()
                 ? 0
                 : base::saturating_mul(previous->second.entry.index.size_bytes, kIndexMemoryFactor);
    };
    co_return co_await run_partition_tasks(job_.cluster.reactor(), chosen.size(), bytes_of,
                                           [&](std::size_t i) { return copy(chosen[i], is_held); });
  }

  std::string folder_of(std::size_t i) const {
    return partition_folder(result_.contents.topics[places_[i].topic], places_[i].partition);
  }

  aio::Task<base::Result<>> copy(std::size_t i, bool is_held) {
    co_await aio::yield(job_.cluster.reactor());  // An empty partition would not let requests run.
    TopicEntry& topic = result_.contents.topics[places_[i].topic];
    const std::string folder = folder_of(i);
    const auto previous = copies_.find(folder);
    const auto entry = co_await copy_partition(
        {.cluster = job_.cluster,
         .bucket = job_.bucket,
         .progress = job_.progress,
         .turns = job_.turns,
         .cut = cut_.data[i],
         .is_compacted = topic.is_compacted,
         .folder = folder,
         .tag = tag_,
         .previous = previous == copies_.end() ? std::nullopt : std::optional(previous->second),
         .renew = [this, is_held] { return renew(is_held); }});
    ++job_.progress.partitions_done;
    if (!entry) co_return note_failure(cut_.data[i], entry.error());
    if (entry->start_offset > cut_.data[i].start_offset) {
      result_.deleted_records = fmt::format(
          "The backup lacks records of {} of its partitions, such as those of {} below offset {}, because "
          "they were deleted before they could be copied.",
          ++short_partitions_, cut_.data[i].partition.name(), entry->start_offset);
    }
    topic.partitions[places_[i].partition] = *entry;
    copies_[folder] = {*entry, topic.is_compacted};
    copied_.push_back(i);
    co_return base::Result<>{};
  }

  // Drops each topic that was deleted before all of it had been copied.
  void settle_topics(const metadata::MetadataImage& now) {
    std::vector<TopicEntry>& topics = result_.contents.topics;
    std::vector<std::size_t> copied(topics.size());
    for (const std::size_t i : copied_) ++copied[places_[i].topic];
    std::vector<TopicEntry> kept;
    for (std::size_t i = 0; i < topics.size(); ++i) {
      TopicEntry& topic = topics[i];
      const TopicPtr current = now.topic(topic.name);
      const bool exists = current && current->id.to_string() == topic.id;
      if (exists && !topic.is_compacted && is_compacted(now, job_.configs, topic.name))
        result_.outdated = base::Error(base::Errc::kOutOfRange, "compaction was enabled for " + topic.name);
      if (copied[i] == topic.partitions.size()) {
        kept.push_back(std::move(topic));
      } else if (!exists) {
        deleted_.push_back(topic.name);
      } else if (!result_.outdated) {
        result_.outdated = base::Error(base::Errc::kOutOfRange, topic.name + " was not copied completely");
      }
    }
    topics = std::move(kept);
  }

  JobContext& job_;
  Lock& lock_;
  const std::string tag_;
  PreviousCopies& copies_;
  CompactionHold hold_;
  Cut cut_;
  std::vector<PartitionPlace> places_;  // These are in the order of Cut::data.
  std::vector<std::size_t> copied_;
  std::vector<std::string> deleted_;
  std::int64_t short_partitions_ = 0;
  PassResult result_;
};

}  // namespace

aio::Task<base::Result<PassResult>> run_pass(JobContext& job, Lock& lock, std::string tag,
                                             PreviousCopies& copies) {
  BackupPass pass(job, lock, std::move(tag), copies);
  co_return co_await pass.run();
}

}  // namespace penstock::backup
