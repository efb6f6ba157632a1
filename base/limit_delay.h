// The limits that can delay clients or replicas, and the time for which each has done so. The broker exports
// that time as penstock_limit_delay_seconds_total, and `penstock doctor` reports it with the limit's remedy.
//
// To add a limit, add an enumerator, a row of kLimits in the same position, and a row in
// docs/operations/limits.md.
//
// Threads: any.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/clock.h"

namespace penstock::base {

enum class Limit : std::uint8_t {
  kRequestMemory,
  kResponseMemory,
  kLeaderReplicationThrottle,
  kFollowerReplicationThrottle,
  kDiskReads,
  kRemoteReads,
  kRemoteFetchQuota,
  kProducerIds,
  kTlsHandshakes,
  kPasswordChecks,
  kControllerForwarding,
};

struct LimitDescription {
  Limit limit;
  std::string_view name;     // This is the value of the metric's label, so it must not change.
  std::string_view config;   // This broker config sets the limit. It is empty for a fixed limit.
  std::string_view delayed;  // This completes the sentence "The limit is delaying ...".
  std::string_view remedy;   // This is an instruction without a final period.
  bool is_routine = false;   // Any replay of old records can reach it, so the doctor reports only a note.
};

inline constexpr LimitDescription kLimits[] = {
    {Limit::kRequestMemory, "request_memory", "queued.max.request.bytes", "requests",
     "Give the broker more memory, or raise queued.max.request.bytes"},
    {Limit::kResponseMemory, "response_memory", "queued.max.request.bytes", "requests with large responses",
     "Give the broker more memory, or raise queued.max.request.bytes"},
    {Limit::kLeaderReplicationThrottle, "leader_replication_throttle", "leader.replication.throttled.rate",
     "replicas that catch up from this broker",
     "Raise the throttle, which is in bytes per second, or remove it"},
    {Limit::kFollowerReplicationThrottle, "follower_replication_throttle",
     "follower.replication.throttled.rate", "replicas that catch up on this broker",
     "Raise the throttle, which is in bytes per second, or remove it"},
    {Limit::kDiskReads, "disk_reads", "background.threads", "reads of old records from disk",
     "Use a faster disk, or raise background.threads if the disk is not saturated", true},
    {Limit::kRemoteReads, "remote_reads", "", "reads from tiered storage",
     "Replay fewer partitions at a time, or add brokers", true},
    {Limit::kRemoteFetchQuota, "remote_fetch_quota", "remote.log.manager.fetch.max.bytes.per.second",
     "reads from tiered storage", "Raise the quota", true},
    {Limit::kProducerIds, "producer_ids", "penstock.producer.ids.max", "producers whose state is on disk",
     "Make applications reuse their producers, or give the broker more memory"},
    {Limit::kTlsHandshakes, "tls_handshakes", "", "new TLS connections",
     "Make clients reuse their connections, or give the broker more CPU"},
    {Limit::kPasswordChecks, "password_checks", "", "SASL/PLAIN authentications",
     "Search the broker's log for \"Failed authentication\", and correct the passwords of those clients"},
    {Limit::kControllerForwarding, "controller_forwarding", "", "admin requests",
     "Send fewer admin requests with more topics in each, and check the latency of the controllers' disks"},
};

inline constexpr std::string_view kLimitDelayMetric = "penstock_limit_delay_seconds_total";

// Adds the time that one request, connection or transfer has waited. A negative time counts as zero. The
// doctor compares samples that are two seconds apart, so count a longer wait in parts while it lasts.
void count_delay(Limit limit, Duration delay);
// Returns the sum since the process started.
microseconds counted_delay(Limit limit);

}  // namespace penstock::base
