// The keys of replication and of the periodic work on logs.
//
// Threads: loaded once, then read by any.
#pragma once

#include <algorithm>
#include <limits>
#include <string>

#include "base/config.h"
#include "base/saturating.h"
#include "base/tuning_key.h"

namespace penstock::replication {

struct ReplicationConfig : base::ConfigSection {
  base::Key<std::int64_t> replica_lag_time_max_ms{
      this,
      "replica.lag.time.max.ms",
      30000,
      {},
      base::Update::kReadOnly,
      "How long a follower may fail to catch up before the leader removes it from the ISR."};
  base::Key<std::int32_t> replica_fetch_bytes_max{
      this,
      "replica.fetch.max.bytes",
      1048576,
      {.min = 0},
      base::Update::kReadOnly,
      "The maximum number of bytes per partition in a follower's fetch."};
  base::Key<std::int32_t> replica_fetch_response_bytes_max{
      this,
      "replica.fetch.response.max.bytes",
      10485760,
      {.min = 0},
      base::Update::kReadOnly,
      "The maximum number of record bytes in the response to a follower's fetch."};
  base::Key<std::int32_t> replica_fetch_bytes_min{
      this,
      "replica.fetch.min.bytes",
      1,
      {},
      base::Update::kReadOnly,
      "The minimum number of bytes that a follower's fetch waits for, up to replica.fetch.wait.max.ms."};
  base::Key<std::int32_t> replica_fetch_wait_max_ms{
      this, "replica.fetch.wait.max.ms", 500,
      {},   base::Update::kReadOnly,     "How long a follower's fetch waits for new records."};
  base::Key<std::int32_t> replica_fetch_backoff_ms{
      this,       "replica.fetch.backoff.ms", 1000,
      {.min = 0}, base::Update::kReadOnly,    "The maximum backoff of a follower after a failed fetch."};
  base::TuningKey<std::int32_t> fetch_connections_max{
      this,
      "penstock.replica.fetch.connections",
      8,
      {.min = 1},
      base::Update::kReadOnly,
      "The maximum number of connections on which this broker fetches from one leader. Reactors beyond this "
      "number share them. Replicas that are catching up, being restored or mirrored use as many more."};
  base::Key<std::int32_t> replica_socket_timeout_ms{
      this,
      "replica.socket.timeout.ms",
      30000,
      {.min = 1},
      base::Update::kReadOnly,
      "How long a follower waits for the leader's response, in addition to replica.fetch.wait.max.ms."};
  base::Key<bool> skips_uploaded_records{
      this,
      "follower.fetch.last.tiered.offset.enable",
      false,
      {},
      base::Update::kClusterWide,
      "Whether an empty replica of a tiered topic copies only the records that are not uploaded yet, instead "
      "of the leader's whole local log."};
  base::Key<std::int64_t> leader_throttled_rate{this,
                                                "leader.replication.throttled.rate",
                                                std::numeric_limits<std::int64_t>::max(),
                                                {.min = 0},
                                                base::Update::kClusterWide,
                                                "The maximum bytes per second that this broker sends for the "
                                                "replicas in leader.replication.throttled.replicas."};
  base::Key<std::int64_t> follower_throttled_rate{this,
                                                  "follower.replication.throttled.rate",
                                                  std::numeric_limits<std::int64_t>::max(),
                                                  {.min = 0},
                                                  base::Update::kClusterWide,
                                                  "The maximum bytes per second that this broker fetches for "
                                                  "the replicas in follower.replication.throttled.replicas."};
  base::Key<std::string> replica_selector{
      this,
      "replica.selector.class",
      "",
      {.one_of = {"", "RackAwareReplicaSelector", "org.apache.kafka.common.replica.RackAwareReplicaSelector",
                  "LeaderSelector", "org.apache.kafka.common.replica.LeaderSelector"}},
      base::Update::kReadOnly,
      "Selects the replica that consumers fetch from. By default that is the one in the consumer's rack, "
      "unless the client is known to stall when it fails. RackAwareReplicaSelector includes those clients, "
      "and "
      "LeaderSelector always selects the leader."};
  base::Key<std::int64_t> high_watermark_checkpoint_interval_ms{
      this,
      "replica.high.watermark.checkpoint.interval.ms",
      5000,
      {},
      base::Update::kReadOnly,
      "How often the high watermarks are written to disk."};
  base::Key<std::int64_t> retention_check_interval_ms{
      this,
      "log.retention.check.interval.ms",
      300000,
      {.min = 1},
      base::Update::kReadOnly,
      "How often the broker checks for segments that retention allows it to delete."};
  base::Key<std::int64_t> flush_scheduler_interval_ms{
      this,
      "log.flush.scheduler.interval.ms",
      std::numeric_limits<std::int64_t>::max(),
      {},
      base::Update::kReadOnly,
      "How often the broker checks for logs that are due to be flushed under flush.ms."};
  base::Key<std::int32_t> recovery_point_checkpoint_interval_ms{
      this,
      "log.flush.offset.checkpoint.interval.ms",
      60000,
      {.min = 0},
      base::Update::kReadOnly,
      "How often the recovery points are written to disk."};
  base::Key<std::int32_t> log_start_checkpoint_interval_ms{
      this,
      "log.flush.start.offset.checkpoint.interval.ms",
      60000,
      {.min = 0},
      base::Update::kReadOnly,
      "How often the log start offsets are written to disk."};
  base::Key<std::int32_t> producer_id_expiration_ms{
      this,       "producer.id.expiration.ms", 86400000,
      {.min = 1}, base::Update::kReadOnly,     "How long a producer ID may be unused before it expires."};
  base::Key<std::int32_t> producer_id_expiration_check_interval_ms{
      this,
      "producer.id.expiration.check.interval.ms",
      600000,
      {.min = 1},
      base::Update::kReadOnly,
      "How often the broker checks for expired producer IDs."};
  base::TuningKey<std::int64_t> producer_ids_max{
      this,
      "penstock.producer.ids.max",
      0,
      {.min = 0},
      base::Update::kReadOnly,
      "The number of producer IDs, summed over all partitions, above which the broker moves the least "
      "recently "
      "used ones from memory to disk. 0 means one for every 4 KiB of the memory limit."};
  base::Key<bool> is_partition_verified{
      this,
      "transaction.partition.verification.enable",
      true,
      {},
      base::Update::kClusterWide,
      "Whether the leader verifies with the coordinator that a partition is part of a transaction before it "
      "appends the transaction's first batch."};
  base::Key<std::int32_t> verification_pause_max_ms{
      this,
      "add.partitions.to.txn.retry.backoff.ms",
      20,
      {.min = 1},
      base::Update::kReadOnly,
      "The maximum backoff between attempts to add a partition to a transaction while the coordinator is "
      "completing the previous transaction."};
  base::Key<std::int32_t> verification_patience_ms{
      this,
      "add.partitions.to.txn.retry.backoff.max.ms",
      100,
      {.min = 0},
      base::Update::kReadOnly,
      "How long the broker retries adding a partition to a transaction after CONCURRENT_TRANSACTIONS before "
      "it returns the error to the producer."};
  base::Key<std::int32_t> fetch_bytes_max{
      this,          "fetch.max.bytes",       57671680,
      {.min = 1024}, base::Update::kReadOnly, "The maximum number of record bytes in a Fetch response."};
  base::TuningKey<std::int64_t> tail_cache_bytes_max{
      this,
      "penstock.tail.cache.bytes.max",
      64 << 20,
      {.min = 0},
      base::Update::kReadOnly,
      "The total memory for caching the newest batches of all "
      "partitions, which serves consumers at the end of the log. Partitions that have had no such consumer "
      "or follower can fill a quarter of it."};
  base::TuningKey<std::int64_t> index_cache_bytes_max{
      this,
      "penstock.index.cache.bytes.max",
      64 << 20,
      {.min = 0},
      base::Update::kReadOnly,
      "The total memory for the indexes of old segments that are open for reading."};
  base::TuningKey<std::int64_t> scrub_interval_ms{
      this,
      "penstock.scrub.interval.ms",
      604'800'000,
      {.min = 0},
      base::Update::kReadOnly,
      "The period in which the scrubber rereads every sealed segment "
      "to detect and repair corruption. 0 disables scrubbing."};
  base::Key<std::int32_t> fetch_session_slots_max{this,
                                                  "max.incremental.fetch.session.cache.slots",
                                                  1000,
                                                  {.min = 0},
                                                  base::Update::kReadOnly,
                                                  "The maximum number of cached incremental fetch sessions. "
                                                  "Consumers and followers each have this many."};

  // Zero disables the scrubber. It wakes 20 times per interval, so a shorter one would occupy a core.
  base::Duration scrub_interval() const {
    return base::saturating_ms(scrub_interval_ms() == 0 ? 0
                                                        : std::max<std::int64_t>(scrub_interval_ms(), 200));
  }
  bool allows_follower_reads() const { return !replica_selector().ends_with("LeaderSelector"); }
  bool is_rack_aware() const { return replica_selector().ends_with("RackAwareReplicaSelector"); }
};

}  // namespace penstock::replication
