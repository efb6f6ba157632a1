#include "tests/sim/age_checks.h"

#include <algorithm>
#include <map>
#include <set>

#include <fmt/core.h>

#include "base/saturating.h"
#include "broker/coordinator/runtime/internal_topics.h"
#include "broker/storage/checkpoint_file.h"
#include "broker/storage/epoch_history.h"
#include "broker/storage/log_files.h"
#include "tests/sim/age_members.h"
#include "tests/sim/age_plan.h"

namespace penstock::sim {

namespace {

// The newest record of which is certain that the cleaner has been by after it: it was due before the night.
std::int64_t newest_cleaned_ms(const AgedLog& content, std::int64_t lag_max_ms, const Night& night) {
  if (lag_max_ms > night.began_ms) return 0;  // Never.
  std::int64_t newest = 0;
  for (const AgedLog::Batch& batch : content.batches) {
    if (batch.sealed_ms && *batch.sealed_ms < night.began_ms && batch.at_ms + lag_max_ms < night.began_ms)
      newest = std::max(newest, batch.at_ms);
  }
  return newest;
}

// Returns the group ID in a coordinator record's key if the group belongs to AgeMembers, and "" otherwise.
std::string member_group_of(std::string_view key) {
  constexpr std::size_t kIdPosition = 4;  // The record type and the length of the ID precede it.
  if (key.find(AgeMembers::kPrefix) != kIdPosition) return {};
  return std::string(key.substr(kIdPosition, static_cast<unsigned char>(key[kIdPosition - 1])));
}

}  // namespace

void AgeChecks::complain(const std::string& what) { history_.violation(fmt::format("{}: {}", name_, what)); }

void AgeChecks::look(const Replica& replica, const Night& night) {
  name_ = replica.name;
  const auto content = AgedLog::read(replica.log);
  if (!content) return complain(fmt::format("cannot be read: {}", content.error().what()));
  const storage::LogConfig config = replica.log.config();
  const Sight sight{
      .log = replica.log, .config = config, .content = *content, .writer = replica.writer, .night = night};
  if (config.is_deleted && config.retention_ms >= 0) look_at_time(sight);
  if (config.is_deleted && config.retention_bytes >= 0) look_at_size(sight);
  if (config.is_compacted) {
    look_at_keys(sight);
    look_at_leftovers(sight);
    if (replica.writer == nullptr) look_at_load(sight);
  }
  if (replica.name.starts_with(coordinator::kShareTopic)) look_at_share_state(sight);
  if (replica.writer != nullptr) look_at_producers(sight);
  look_at_files(sight, replica.disk);
  // Compacted logs have their beginning for ever, and the epochs since.
  if (!config.is_compacted && !content->batches.empty())
    look_at_epochs(sight, replica.disk, replica.leader_epoch);
}

void AgeChecks::look_at_time(const Sight& sight) {
  const auto& [log, config, content, writer, night] = sight;
  // A segment goes when its newest record may, and has those of segment.ms.
  const std::int64_t oldest = night.began_ms - config.retention_ms - config.segment_ms;
  if (!content.batches.empty() && content.batches.front().at_ms < oldest) {
    complain(fmt::format("retention.ms is {} h, and offset {} is there after {} h",
                         config.retention_ms / AgePlan::kHourMs, content.batches.front().offset,
                         (night.ends_ms - content.batches.front().at_ms) / AgePlan::kHourMs));
  }
  // Of keys that are written anew nothing older stays.
  if (writer == nullptr || config.is_compacted) return;
  const auto is_kept = [&](const AgeWriter::Written& written) {
    return written.at_ms > night.ends_ms - config.retention_ms;
  };
  const auto first = std::ranges::find_if(writer->written(), is_kept);
  if (config.retention_bytes >= 0 || first == writer->written().end()) return;
  if (first->offset < log.log_start_offset().value()) {
    complain(fmt::format("retention.ms is {} h, and offset {} has gone after {} h",
                         config.retention_ms / AgePlan::kHourMs, first->offset,
                         (night.ends_ms - first->at_ms) / AgePlan::kHourMs));
  }
}

void AgeChecks::look_at_size(const Sight& sight) {
  const auto& [log, config, content, writer, night] = sight;
  if (log.log_start_offset() > kafka::Offset{0} && content.bytes() < config.retention_bytes) {
    complain(
        fmt::format("retention.bytes is {}, and {} bytes are left", config.retention_bytes, content.bytes()));
  }
  const std::int64_t first = log.view().segment(0)->size_bytes();
  if (log.size_bytes() - first >= config.retention_bytes) {
    complain(fmt::format("retention.bytes is {}, and without the first segment {} bytes would be left",
                         config.retention_bytes, log.size_bytes() - first));
  }
}

// What is promised of keys.
void AgeChecks::look_at_keys(const Sight& sight) {
  const auto& [log, config, content, writer, night] = sight;
  if (writer == nullptr) return;
  std::map<std::string_view, const AgedLog::Record*> newest;
  for (const AgedLog::Record& record : content.records) newest[record.key] = &record;
  const bool is_for_ever = !config.is_deleted || config.retention_ms < 0;
  for (const auto& [key, wanted] : writer->newest()) {
    if (!is_for_ever && wanted.at_ms <= night.ends_ms - config.retention_ms) continue;
    const auto found = newest.find(key);
    const bool is_there = found != newest.end();
    // Of a deletion nothing may be left.
    if (is_there ? found->second->value == wanted.value : !wanted.value) continue;
    complain(fmt::format("{} has the value {}, and should have {}", key,
                         is_there ? found->second->value.value_or("of a deleted one") : "of a missing one",
                         wanted.value.value_or("none")));
  }
}

// What compaction should have taken away.
void AgeChecks::look_at_leftovers(const Sight& sight) {
  const auto& [log, config, content, writer, night] = sight;
  const std::int64_t cleaned_ms = newest_cleaned_ms(content, config.compaction.lag_max_ms, night);
  const auto is_cleaned = [&](const AgedLog::Batch& batch) {
    return batch.sealed_ms && batch.at_ms <= cleaned_ms;
  };
  std::map<std::string_view, const AgedLog::Record*> before;
  for (const AgedLog::Record& record : content.records) {
    const AgedLog::Batch& batch = content.batches[record.batch];
    const auto [at, is_new] = before.emplace(record.key, &record);
    if (!is_new && is_cleaned(batch)) {
      complain(fmt::format("offset {} is there, and offset {} has had the same key for {} h",
                           at->second->offset, record.offset,
                           (night.ends_ms - batch.at_ms) / AgePlan::kHourMs));
    }
    at->second = &record;
    if (record.value || !is_cleaned(batch)) continue;
    // A leader sets no horizon while a follower has yet to fetch the tombstone, and a fault lasts up to a
    // day.
    const std::int64_t due_ms = batch.horizon_ms.value_or(batch.at_ms + AgePlan::kDayMs + config.segment_ms);
    if (due_ms < cleaned_ms) {
      complain(fmt::format("the deletion at offset {} is there after {} h", record.offset,
                           (night.ends_ms - batch.at_ms) / AgePlan::kHourMs));
    }
  }
  // A broker that has just started cleans before it looks who has expired; the next cleaning is a day and a
  // segment later. One header more may be there, of the last batch that was cleaned: its end is not to be
  // forgotten.
  const std::int64_t expired_ms = base::saturating_sub<std::int64_t>(
      cleaned_ms - AgePlan::kProducersMs - 2 * config.segment_ms, config.compaction.lag_max_ms);
  const auto is_left = [&](const AgedLog::Batch& batch) {
    return batch.is_empty && batch.at_ms < expired_ms;
  };
  if (const auto left = std::ranges::count_if(content.batches, is_left); left > 1)
    complain(fmt::format("{} batches without records are there, whose producers have expired", left));
}

// A new coordinator replays all that is there. No age bounds a deletion, or what a newer record replaces:
// only further records close a segment, and make a log worth cleaning, so where few are written both stay for
// as long as that takes (with Kafka too). look_at_leftovers() knows which should have gone. What is left are
// offsets that count, and those expire whatever else is written.
void AgeChecks::look_at_load(const Sight& sight) {
  const auto& [log, config, content, writer, night] = sight;
  std::map<std::string_view, const AgedLog::Record*> newest;
  for (const AgedLog::Record& record : content.records) newest[record.key] = &record;
  const auto expired = std::ranges::count_if(newest, [&](const auto& entry) {
    const AgedLog::Record& record = *entry.second;
    return record.value && member_group_of(record.key).empty() &&
           content.batches[record.batch].at_ms < night.began_ms - AgePlan::kOffsetsMs;
  });
  if (expired > 0) complain(fmt::format("a new coordinator replays {} offsets that have expired", expired));
  std::map<std::string, int> counts;
  for (const auto& [key, record] : newest)
    if (record->value) ++counts[member_group_of(key)];
  look_at_group_records(counts);
}

// Nothing is written at night, so pruning leaves little more than one snapshot of each share partition.
void AgeChecks::look_at_share_state(const Sight& sight) {
  std::map<std::string, int> counts;
  for (const AgedLog::Record& record : sight.content.records) {
    if (sight.content.batches[record.batch].at_ms < sight.night.began_ms - AgePlan::kDayMs)
      ++counts[member_group_of(record.key)];
  }
  look_at_group_records(counts);
}

void AgeChecks::look_at_group_records(const std::map<std::string, int>& counts) {
  // This is enough for a group with one offset and two members.
  constexpr int kRecordsPerGroupMax = 12;
  for (const auto& [group, count] : counts) {
    if (!group.empty() && count > (gone_groups_.contains(group) ? 0 : kRecordsPerGroupMax))
      complain(fmt::format("group {} has left {} records that a new coordinator must replay", group, count));
  }
}

void AgeChecks::look_at_members(const std::map<std::string, std::int64_t>& abandoned,
                                const std::set<std::string>& listed, const Night& night) {
  name_ = "groups";
  for (const auto& [group, abandoned_ms] : abandoned) {
    // The extra day is for the session of a crashed member.
    if (abandoned_ms >= night.began_ms - AgePlan::kOffsetsMs - AgePlan::kDayMs) continue;
    gone_groups_.insert(group);
    if (listed.contains(group)) {
      complain(fmt::format("{} is still listed {} h after its last member stopped", group,
                           (night.ends_ms - abandoned_ms) / AgePlan::kHourMs));
    }
  }
}

void AgeChecks::look_at_producers(const Sight& sight) {
  const auto& [log, config, content, writer, night] = sight;
  // A replica that had to begin anew has only heard of those whose batches are there.
  std::set<std::int64_t> known;
  for (const AgeWriter::Written& written : writer->written()) {
    if (written.at_ms > night.ends_ms - AgePlan::kProducersMs &&
        written.offset >= log.log_start_offset().value())
      known.insert(written.producer_id);
  }
  // A replica counts from when it caught up or recovered, because SimDisk has no modification times. A fault
  // lasts up to a day, and recovery can replay all that retention had left.
  const std::int64_t late_ms = AgePlan::kDayMs + AgePlan::kRetentionMs + config.segment_ms;
  const auto not_expired = std::ranges::count_if(writer->producers(), [&](const auto& producer) {
    return producer.second > night.began_ms - AgePlan::kProducersMs - late_ms;
  });
  const std::size_t count = log.producer_count();
  if (count < known.size() || count > static_cast<std::size_t>(not_expired)) {
    complain(
        fmt::format("{} producers are known; {} to {} have not expired", count, known.size(), not_expired));
  }
}

void AgeChecks::look_at_files(const Sight& sight, testing::SimDisk& disk) {
  const auto& [log, config, content, writer, night] = sight;
  std::set<std::string> segments;
  const storage::LogView view = log.view();
  for (std::size_t i = 0; i < view.size(); ++i)
    segments.insert(storage::segment_file_name(view.segment(i)->base(), ""));
  // Between two cleanings so many segments become one. Their snapshots of producers go when the next is made.
  constexpr std::string_view kSuffixes[] = {".log", ".index", ".timeindex", ".txnindex", ".snapshot"};
  constexpr std::int64_t kSnapshotsMax = 2 * (AgePlan::kCompactionLagMs / AgePlan::kRollMs + 2);
  std::int64_t snapshots = 0;
  int epoch_checksums = 0;
  std::set<std::string> strays;
  const std::string directory = log.directory() + "/";
  for (const std::string& path : disk.files(directory)) {
    const std::string name = path.substr(directory.size());
    if (name == "partition.metadata" || name == "leader-epoch-checkpoint" || name == "gapless" ||
        name == storage::kManifestFile ||
        (name.starts_with(storage::kEpochChecksumPrefix) && ++epoch_checksums == 1))
      continue;
    const std::size_t dot = std::min(name.find('.'), name.size());
    const bool is_of_segment = std::ranges::count(kSuffixes, std::string_view(name).substr(dot)) > 0;
    if (is_of_segment && segments.contains(name.substr(0, dot))) continue;
    if (name.ends_with(".snapshot") && ++snapshots <= kSnapshotsMax) continue;
    if (name.ends_with(".cleaned")) continue;  // The next cleaning removes what one leaves.
    strays.insert(name);
  }
  // The cleaner may be at work on some just now.
  std::set<std::string>& before = strays_[name_];
  for (const std::string& name : strays) {
    if (before.contains(name)) complain(fmt::format("{} belongs to nothing that is there", name));
  }
  before = std::move(strays);
}

void AgeChecks::look_at_epochs(const Sight& sight, testing::SimDisk& disk, int leader_epoch) {
  const auto file = base::read_file(disk, sight.log.directory() + "/leader-epoch-checkpoint");
  if (!file) return;
  const auto epochs = storage::parse_checkpoint(base::as_text(*file), 2);
  const int epochs_max = leader_epoch - sight.content.batches.front().leader_epoch + 1;
  if (!epochs || epochs->size() <= static_cast<std::size_t>(epochs_max)) {
    late_epochs_.erase(name_);
    return;
  }
  // The log may have been cut just now, and the file be about to be written.
  if (!late_epochs_.insert(name_).second)
    complain(fmt::format("{} epochs are known, and {} have records", epochs->size(), epochs_max));
}

void AgeChecks::look_at_groups(const AgeGroups& groups, const Night& night) {
  name_ = "groups";
  for (const auto& [group, commit] : groups.commits()) {
    const bool is_listed = groups.listed()->contains(group);
    if (!is_listed && commit.asked_ms > night.ends_ms - AgePlan::kOffsetsMs) {
      complain(fmt::format("{} has gone {} h after its last commit", group,
                           (night.ends_ms - commit.asked_ms) / AgePlan::kHourMs));
    }
    if (is_listed && commit.answered_ms < night.began_ms - AgePlan::kOffsetsMs) {
      complain(fmt::format("{} is there {} h after its last commit", group,
                           (night.ends_ms - commit.answered_ms) / AgePlan::kHourMs));
    }
  }
}

}  // namespace penstock::sim
