// The configs that a topic may have: type, default, bounds, and the broker config that is its default.
//
// Threads: immutable tables; a TopicConfig is loaded once, then read by any.
// Source: topic configs of Apache Kafka 4.4.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/config.h"
#include "base/tuning_key.h"

namespace penstock::metadata {

using base::Key;
using base::Update;

struct TopicConfig : base::ConfigSection {
  static constexpr std::int64_t kForever = INT64_MAX;

  Key<std::vector<std::string>> cleanup_policy{
      this,
      "cleanup.policy",
      {"delete"},
      {.one_of = {"compact", "delete"}},
      Update::kClusterWide,
      "The cleanup policy for old log segments: delete, compact, or both."};
  Key<std::int32_t> compression_gzip_level{this,
                                           "compression.gzip.level",
                                           -1,
                                           {.min = -1, .max = 9},
                                           Update::kClusterWide,
                                           "The compression level to use when compression.type is gzip."};
  Key<std::int32_t> compression_lz4_level{this,
                                          "compression.lz4.level",
                                          9,
                                          {.min = 1, .max = 17},
                                          Update::kClusterWide,
                                          "The compression level to use when compression.type is lz4."};
  Key<std::string> compression_type{
      this,
      "compression.type",
      "producer",
      {.one_of = {"uncompressed", "zstd", "lz4", "snappy", "gzip", "producer"}},
      Update::kClusterWide,
      "The compression codec for stored batches. The value producer keeps the codec that the producer used."};
  Key<std::int32_t> compression_zstd_level{this,
                                           "compression.zstd.level",
                                           3,
                                           {.min = -131072, .max = 22},
                                           Update::kClusterWide,
                                           "The compression level to use when compression.type is zstd."};
  Key<std::int64_t> delete_retention_ms{
      this,       "delete.retention.ms", 86'400'000,
      {.min = 0}, Update::kClusterWide,  "How long a compacted topic retains tombstones."};
  Key<bool> dead_letter_queue{this,
                              "errors.deadletterqueue.group.enable",
                              false,
                              {},
                              Update::kClusterWide,
                              "Whether share groups may use this topic as their dead-letter topic."};
  Key<std::int64_t> file_delete_delay_ms{
      this,
      "file.delete.delay.ms",
      60'000,
      {.min = 0},
      Update::kClusterWide,
      "How long to wait before the files of a deleted segment are removed from disk."};
  Key<std::int64_t> flush_messages{
      this,
      "flush.messages",
      kForever,
      {.min = 1},
      Update::kClusterWide,
      "The number of records appended to a partition after which an fsync is forced."};
  Key<std::int64_t> flush_ms{
      this,
      "flush.ms",
      kForever,
      {.min = 0},
      Update::kClusterWide,
      "The maximum time that appended records stay unflushed before an fsync is forced."};
  Key<std::vector<std::string>> follower_throttled{
      this,
      "follower.replication.throttled.replicas",
      {},
      {},
      Update::kClusterWide,
      "The replicas to throttle on the follower side, as a list of PARTITION:BROKER, or * for all."};
  Key<std::int32_t> index_interval_bytes{
      this,       "index.interval.bytes", 4096,
      {.min = 0}, Update::kClusterWide,   "The number of log bytes between two entries of the offset index."};
  Key<std::vector<std::string>> leader_throttled{
      this,
      "leader.replication.throttled.replicas",
      {},
      {},
      Update::kClusterWide,
      "The replicas to throttle on the leader side, as a list of PARTITION:BROKER, or * for all."};
  Key<std::int64_t> local_retention_bytes{
      this,
      "local.retention.bytes",
      -2,
      {.min = -2},
      Update::kClusterWide,
      "With tiered storage, the size of a partition on the disk above which uploaded segments are deleted "
      "there. -2 means retention.bytes."};
  Key<std::int64_t> local_retention_ms{
      this,
      "local.retention.ms",
      -2,
      {.min = -2},
      Update::kClusterWide,
      "With tiered storage, how long an uploaded segment also stays on the disk. -2 means retention.ms."};
  Key<std::int64_t> max_compaction_lag_ms{
      this,
      "max.compaction.lag.ms",
      kForever,
      {.min = 1},
      Update::kClusterWide,
      "The maximum time before a record becomes eligible for compaction."};
  Key<std::int32_t> max_decompressed_message_bytes{
      this,
      "max.decompressed.message.bytes",
      2'147'483'639,
      {.min = 1, .max = 2'147'483'639},
      Update::kClusterWide,
      "The maximum decompressed size of a record in a compressed batch."};
  Key<std::int32_t> max_message_bytes{
      this,       "max.message.bytes",  1'048'588,
      {.min = 0}, Update::kClusterWide, "The maximum size of a record batch."};
  Key<std::int64_t> message_timestamp_after_max_ms{
      this,
      "message.timestamp.after.max.ms",
      3'600'000,
      {.min = 0},
      Update::kClusterWide,
      "How far ahead of the broker's clock a record's timestamp may be."};
  Key<std::int64_t> message_timestamp_before_max_ms{
      this,
      "message.timestamp.before.max.ms",
      kForever,
      {.min = 0},
      Update::kClusterWide,
      "How far behind the broker's clock a record's timestamp may be."};
  Key<std::string> message_timestamp_type{
      this,
      "message.timestamp.type",
      "CreateTime",
      {.one_of = {"CreateTime", "LogAppendTime"}},
      Update::kClusterWide,
      "Whether records carry the producer's timestamp (CreateTime) or the broker's (LogAppendTime)."};
  Key<double> min_cleanable_dirty_ratio{
      this,
      "min.cleanable.dirty.ratio",
      0.5,
      {.min = 0, .max = 1},
      Update::kClusterWide,
      "The fraction of a log that must be uncompacted before the log cleaner compacts it."};
  Key<std::int64_t> min_compaction_lag_ms{
      this,       "min.compaction.lag.ms", 0,
      {.min = 0}, Update::kClusterWide,    "The minimum time that a record stays uncompacted."};
  Key<std::int32_t> min_insync_replicas{
      this,
      "min.insync.replicas",
      1,
      {.min = 1},
      Update::kClusterWide,
      "The minimum number of in-sync replicas for a write with acks=all to succeed."};
  base::TuningKey<bool> force_acks_all{this,
                                       "penstock.force.acks.all",
                                       false,
                                       {},
                                       Update::kClusterWide,
                                       "Whether Produce requests with acks=1 are handled as acks=all, so "
                                       "that min.insync.replicas protects their records too."};
  Key<bool> preallocate{this, "preallocate",        false,
                        {},   Update::kClusterWide, "Whether to preallocate disk space for a new segment."};
  Key<std::int64_t> remote_copy_lag_bytes{this,
                                          "remote.copy.lag.bytes",
                                          -1,
                                          {.min = -1},
                                          Update::kClusterWide,
                                          "A sealed segment is uploaded once this many bytes follow it, or "
                                          "after remote.copy.lag.ms. -1 means local.retention.bytes."};
  Key<std::int64_t> remote_copy_lag_ms{this,
                                       "remote.copy.lag.ms",
                                       0,
                                       {.min = -1},
                                       Update::kClusterWide,
                                       "A sealed segment is uploaded once it is this old, or after "
                                       "remote.copy.lag.bytes. -1 means local.retention.ms."};
  Key<bool> remote_log_copy_disable{
      this,
      "remote.log.copy.disable",
      false,
      {},
      Update::kClusterWide,
      "Whether uploads are stopped. The remote segments stay readable and expire as before."};
  Key<bool> remote_log_delete_on_disable{this,
                                         "remote.log.delete.on.disable",
                                         false,
                                         {},
                                         Update::kClusterWide,
                                         "Whether the remote segments are deleted when remote.storage.enable "
                                         "is false. It must be true to turn tiering off."};
  Key<bool> remote_storage_enable{
      this,
      "remote.storage.enable",
      false,
      {},
      Update::kClusterWide,
      "Whether sealed segments are uploaded to remote storage. The topic must not be compacted."};
  Key<std::int64_t> retention_bytes{
      this,
      "retention.bytes",
      -1,
      {},
      Update::kClusterWide,
      "The maximum size of a partition before its oldest segments are deleted. -1 means no limit."};
  Key<std::int64_t> retention_ms{
      this,
      "retention.ms",
      604'800'000,
      {.min = -1},
      Update::kClusterWide,
      "How long records are retained before their segment is deleted. -1 means no limit."};
  Key<std::int32_t> segment_bytes{
      this,
      "segment.bytes",
      1 << 30,
      {.min = 14},  // Kafka 4.0 and earlier store such values. See config_validation.cc.
      Update::kClusterWide,
      "The maximum size of a log segment file."};
  Key<std::int32_t> segment_index_bytes{
      this,       "segment.index.bytes", 10'485'760,
      {.min = 4}, Update::kClusterWide,  "The maximum size of a segment's index file."};
  Key<std::int64_t> segment_jitter_ms{
      this,       "segment.jitter.ms",  0,
      {.min = 0}, Update::kClusterWide, "The maximum random jitter subtracted from the segment roll time."};
  Key<std::int64_t> segment_ms{
      this,       "segment.ms",         604'800'000,
      {.min = 1}, Update::kClusterWide, "The maximum age of the active segment before a new one is rolled."};
  Key<bool> unclean_leader_election_enable{this,
                                           "unclean.leader.election.enable",
                                           false,
                                           {},
                                           Update::kClusterWide,
                                           "Whether a replica outside the ISR may become leader as a last "
                                           "resort. This can lose acknowledged records."};
};

// One broker config that gives a topic config its default, in order of precedence. Values in minutes and
// hours are converted by `factor` (to milliseconds).
struct TopicKeySynonym {
  std::string_view broker_key;
  std::int64_t factor = 1;

  bool is_scaled() const { return factor != 1; }
  // The broker's value as the topic config says it, and back. What is no number stays as it is.
  std::string to_topic(const std::string& text) const;
  std::string from_topic(const std::string& text) const;
};

struct TopicKey {
  const base::ConfigKey* key = nullptr;
  std::vector<TopicKeySynonym> synonyms{};

  // Returns the normalized form of a topic's stored value. This accepts more than the controller does,
  // because earlier releases stored values such as "compact," whose meaning is clear. ERRORS:
  // kInvalidArgument naming the config and the value.
  base::Result<std::string> read(std::string_view text) const;
  // Does the same for the value of one of `synonyms`, and converts it to the unit of the topic config.
  base::Result<std::string> read_default(const TopicKeySynonym& synonym, std::string_view text) const;
};

// Every topic config, sorted by name.
std::span<const TopicKey> topic_keys();
// Null when there is no such config.
const TopicKey* find_topic_key(std::string_view name);

}  // namespace penstock::metadata
