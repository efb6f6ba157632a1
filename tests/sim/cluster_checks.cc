// What is looked at after every event of a host.
#include <algorithm>

#include <fmt/core.h>

#include "broker/storage/log_directory.h"
#include "tests/sim/cluster.h"
#include "tests/sim/flush_checks.h"

namespace penstock::sim {

std::vector<std::unique_ptr<ReplicaChecks>> default_replica_checks(Cluster& cluster) {
  std::vector<std::unique_ptr<ReplicaChecks>> checks;
  if (cluster.options.is_flushed) checks.push_back(std::make_unique<FlushChecks>(cluster));
  return checks;
}

void Cluster::check(Host& host) {
  Run* run = host.run();
  check_start(host);
  if (run->parts().metadata == nullptr) return;
  const raft::RaftNode& raft = run->parts().metadata->raft();
  std::vector<int> voters;
  for (const auto& voter : raft.voters()) voters.push_back(voter.key.id.value());
  const RaftView view{
      .node = host.id(),
      .run = run,
      .epoch = raft.epoch().value(),
      .leader = raft.leader().value(),
      .is_leader = raft.is_leader(),
      .start_offset = raft.start_offset().value(),
      .high_watermark = raft.high_watermark().value(),
      .end_offset = raft.end_offset().value(),
      .snapshot_end = raft.snapshot() ? raft.snapshot()->offset.value() : 0,
      .voters = std::move(voters),
      .kept = [this, &raft](int voter) { return kept_of(raft, voter); },
      .read = [&raft](std::int64_t from) { return raft.read_waiting(kafka::Offset(from), 1 << 20); }};
  raft_checks.look(view);
  debt_checks.look(view);
  image_checks.look(host.id(), run, run->parts().metadata->images().current());
  snapshots.look(host.id(), raft.start_offset().value(), raft.end_offset().value());
  if (options.session > base::Duration::zero()) check_fences(host);
  if (calm_checks) check_calm(host);
  // Partitions are other reactors'.
  const bool may_have_changed = scheduler.last() != &run->control();
  if (may_have_changed) check_partitions(host);
  isr_checks.look_at(run->parts().metadata->images().current());
  if (may_have_changed) check_isr(host);
  if (damaged_ != 0) follow_damage();
}

void Cluster::check_start(Host& host) {
  const auto& started = host.run()->started;
  if (!started || *started) return;
  // A refusal for damage names the file.
  const std::string& why = started->error().what();
  if (may_refuse_.contains(host.id()) && why.find("/data/") != std::string::npos) return;
  history.violation(fmt::format("node {} does not start: {}", host.id(), why));
}

std::optional<KeptQuorum> Cluster::kept_of(const raft::RaftNode& raft, int voter) {
  testing::SimDisk& disk = host(voter).disk();
  // A kernel takes what it failed to sync for clean: a process that starts anew reads it, and syncs nothing.
  if (disk.has_failed_syncs()) return std::nullopt;
  const auto meta = storage::read_meta_properties(disk, "/data");
  const auto found = std::ranges::find(raft.voters(), kafka::NodeId(voter),
                                       [](const raft::Voter& each) { return each.key.id; });
  const bool is_of_disk = meta && found != raft.voters().end() &&
                          (found->key.directory.is_zero() || found->key.directory == meta->directory_id);
  if (!is_of_disk) return std::nullopt;
  return kept_quorum(disk, fmt::format("/data/{}", storage::kMetadataPartitionDirectory));
}

void Cluster::check_fences(Host& host) {
  const base::MonoTime now = scheduler.now();
  fence_checks.look(host.run()->parts().metadata->images().current(), now);
  const bool is_calm =
      network.is_calm() && std::ranges::none_of(hosts, [](const auto& each) { return each->is_paused(); });
  if (!network.is_calm()) fence_checks.note_network_fault(now);
  if (!is_calm) return fence_checks.is_unsteady(now);
  const std::int64_t epoch = host.is_ready() ? host.run()->parts().lifecycle->epoch().value() : -1;
  if (!fence_checks.is_in_service(host.id(), epoch)) return fence_checks.is_unsteady(now);
  fence_checks.is_well(host.id(), epoch, now);
}

void Cluster::check_calm(Host& host) {
  for (const auto& each : hosts) {
    if (!each->is_running() || each->is_stopping()) calm_checks->is_ending(each->id());
  }
  const auto& parts = host.run()->parts();
  calm_checks->look({.node = host.id(),
                     .run = host.run(),
                     .quorum_epoch = parts.metadata->raft().epoch().value(),
                     .is_controller = parts.metadata->is_active_controller(),
                     .broker_epoch = parts.lifecycle == nullptr ? -1 : parts.lifecycle->epoch().value(),
                     .image = parts.metadata->images().current()});
}

void Cluster::for_each_partition(Host& host, const std::function<void(replication::Partition&)>& look) {
  auto& replicas = *host.run()->parts().services.replicas;
  if (options.are_others_idle) {
    for (int i = 0; i < options.partitions; ++i) {
      const replication::PartitionKey key{client->topic_id(), kafka::PartitionId(i)};
      if (auto* partition = replicas.set_of(key).find(key)) look(*partition);
    }
    return;
  }
  for (std::size_t i = 0; i < replicas.reactor_count(); ++i) replicas.set(i).for_each(look);
}

void Cluster::check_partitions(Host& host) {
  // What a lone replica has not flushed may be gone with its power, committed or not.
  const bool may_lose_committed = options.replicas == 1 && !options.is_flushed;
  auto& replicas = host.run()->parts().services.replicas;
  if (replicas == nullptr || may_lose_committed) return;
  partition_checks.begin(host.id(), host.run());
  for_each_partition(host, [this](replication::Partition& partition) { partition_checks.look(partition); });
  partition_checks.end(host.is_stopping());
  for (const auto& checks : replica_checks)
    for_each_partition(host, [&](replication::Partition& partition) { checks->check(host, partition); });
}

void Cluster::check_isr(Host& host) {
  auto& replicas = host.run()->parts().services.replicas;
  if (replicas == nullptr || options.replicas == 1) return;
  const auto& lifecycle = host.run()->parts().lifecycle;
  const base::MonoTime now = scheduler.now();
  for_each_partition(host, [&](const replication::Partition& partition) {
    isr_checks.look({.key = partition.key(),
                     .name = partition.name(),
                     .node = host.id(),
                     .run = host.run(),
                     .broker_epoch = lifecycle == nullptr ? -1 : lifecycle->epoch().value(),
                     .role = partition.role(),
                     .leader_epoch = partition.leader_epoch().value(),
                     .partition_epoch = partition.partition_epoch().value(),
                     .end = partition.log_end_offset().value(),
                     .high_watermark = partition.high_watermark().value(),
                     .lag_max = partition.config().replica_lag_max,
                     .isr = partition.as_leader() == nullptr ? nullptr : &partition.as_leader()->isr()},
                    now);
  });
}

}  // namespace penstock::sim
