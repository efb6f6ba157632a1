#include "broker/server/publish/topic_settings.h"

#include <algorithm>
#include <cmath>
#include <optional>
#include <string>
#include <utility>

#include "base/config_text.h"
#include "base/saturating.h"
#include "broker/coordinator/runtime/internal_topics.h"
#include "kafka/restore_configs.h"

namespace penstock::server {

namespace {

// A new coordinator reads all that is not compacted, and its groups wait for it. The newest segment never is.
constexpr std::int32_t kCoordinatorSegmentBytesMax = 16 << 20;

bool has_policy(const metadata::TopicConfig& config, std::string_view policy) {
  return std::ranges::find(config.cleanup_policy(), policy) != config.cleanup_policy().end();
}

std::optional<kafka::Compression> compression_of(const std::string& type) {
  if (type == "uncompressed") return kafka::Compression::kNone;
  if (type == "gzip") return kafka::Compression::kGzip;
  if (type == "snappy") return kafka::Compression::kSnappy;
  if (type == "lz4") return kafka::Compression::kLz4;
  if (type == "zstd") return kafka::Compression::kZstd;
  return std::nullopt;  // "producer"
}

std::optional<int> level_of(const metadata::TopicConfig& config,
                            std::optional<kafka::Compression> compression) {
  if (compression == kafka::Compression::kGzip) return config.compression_gzip_level();
  if (compression == kafka::Compression::kLz4) return config.compression_lz4_level();
  if (compression == kafka::Compression::kZstd) return config.compression_zstd_level();
  return std::nullopt;
}

storage::LogConfig log_config(const metadata::TopicConfig& config) {
  storage::LogConfig log;
  log.segment_bytes = config.segment_bytes();
  log.segment_ms = config.segment_ms();
  log.segment_jitter_ms = config.segment_jitter_ms();
  log.file_delete_delay_ms = config.file_delete_delay_ms();
  log.is_preallocated = config.preallocate();
  log.segment_index_bytes = config.segment_index_bytes();
  log.index_interval_bytes = config.index_interval_bytes();
  log.retention_ms = config.retention_ms();
  log.retention_bytes = std::max(config.retention_bytes(), storage::LogConfig::kNoLimit);
  log.flush_messages = config.flush_messages();
  log.flush_ms = config.flush_ms();
  log.is_deleted = has_policy(config, "delete");
  log.is_compacted = has_policy(config, "compact");
  // What is in the active segment cannot be compacted.
  if (log.is_compacted) log.segment_ms = std::min(log.segment_ms, config.max_compaction_lag_ms());
  // Kafka accepts NaN, which no dirty ratio exceeds.
  const double ratio = config.min_cleanable_dirty_ratio();
  log.compaction = {.dirty_ratio_min = std::isnan(ratio) ? 1 : ratio,
                    .lag_min_ms = config.min_compaction_lag_ms(),
                    .lag_max_ms = config.max_compaction_lag_ms(),
                    .delete_retention_ms = config.delete_retention_ms()};
  return log;
}

remote::TieringConfig tiering_config(const metadata::TopicConfig& config, const storage::LogConfig& log) {
  constexpr std::int64_t kNoLimit = remote::TieringConfig::kNoLimit;
  constexpr std::int64_t kSameAsRetention = -2;
  remote::TieringConfig tiering;
  tiering.is_removal_requested = !log.is_tiered && config.remote_log_delete_on_disable();
  tiering.is_copy_disabled = config.remote_log_copy_disable();
  if (log.is_deleted) {
    tiering.retention_ms = log.retention_ms;
    tiering.retention_bytes = log.retention_bytes;
  }
  const auto local = [&](std::int64_t own, std::int64_t total) {
    return own == kSameAsRetention || tiering.is_copy_disabled ? total : own;
  };
  tiering.local_retention_ms = local(config.local_retention_ms(), tiering.retention_ms);
  tiering.local_retention_bytes = local(config.local_retention_bytes(), tiering.retention_bytes);
  const auto lag = [](std::int64_t own, std::int64_t local_retention) {
    return own == kNoLimit ? local_retention : own;
  };
  tiering.copy_lag_ms = lag(config.remote_copy_lag_ms(), tiering.local_retention_ms);
  tiering.copy_lag_bytes = lag(config.remote_copy_lag_bytes(), tiering.local_retention_bytes);
  return tiering;
}

// The result is an empty cleanup.policy, except that a compacted topic still requires keys: the cleaner would
// drop records without one after the config is corrected.
void disable_deletion(replication::TopicSettings& settings) {
  settings.log.is_deleted = false;
  settings.log.is_compaction_suspended = settings.log.is_compacted;
  settings.log.is_compacted = false;
  settings.log.retention_ms = storage::LogConfig::kNoLimit;
  settings.log.retention_bytes = storage::LogConfig::kNoLimit;
  settings.partition.is_deletion_allowed = false;
  settings.partition.tiering = {.is_copy_disabled = true};
}

// Uploads and local retention go on, because they delete no record.
void hold_retention(replication::TopicSettings& settings) {
  constexpr std::int64_t kNoLimit = storage::LogConfig::kNoLimit;
  settings.log.is_deleted = false;
  settings.log.retention_ms = settings.log.retention_bytes = kNoLimit;
  remote::TieringConfig& tiering = settings.partition.tiering;
  tiering.retention_ms = tiering.retention_bytes = kNoLimit;
  if (tiering.is_copy_disabled) tiering.local_retention_ms = tiering.local_retention_bytes = kNoLimit;
}

void apply_restore_configs(const metadata::Configs& own, replication::TopicSettings& settings) {
  const auto hold = own.find(kafka::kRetentionHoldConfig);
  const auto owner = own.find(kafka::kReadOnlyConfig);
  const bool is_mirrored = owner != own.end() && kafka::is_mirror_owner(owner->second);
  const bool is_first_copy = is_mirrored && own.contains(kafka::kMirrorCopyingConfig);
  const bool is_held =
      is_first_copy || (hold != own.end() && base::parse_config_boolean(hold->second) != false);
  // A mirror follows its source's log start instead, so it keeps its records if the source is lost.
  if (is_held || is_mirrored) hold_retention(settings);
  if (is_held) settings.log.is_compaction_suspended |= std::exchange(settings.log.is_compacted, false);
  if (owner == own.end()) return;
  settings.partition.read_only_owner = owner->second;
  settings.partition.is_deletion_allowed = true;  // The restore sets the log start offset.
  // Its gaps are the source's, so a follower that meets one has missed nothing and need not refetch the log.
  if (is_mirrored ? is_first_copy : is_held) settings.log.is_compaction_suspended = false;
}

}  // namespace

TopicSettingsReader::TopicSettingsReader(const metadata::BrokerConfigView& view,
                                         std::int64_t replica_lag_max_ms, std::uint64_t jitter_seed)
    : view_(view), replica_lag_max_ms_(replica_lag_max_ms), jitter_seed_(jitter_seed) {
  read_defaults({});
}

bool TopicSettingsReader::read_defaults(const metadata::MetadataImage& image) {
  metadata::TopicValues defaults = view_.topic_values(image, "");  // No topic has that name.
  if (defaults == defaults_) return false;
  defaults_ = std::move(defaults);
  common_ = convert(defaults_, false);
  return true;
}

TopicSettingsReader::Outcome TopicSettingsReader::read(const metadata::MetadataImage& image,
                                                       std::string_view topic) {
  const bool is_remote_metadata = topic == coordinator::kRemoteMetadataTopic;
  const metadata::Configs& own = image.configs({metadata::ResourceType::kTopic, std::string(topic)});
  if (own.empty() && !is_remote_metadata) return common_;
  // An unreadable value counts as true, because a log that is not tiered gives up its remote offsets.
  const metadata::TopicValue enable = view_.topic_value(image, topic, "remote.storage.enable");
  const bool is_tiered = (enable.error || enable.text == "true") && !is_remote_metadata &&
                         !coordinator::is_internal_topic(topic);
  Outcome outcome = convert(view_.topic_values(image, topic), is_tiered);
  apply_restore_configs(own, outcome.settings);
  // However the topic was created, its records are needed for as long as their segments exist.
  if (is_remote_metadata && view_.has_tiered_storage()) {
    outcome.settings.log.retention_ms = storage::LogConfig::kNoLimit;
    outcome.settings.log.retention_bytes = storage::LogConfig::kNoLimit;
  }
  std::int32_t& segment_bytes = outcome.settings.log.segment_bytes;
  if (coordinator::is_internal_topic(topic))
    segment_bytes = std::min(segment_bytes, kCoordinatorSegmentBytesMax);
  return outcome;
}

TopicSettingsReader::Outcome TopicSettingsReader::convert(const metadata::TopicValues& values,
                                                          bool is_tiered) {
  Outcome outcome;
  if (!values.errors.empty()) outcome.error = values.errors.front();
  const auto note_failure = [&outcome](const auto& result) {
    if (!result && !outcome.error) outcome.error = result.error().what();
  };
  const auto read_replicas = [&](std::vector<std::string> entries) {
    std::erase(entries, "");  // Kafka accepts "0:1,,1:2".
    auto replicas = replication::parse_throttled_replicas(entries);
    note_failure(replicas);
    return std::move(replicas).value_or(replication::ThrottledReplicas());
  };
  note_failure(config_.load(values.properties));
  const metadata::TopicConfig& config = config_;
  replication::TopicSettings& settings = outcome.settings;
  settings.log = log_config(config);
  settings.log.jitter_seed = jitter_seed_;
  settings.log.is_tiered = is_tiered;
  settings.partition.tiering = tiering_config(config, settings.log);
  if (is_tiered && !outcome.error && settings.log.is_compacted)
    outcome.error = "config cleanup.policy: must not contain compact while remote.storage.enable is true";
  if (is_tiered && !outcome.error && !view_.has_tiered_storage())
    outcome.error =
        "config remote.storage.enable: needs remote.log.storage.system.enable=true on this broker";
  kafka::RecordRules& rules = settings.partition.rules;
  rules.batch_bytes_max = config.max_message_bytes();
  rules.unpacked_record_bytes_max = config.max_decompressed_message_bytes();
  rules.is_key_required = settings.log.is_compacted;
  rules.timestamp_type = config.message_timestamp_type() == "LogAppendTime"
                             ? kafka::TimestampType::kLogAppendTime
                             : kafka::TimestampType::kCreateTime;
  rules.timestamp_before_ms_max = config.message_timestamp_before_max_ms();
  rules.timestamp_after_ms_max = config.message_timestamp_after_max_ms();
  rules.compression = compression_of(config.compression_type());
  rules.compression_level = level_of(config, rules.compression);
  settings.partition.min_insync_replicas = config.min_insync_replicas();
  settings.partition.is_acks_all_forced = config.force_acks_all();
  settings.partition.is_deletion_allowed = settings.log.is_deleted;
  settings.partition.is_unclean_election_enabled = config.unclean_leader_election_enable();
  settings.partition.leader_throttled = read_replicas(config.leader_throttled());
  settings.partition.follower_throttled = read_replicas(config.follower_throttled());
  settings.partition.replica_lag_max = base::saturating_ms(replica_lag_max_ms_);
  if (outcome.error) disable_deletion(settings);
  return outcome;
}

}  // namespace penstock::server
