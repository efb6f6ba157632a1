#include "broker/storage/log_directory.h"

#include <fcntl.h>
#include <fmt/compile.h>
#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <nlohmann/json.hpp>
#include <set>

#include "base/metrics.h"
#include "broker/storage/checkpoint_file.h"
#include "broker/storage/directory_layout.h"
#include "broker/storage/flipped_bit.h"
#include "broker/storage/logger.h"
#include "broker/storage/meta_properties.h"
#include "broker/storage/partition_metadata.h"
#include "broker/storage/removal_delay.h"
#include "broker/storage/segment_audit.h"
#include "broker/storage/unsupported_format.h"

namespace penstock::storage {

namespace {

using base::Errc;

constexpr std::string_view kCleanShutdownFile = ".kafka_cleanshutdown";
constexpr std::size_t kDirectoryNameMax = 255;
constexpr int kNamesMax = 1000;  // Of one partition and topic, beside those in use.

base::Gauge strays("penstock_stray_logs",
                   "Number of stray logs: partition directories kept with the suffix -stray because they "
                   "belong to no topic in the cluster.");

// A checkpoint file and the offset that it holds for each partition.
struct OffsetFile {
  std::string_view name;
  Offset PartitionOffsets::* field;
};
constexpr OffsetFile kOffsetFiles[] = {
    {"recovery-point-offset-checkpoint", &PartitionOffsets::recovery_point},
    {"replication-offset-checkpoint", &PartitionOffsets::high_watermark},
    {"log-start-offset-checkpoint", &PartitionOffsets::log_start_offset},
    {"cleaner-offset-checkpoint", &PartitionOffsets::cleaned_until},
};

// Another process must not write here. Kafka takes a POSIX lock on the same file; ours conflicts with it.
base::Result<> lock_file(base::File& file) {
  if (file.descriptor() < 0) return {};
  struct flock whole{};
  whole.l_type = F_WRLCK;
  whole.l_whence = SEEK_SET;
  if (::fcntl(file.descriptor(), F_OFD_SETLK, &whole) == 0) return {};
  if (errno == EAGAIN || errno == EACCES)
    return base::fail(Errc::kUnavailable, fmt::format("{} is locked by another broker", file.path()));
  return base::fail(base::Error::from_errno(errno, fmt::format("lock {}", file.path())));
}

// {"version":0,"brokerEpoch":12}; -1 when it says nothing that we understand.
kafka::BrokerEpoch parse_clean_shutdown(std::string_view text) {
  const auto json = nlohmann::json::parse(text, nullptr, false);
  if (!json.is_object() || !json.contains("brokerEpoch")) return kafka::kNoBrokerEpoch;
  const auto& epoch = json["brokerEpoch"];
  if (epoch.is_number_integer()) return kafka::BrokerEpoch(epoch.get<std::int64_t>());
  if (epoch.is_string())
    if (auto number = parse_number(epoch.get<std::string>())) return kafka::BrokerEpoch(*number);
  return kafka::kNoBrokerEpoch;
}

bool is_stray(const base::DirectoryEntry& entry) {
  return entry.is_directory && entry.name.ends_with(kStraySuffix);
}

// The `number`th directory of that partition and topic beside those in use. Topic names may be as long as a
// file name; what is cut off is not needed again.
std::string directory_aside(const TopicPartition& partition, const base::Uuid& id, std::string_view suffix,
                            int number = 1) {
  const std::string again = number == 1 ? "" : fmt::format("-{}", number);
  const std::string end = fmt::format("-{}.{:016x}{:016x}{}{}", partition.partition, id.most_significant,
                                      id.least_significant, again, suffix);
  return partition.topic.substr(0, kDirectoryNameMax - end.size()) + end;
}

base::Result<> load_offsets(base::Disk& disk, const std::string& path, const OffsetFile& file,
                            std::map<TopicPartition, PartitionOffsets>& into) {
  const std::string name = fmt::format("{}/{}", path, file.name);
  if (!disk.exists(name)) return {};
  TRY_ASSIGN(const base::Bytes content, base::read_file(disk, name));
  if (content.empty()) return {};  // Kafka creates these files before it has anything to write.
  bool is_corrected = false;
  auto entries = parse_checkpoint(base::as_text(content), 3, &is_corrected);
  if (is_corrected) report_correction(name);
  if (!entries && entries.error().code() == Errc::kUnsupported)
    return base::fail(unsupported_file(name, entries.error()));
  if (!entries) {
    // Without it more is scanned and less is known, but nothing is lost.
    logger.warn("Ignoring the unreadable checkpoint file {}: {}", name, entries.error().what());
    return {};
  }
  for (const auto& entry : *entries) {
    const auto partition = parse_partition_name(entry[0] + "-" + entry[1]);
    const auto offset = parse_number(entry[2]);
    if (!partition || !offset || *offset < 0) {
      logger.warn("Ignoring a malformed entry in checkpoint file {}: '{} {} {}'", name, entry[0], entry[1],
                  entry[2]);
      continue;
    }
    into[*partition].*file.field = Offset(*offset);
  }
  return {};
}

}  // namespace

std::string TopicPartition::to_string() const { return fmt::format("{}-{}", topic, partition); }

LogDirectory::LogDirectory(base::Disk& disk, std::string path) : disk_(disk), path_(std::move(path)) {}
LogDirectory::~LogDirectory() = default;

base::Result<std::unique_ptr<LogDirectory>> LogDirectory::open(base::Disk& disk, std::string path) {
  std::unique_ptr<LogDirectory> self(new LogDirectory(disk, std::move(path)));
  TRY_ASSIGN(self->meta_, read_meta_properties(disk, self->path_));
  TRY_ASSIGN(self->lock_, disk.open(self->path_ + "/.lock", base::OpenMode::kCreate));
  TRY(lock_file(*self->lock_));
  TRY(correct_meta_properties(disk, self->path_));
  for (const OffsetFile& file : kOffsetFiles) TRY(load_offsets(disk, self->path_, file, self->saved_));
  const std::string clean = fmt::format("{}/{}", self->path_, kCleanShutdownFile);
  if (disk.exists(clean)) {
    TRY_ASSIGN(const base::Bytes content, base::read_file(disk, clean, 4096));
    self->was_clean_ = true;
    self->previous_broker_epoch_ = parse_clean_shutdown(base::as_text(content));
    // Gone before anything is written: a crash from now on is one.
    TRY(disk.remove(clean));
    TRY(disk.sync_directory(self->path_));
  }
  return self;
}

base::Result<std::vector<PartitionDirectory>> LogDirectory::partitions() {
  TRY_ASSIGN(std::vector<PartitionDirectory> found, list_partitions());
  for (PartitionDirectory& directory : found) TRY(inspect(directory));
  return found;
}

base::Result<std::vector<PartitionDirectory>> LogDirectory::list_partitions() {
  TRY_ASSIGN(const auto entries, disk_.list(path_));
  std::vector<PartitionDirectory> found;
  const auto strays_now = std::ranges::count_if(entries, is_stray);
  strays.set(strays_now);
  if (strays_now > 0)
    logger.warn(
        "Log directory {} contains {} stray partition log(s), named *{}. They use disk space until you "
        "delete them.",
        path_, strays_now, kStraySuffix);
  for (const auto& entry : entries) {
    const std::string_view name = entry.name;
    if (!must_be_partition(entry)) continue;
    auto partition = parse_partition_name(name);
    if (!partition) return base::fail(partition.error().context(path_));
    found.push_back({.partition = std::move(*partition), .topic_id = std::nullopt});
  }
  // Directories that were created together lie close together on the disk.
  std::ranges::sort(found, {}, &PartitionDirectory::partition);
  const std::lock_guard lock(checkpoint_mutex_);
  for (const auto& [partition, offsets] : saved_) {
    if (std::ranges::binary_search(found, partition, {}, &PartitionDirectory::partition)) continue;
    note_lost_log(partition, offsets);
    if (offsets.recovery_point > Offset{0}) note_lost_records(partition);
  }
  return found;
}

base::Result<> LogDirectory::inspect(PartitionDirectory& directory) {
  const std::string name = path_ + "/" + directory.partition.to_string();
  const std::string metadata = fmt::format("{}/{}", name, kPartitionMetadataFile);
  const auto content = base::read_file(disk_, metadata, 4096);
  if (!content && content.error().code() != Errc::kNotFound) return base::fail(content.error());
  if (content) {
    const auto id = parse_partition_metadata(base::as_text(*content));
    if (id) directory.topic_id = *id;
    if (!id) logger.error("Failed to read the topic ID from {}: {}", metadata, id.error().what());
  }
  std::unique_lock lock(checkpoint_mutex_);
  const auto saved = saved_.find(directory.partition);
  const PartitionOffsets offsets = saved == saved_.end() ? PartitionOffsets() : saved->second;
  if (!directory.topic_id) {
    previous_broker_epoch_ = kafka::kNoBrokerEpoch;
    note_lost_log(directory.partition, offsets);
  }
  if (previous_broker_epoch_ == kafka::kNoBrokerEpoch || offsets.recovery_point == Offset{0}) return {};
  lock.unlock();
  TRY_ASSIGN(const bool is_short, ends_before(disk_, name, offsets.recovery_point));
  if (!is_short) return {};
  lock.lock();
  note_lost_records(directory.partition);
  return {};
}

void LogDirectory::note_lost_log(const TopicPartition& partition, const PartitionOffsets& offsets) {
  const std::lock_guard lock(lost_mutex_);
  if (offsets.high_watermark > offsets.log_start_offset) lost_.insert(partition);
}

void LogDirectory::forget_lost_logs(const std::function<bool(const TopicPartition&)>& is_assigned) {
  const std::lock_guard lock(lost_mutex_);
  std::erase_if(lost_, [&](const TopicPartition& partition) { return !is_assigned(partition); });
}

// After a clean shutdown the controller assumes that every replica still has all of its records.
void LogDirectory::note_lost_records(const TopicPartition& partition) {
  if (std::exchange(previous_broker_epoch_, kafka::kNoBrokerEpoch) == kafka::kNoBrokerEpoch) return;
  logger.error(
      "Log {}/{} lost records after the last clean shutdown; registering as after an unclean shutdown", path_,
      partition.to_string());
}

base::Result<std::vector<BackgroundJob>> LogDirectory::deleted_leftovers() {
  TRY_ASSIGN(const auto entries, disk_.list(path_));
  std::vector<BackgroundJob> jobs;
  for (const auto& entry : entries) {
    if (!entry.is_directory || !entry.name.ends_with(kDeleteSuffix)) continue;
    const std::string name = path_ + "/" + entry.name;
    jobs.push_back({"Failed to remove " + name, [&disk = disk_, name]() { return disk.remove_all(name); }});
    jobs.back().delay_ms = read_removal_delay(disk_, name);
  }
  return jobs;
}

base::Result<std::unique_ptr<Log>> LogDirectory::open_log(const TopicPartition& partition,
                                                          LogOptions options) {
  options.disk = &disk_;
  options.directory = path_ + "/" + partition.to_string();
  {
    const std::lock_guard lock(checkpoint_mutex_);
    if (const auto known = saved_.find(partition); known != saved_.end()) {
      // Others were made since. How a stray was left nobody knows.
      options.is_clean = was_clean_ && !found_again_.contains(partition);
      options.recovery_point = known->second.recovery_point;
      options.high_watermark = known->second.high_watermark;
      options.log_start_offset = known->second.log_start_offset;
      if (known->second.cleaned_until >= Offset{0}) options.cleaned_until = known->second.cleaned_until;
    }
  }
  const Offset flushed = options.recovery_point;
  TRY_ASSIGN(auto opened, Log::open(std::move(options)));
  if (opened->recovery_point() < flushed) {
    // What is appended from now on lies below it, and is not flushed.
    const std::lock_guard lock(checkpoint_mutex_);
    PartitionOffsets offsets = saved_[partition];
    offsets.recovery_point = opened->recovery_point();
    note_offsets(partition, offsets);
    TRY(write_checkpoints());
  }
  return opened;
}

// As in make_directory(), a directory gets its name only when its partition.metadata is durable.
LogDirectory::NewLogs LogDirectory::create_logs(NewLogs logs) {
  const auto path_of = [this](const TopicPartition& partition) {
    return path_ + "/" + partition.to_string();
  };
  std::erase_if(logs, [&](const auto& log) {
    if (disk_.exists(path_of(log.first)) ||
        disk_.exists(path_ + "/" + directory_aside(log.first, log.second, kStraySuffix)))
      return true;
    const std::lock_guard lock(checkpoint_mutex_);
    const std::lock_guard lost_lock(lost_mutex_);
    if (lost_.contains(log.first) || saved_.contains(log.first)) return true;
    made_[log.first] = ++logs_made_;
    return false;
  });
  std::vector<std::string> unfinished;
  std::vector<std::string> files;
  const auto prepare = [&]() -> base::Result<> {
    for (const auto& [partition, topic_id] : logs) {
      TRY(disk_.create_directories(unfinished.emplace_back(name_aside(partition, topic_id, kDeleteSuffix))));
      files.push_back(fmt::format("{}/{}", unfinished.back(), kPartitionMetadataFile));
      TRY_ASSIGN(const auto file, disk_.open(files.back(), base::OpenMode::kTruncate));
      TRY(file->write_at(0, base::as_bytes(format_partition_metadata(topic_id))));
    }
    return disk_.sync_many(files, unfinished);
  };
  std::size_t named = 0;
  if (prepare()) {
    while (named < logs.size() && disk_.rename(unfinished[named], path_of(logs[named].first))) ++named;
  }
  if (named > 0 && !disk_.sync_directory(path_)) {
    for (; named > 0; --named)
      std::ignore = disk_.rename(path_of(logs[named - 1].first), unfinished[named - 1]);
  }
  // These directories were created above and hold no records.
  for (std::size_t i = named; i < unfinished.size(); ++i) std::ignore = disk_.remove_all(unfinished[i]);
  logs.resize(named);
  return logs;
}

base::Result<> LogDirectory::create_log(const TopicPartition& partition, const base::Uuid& topic_id) {
  const std::string directory = path_ + "/" + partition.to_string();
  if (disk_.exists(directory)) return base::fail(Errc::kAlreadyExists, directory + " exists");
  const bool is_missing_records = [&] {
    const std::lock_guard lock(lost_mutex_);
    return lost_.erase(partition) > 0;
  }();
  {
    // Offsets of an earlier topic of this name must not be taken for this one's after a crash: its log start
    // would lie above our log's end.
    const std::lock_guard lock(checkpoint_mutex_);
    made_[partition] = ++logs_made_;
    if (saved_.contains(partition)) {
      // With all others that have gone: a topic that is made anew may have very many partitions.
      forget_gone({});
      TRY(write_checkpoints());
    }
  }
  const std::string stray = path_ + "/" + directory_aside(partition, topic_id, kStraySuffix);
  if (!disk_.exists(stray)) return make_directory(partition, topic_id, is_missing_records);
  // The metadata has the topic again, after it was restored for example.
  {
    // It may have been compacted once, and then has gaps, which are no damage. That it was, the files say
    // first.
    const std::lock_guard lock(checkpoint_mutex_);
    found_again_.insert(partition);
    note_offsets(partition, {.cleaned_until = Offset{0}});
    TRY(write_checkpoints());
    TRY(move(stray, directory));
  }
  strays.add(-1);
  logger.info("Restored stray log {} as partition {}, which is assigned to this broker again", stray,
              partition.to_string());
  return {};
}

// It gets its name when it is whole: what is there by that name says whose it is. Until then it looks like
// one that is to be removed, and the next start, also one of Kafka's, does that.
base::Result<> LogDirectory::make_directory(const TopicPartition& partition, const base::Uuid& topic_id,
                                            bool is_missing_records) const {
  const std::string unfinished = name_aside(partition, topic_id, kDeleteSuffix);
  TRY(disk_.create_directories(unfinished));
  if (is_missing_records)
    TRY(disk_.open(fmt::format("{}/{}", unfinished, kMissingRecordsFile), base::OpenMode::kCreate));
  const std::string text = format_partition_metadata(topic_id);
  TRY(base::write_file_atomically(disk_, fmt::format("{}/{}", unfinished, kPartitionMetadataFile),
                                  base::as_bytes(text)));
  return move(unfinished, path_ + "/" + partition.to_string());
}

base::Result<> LogDirectory::move(const std::string& from, const std::string& to) const {
  TRY(disk_.rename(from, to));
  base::Result<> lasting = disk_.sync_directory(path_);
  if (!lasting) std::ignore = disk_.rename(to, from);
  return lasting;
}

std::string LogDirectory::name_aside(const TopicPartition& partition, const base::Uuid& id,
                                     std::string_view suffix) const {
  for (int number = 1;; ++number) {
    std::string name = path_ + "/" + directory_aside(partition, id, suffix, number);
    // A disk that has failed says of no name that it is free. Who renames hears why.
    if (number == kNamesMax || !disk_.exists(name)) return name;
  }
}

base::Result<BackgroundJob> LogDirectory::delete_log(const TopicPartition& partition, const base::Uuid& id,
                                                     DeletionReason reason) {
  const std::string from = path_ + "/" + partition.to_string();
  const std::string to = name_aside(partition, id, kDeleteSuffix);
  TRY(admit_deletion({.reason = reason, .kind = DeletionKind::kAll, .directory = from}));
  TRY(move(from, to));
  return BackgroundJob{"Failed to remove " + to, [&disk = disk_, to]() { return disk.remove_all(to); }};
}

base::Result<std::string> LogDirectory::set_aside(const TopicPartition& partition,
                                                  const std::optional<base::Uuid>& id) {
  std::string to = name_aside(partition, id.value_or(base::Uuid{}), kStraySuffix);
  TRY(disk_.rename(path_ + "/" + partition.to_string(), to));
  strays.add(1);
  return to;
}

base::Result<> LogDirectory::checkpoint(const std::map<TopicPartition, PartitionOffsets>& offsets,
                                        std::uint64_t made_before) {
  {
    const std::lock_guard lock(checkpoint_mutex_);
    forget_gone(offsets);
  }
  return checkpoint_changes(offsets, made_before);
}

base::Result<> LogDirectory::checkpoint_changes(const std::map<TopicPartition, PartitionOffsets>& offsets,
                                                std::uint64_t made_before) {
  const std::lock_guard lock(checkpoint_mutex_);
  std::erase_if(made_, [&](const auto& entry) { return entry.second <= made_before; });
  for (const auto& [partition, known] : offsets) {
    if (!made_.contains(partition)) note_offsets(partition, known);
  }
  return write_checkpoints();
}

void LogDirectory::forget_gone(const std::map<TopicPartition, PartitionOffsets>& here) {
  const std::size_t gone = std::erase_if(saved_, [&](const auto& known) {
    return !here.contains(known.first) && !disk_.exists(path_ + "/" + known.first.to_string());
  });
  if (gone > 0) is_outdated_.fill(true);
}

void LogDirectory::note_offsets(const TopicPartition& partition, const PartitionOffsets& offsets) {
  const auto [saved, is_new] = saved_.try_emplace(partition, offsets);
  for (std::size_t i = 0; i < std::size(kOffsetFiles); ++i) {
    const auto field = kOffsetFiles[i].field;
    is_outdated_[i] |= is_new || saved->second.*field != offsets.*field;
  }
  saved->second = offsets;
}

base::Result<> LogDirectory::write_checkpoints() {
  static_assert(std::size(kOffsetFiles) == std::tuple_size_v<decltype(is_outdated_)>);
  for (std::size_t i = 0; i < std::size(kOffsetFiles); ++i) {
    if (!is_outdated_[i]) continue;
    const OffsetFile& file = kOffsetFiles[i];
    fmt::memory_buffer lines;
    std::size_t count = 0;
    for (const auto& [partition, known] : saved_) {
      const Offset offset = known.*file.field;
      // Kafka leaves out log starts that a log's first segment says anyway; 0 is the common case.
      if (file.field == &PartitionOffsets::log_start_offset && offset == Offset{0}) continue;
      if (offset < Offset{0}) continue;
      fmt::format_to(fmt::appender(lines), FMT_COMPILE("{} {} {}\n"), partition.topic,
                     partition.partition.value(), offset.value());
      ++count;
    }
    const std::string text = format_checkpoint_with_checksum(count, {lines.data(), lines.size()});
    TRY(base::write_file_atomically(disk_, fmt::format("{}/{}", path_, file.name), base::as_bytes(text)));
    is_outdated_[i] = false;
  }
  return {};
}

base::Result<> LogDirectory::shut_down_cleanly(kafka::BrokerEpoch broker_epoch) {
  const std::string text = fmt::format(R"({{"version":0,"brokerEpoch":{}}})", broker_epoch);
  return base::write_file_atomically(disk_, fmt::format("{}/{}", path_, kCleanShutdownFile),
                                     base::as_bytes(text));
}

}  // namespace penstock::storage
