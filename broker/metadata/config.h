// The broker configs that the controller, raft and the broker's registration read.
//
// Threads: loaded once, then read by any.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/config.h"
#include "base/tuning_key.h"

namespace penstock::metadata {

struct MetadataConfig : base::ConfigSection {
  template <typename T>
  using Key = base::Key<T>;
  using Update = base::Update;

  Key<std::int32_t> node_id{this, "node.id", -1, {.min = -1}, Update::kReadOnly, "The ID of this node."};
  // KafkaConfig takes either name for the other.
  Key<std::int32_t> broker_id{this,        "broker.id",       -1,
                              {.min = -1}, Update::kReadOnly, "The legacy name of node.id."};
  Key<std::vector<std::string>> process_roles{this,
                                              "process.roles",
                                              {},
                                              {.one_of = {"broker", "controller"}},
                                              Update::kReadOnly,
                                              "The roles of this node: broker, controller, or both."};
  Key<std::string> rack{this, "broker.rack", "", {}, Update::kReadOnly, "The rack of this broker."};
  Key<std::int32_t> heartbeat_interval_ms{this,
                                          "broker.heartbeat.interval.ms",
                                          2000,
                                          {.min = 1},
                                          Update::kReadOnly,
                                          "The interval between a broker's heartbeats to the controller."};
  Key<std::int32_t> session_timeout_ms{
      this,
      "broker.session.timeout.ms",
      9000,
      {.min = 1},
      Update::kReadOnly,
      "How long the controller waits for a broker's heartbeat before it fences the broker."};
  Key<std::int32_t> registration_timeout_ms{
      this,
      "initial.broker.registration.timeout.ms",
      60'000,
      {.min = 1},
      Update::kReadOnly,
      "How long a starting broker tries to register with the controller before it exits."};
  Key<bool> controlled_shutdown{
      this,
      "controlled.shutdown.enable",
      true,
      {},
      Update::kReadOnly,
      "Whether the broker moves its partition leaderships to other brokers before it shuts down."};
  Key<std::int32_t> num_partitions{
      this,
      "num.partitions",
      1,
      {.min = 1},
      Update::kReadOnly,
      "The number of partitions of topics that are created without a partition count."};
  Key<std::int32_t> default_replication_factor{
      this,
      "default.replication.factor",
      1,
      {.min = 1, .max = 32767},
      Update::kReadOnly,
      "The replication factor of topics that are created without one."};
  Key<bool> auto_leader_rebalance{
      this,
      "auto.leader.rebalance.enable",
      true,
      {},
      Update::kReadOnly,
      "Whether the controller periodically moves leadership back to the preferred replicas."};
  Key<std::int64_t> leader_imbalance_check_seconds{
      this,
      "leader.imbalance.check.interval.seconds",
      300,
      {.min = 1},
      Update::kReadOnly,
      "How often the controller checks for partitions whose leader is not the preferred replica."};
  Key<std::int64_t> unclean_election_interval_ms{
      this,
      "unclean.leader.election.interval.ms",
      300'000,
      {.min = 1},
      Update::kReadOnly,
      "How often the controller checks for leaderless partitions that allow an unclean leader election."};
  base::TuningKey<std::int32_t> unclean_recovery_timeout_ms{
      this,
      "penstock.unclean.recovery.timeout.ms",
      30'000,
      {.min = 0},
      Update::kReadOnly,
      "How long the controller waits for all replicas to report their logs when no replica is known to have "
      "every committed record, and for a last leader that may have acks=1 records that no other replica has. "
      "It waits ten times as long for a broker that is still starting. With 0, it elects at once, as Kafka "
      "does."};
  Key<std::vector<std::string>> controller_listener_names{
      this, "controller.listener.names", {},
      {},   Update::kReadOnly,           "The names of the listeners that controllers use."};
  Key<std::vector<std::string>> quorum_bootstrap_servers{
      this,
      "controller.quorum.bootstrap.servers",
      {},
      {},
      Update::kReadOnly,
      "The controller addresses used to discover the quorum, as host:port."};
  Key<std::vector<std::string>> quorum_voters{
      this,
      "controller.quorum.voters",
      {},
      {},
      Update::kReadOnly,
      "The voters of a static quorum, as id@host:port. Ignored at kraft.version 1."};
  Key<bool> quorum_auto_join{this,
                             "controller.quorum.auto.join.enable",
                             false,
                             {},
                             Update::kReadOnly,
                             "Whether a controller that is not a voter adds itself to the quorum."};
  Key<std::int32_t> quorum_election_timeout_ms{
      this,
      "controller.quorum.election.timeout.ms",
      1000,
      {.min = 0},
      Update::kReadOnly,
      "How long a voter waits without a quorum leader before it starts an election."};
  Key<std::int32_t> quorum_election_backoff_max_ms{this,
                                                   "controller.quorum.election.backoff.max.ms",
                                                   1000,
                                                   {.min = 0},
                                                   Update::kReadOnly,
                                                   "The maximum backoff after a failed quorum election."};
  Key<std::int32_t> quorum_fetch_timeout_ms{this,
                                            "controller.quorum.fetch.timeout.ms",
                                            2000,
                                            {.min = 0},
                                            Update::kReadOnly,
                                            "How long a voter waits without a successful fetch from the "
                                            "quorum leader before it starts an election."};
  Key<std::int32_t> quorum_request_timeout_ms{this,
                                              "controller.quorum.request.timeout.ms",
                                              2000,
                                              {.min = 0},
                                              Update::kReadOnly,
                                              "The timeout for requests to other quorum nodes."};
  Key<std::int64_t> snapshot_record_bytes{
      this,
      "metadata.log.max.record.bytes.between.snapshots",
      20'971'520,
      {.min = 1},
      Update::kReadOnly,
      "The number of bytes appended to the metadata log after which a new snapshot is generated."};
  Key<std::int64_t> snapshot_interval_ms{
      this,
      "metadata.log.max.snapshot.interval.ms",
      3'600'000,
      {.min = 0},
      Update::kReadOnly,
      "The time after which a new metadata snapshot is generated. 0 disables time-based snapshots."};
  Key<std::int32_t> log_segment_bytes{this,
                                      "metadata.log.segment.bytes",
                                      1 << 30,
                                      {.min = 8'388'608},
                                      Update::kReadOnly,
                                      "The maximum size of a metadata log segment."};
  base::TuningKey<bool> fast_failover{
      this,
      "penstock.fast.failover.enable",
      true,
      {},
      Update::kReadOnly,
      "Whether to fail over as soon as a node is known to be dead, silent or unable to use its disk, without "
      "waiting for its session timeout or a quorum timeout."};
  base::TuningKey<std::int32_t> stop_wait_max_ms{
      this,
      "penstock.stop.wait.max.ms",
      15'000,
      {.min = 0},
      Update::kReadOnly,
      "The maximum time that a controlled shutdown waits for other brokers to come back."};
  Key<std::int64_t> log_segment_ms{
      this,
      "metadata.log.segment.ms",
      604'800'000,
      {.min = 1},
      Update::kReadOnly,
      "The maximum age of the active metadata log segment before a new one is rolled."};
  Key<std::int64_t> retention_bytes{this,
                                    "metadata.max.retention.bytes",
                                    104'857'600,
                                    {},
                                    Update::kReadOnly,
                                    "The combined size of the metadata log and snapshots above which old "
                                    "snapshots are deleted. -1 means no limit."};
  Key<std::int64_t> retention_ms{
      this,
      "metadata.max.retention.ms",
      604'800'000,
      {},
      Update::kReadOnly,
      "The age at which a metadata snapshot is deleted if a newer one exists. -1 means no limit."};
  Key<std::string> log_dir{this,
                           "metadata.log.dir",
                           "",
                           {},
                           Update::kReadOnly,
                           "The directory of the metadata log. Defaults to the first directory in log.dirs."};
};

}  // namespace penstock::metadata
