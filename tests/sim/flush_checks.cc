#include "tests/sim/flush_checks.h"

#include <algorithm>
#include <charconv>

#include <fmt/core.h>

#include "kafka/record_batch.h"

namespace penstock::sim {

void FlushChecks::SyncedPrefix::extend(const testing::SimDisk& disk) {
  const auto kept = disk.kept(path);
  if (!kept || kept->size() < bytes) return;
  kafka::BatchCursor batches(kept->subspan(bytes));
  // The CRC fails if the file was rewritten, and `bytes` is no longer the start of a batch.
  for (auto batch = batches.next(); batch && *batch && (*batch)->is_crc_valid(); batch = batches.next()) {
    bytes += (*batch)->size_bytes();
    end = (*batch)->next_offset().value();
  }
}

FlushChecks::Replica& FlushChecks::replica_of(Host& host, const replication::Partition& partition) {
  Replica& replica = replicas_[{host.id(), partition.key()}];
  if (replica.run != host.run() || replica.epoch != partition.leader_epoch()) {
    replica = {.run = host.run(),
               .epoch = partition.leader_epoch(),
               .high_watermark = partition.high_watermark().value()};
  }
  return replica;
}

void FlushChecks::check(Host& host, replication::Partition& partition) {
  const std::int64_t high_watermark = partition.high_watermark().value();
  const std::int64_t previous = std::exchange(replica_of(host, partition).high_watermark, high_watermark);
  if (partition.role() != replication::Role::kLeader || high_watermark <= previous) return;
  for (const auto& member : cluster_.hosts) {
    if (member.get() == &host || partition.as_leader()->isr().is_in_sync(kafka::NodeId(member->id())))
      expect_synced(*member, partition);
  }
}

void FlushChecks::expect_synced(Host& host, const replication::Partition& leader) {
  // After a failed fsync, the kernel treats the lost pages as clean, so no later fsync writes them.
  if (!host.is_ready() || host.disk().has_failed_syncs()) return;
  replication::Partition* partition =
      host.run()->parts().services.replicas->set_of(leader.key()).find(leader.key());
  // A replica that has moved on may have truncated or deleted what it reported to this leader.
  if (partition == nullptr || partition->leader_epoch() != leader.leader_epoch() ||
      partition->log_end_offset() < leader.high_watermark() ||
      partition->log_start_offset() >= leader.high_watermark())
    return;
  const std::int64_t committed = leader.high_watermark().value();
  SyncedPrefix& synced = replica_of(host, *partition).synced;
  synced.extend(host.disk());
  if (synced.end >= committed) return;
  // The log may have rolled, so start again with the segment that holds the last committed record.
  const std::string directory = partition->log().directory() + "/";
  for (const std::string& path : host.disk().kept_files(directory)) {
    std::int64_t base = committed;
    std::from_chars(path.data() + directory.size(), path.data() + path.size(), base);
    if (path.ends_with(".log") && base < committed) synced = {.path = path, .end = base};
  }
  synced.extend(host.disk());
  if (synced.end >= committed) return;
  cluster_.history.violation(
      fmt::format("{}: leader {} advanced the high watermark to {} with flush.messages=1, but in-sync "
                  "replica {} has synced only up to offset {}",
                  leader.name(), leader.leader().value(), committed, host.id(), synced.end));
}

}  // namespace penstock::sim
