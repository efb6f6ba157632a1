// Derived from the definitions of type base::TuningKey by scripts/checks/manifests.py --update.
#pragma once

#include <array>
#include <string_view>

namespace penstock::resources {

// clang-format off
inline constexpr auto kTuningConfigs = std::to_array<std::string_view>({
    "penstock.backup.position.topics",
    "penstock.backup.schema.topics",
    "penstock.disk.reserve.bytes",
    "penstock.failover.client.refresh.enable",
    "penstock.failover.disk.timeout.ms",
    "penstock.failover.probation.ms",
    "penstock.failover.silence.timeout.ms",
    "penstock.failover.slow.write.ms",
    "penstock.failover.stall.timeout.ms",
    "penstock.fast.failover.enable",
    "penstock.force.acks.all",
    "penstock.index.cache.bytes.max",
    "penstock.log.format",
    "penstock.log.level",
    "penstock.metrics.partitions.max",
    "penstock.metrics.topics.max",
    "penstock.mirror.aws.allowed.hosts",
    "penstock.mirror.aws.credentials",
    "penstock.mirror.cutover.quiet.ms",
    "penstock.mirror.oauth.allowed.urls",
    "penstock.mirror.stall.timeout.ms",
    "penstock.mirror.sync.interval.ms",
    "penstock.object.store.attempts",
    "penstock.object.store.retry.backoff.ms",
    "penstock.object.store.timeout.ms",
    "penstock.producer.ids.max",
    "penstock.reactors",
    "penstock.remote.cache.bytes",
    "penstock.replica.fetch.connections",
    "penstock.scrub.interval.ms",
    "penstock.share.retry.backoff.max.ms",
    "penstock.share.retry.backoff.ms",
    "penstock.stop.wait.max.ms",
    "penstock.tail.cache.bytes.max",
    "penstock.transfer.memory.bytes",
    "penstock.unclean.recovery.timeout.ms",
});
// clang-format on

}  // namespace penstock::resources
