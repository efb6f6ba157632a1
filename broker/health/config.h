// The broker configs that decide when a broker is demoted.
//
// Threads: A section is loaded once, and then read by any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/config.h"
#include "base/tuning_key.h"

namespace penstock::health {

inline constexpr std::string_view kDemotedBrokers = "penstock.demoted.brokers";

struct HealthConfig final : base::ConfigSection {
  base::TuningKey<std::int32_t> silence_timeout_ms{
      this,
      "penstock.failover.silence.timeout.ms",
      2000,
      {.min = 1000},
      base::Update::kClusterWide,
      "How long a majority of the voters must have heard nothing from a broker before it is demoted. If only "
      "broker.session.timeout.ms is set, the longer of the two applies."};
  base::TuningKey<std::int32_t> stall_timeout_ms{
      this,
      "penstock.failover.stall.timeout.ms",
      2000,
      {.min = 1000},
      base::Update::kClusterWide,
      "How long a reactor may be blocked before its broker is demoted. A leader may be unreachable for its "
      "followers for twice as long. If only broker.session.timeout.ms is set, the longer of the two "
      "applies."};
  base::TuningKey<std::int32_t> disk_timeout_ms{
      this,
      "penstock.failover.disk.timeout.ms",
      15'000,
      {.min = 1000},
      base::Update::kClusterWide,
      "How long a read or a flush that blocks no reactor may take before its broker is demoted. If only "
      "broker.session.timeout.ms is set, the longer of the two applies."};
  base::TuningKey<std::int32_t> slow_write_ms{
      this,
      "penstock.failover.slow.write.ms",
      100,
      {.min = 10},
      base::Update::kClusterWide,
      "The sustained latency of writes to the page cache at which a broker is demoted."};
  base::TuningKey<std::int32_t> probation_ms{
      this,
      "penstock.failover.probation.ms",
      30'000,
      {.min = 0},
      base::Update::kClusterWide,
      "How long a demoted broker must be healthy before it gets its leaderships back. It may rejoin the ISRs "
      "meanwhile. This doubles with each relapse, up to 16 times the value."};
  base::TuningKey<bool> prompts_clients{
      this,
      "penstock.failover.client.refresh.enable",
      true,
      {},
      base::Update::kClusterWide,
      "Whether this broker returns one retriable error to each librdkafka client after another broker has "
      "fallen silent, so that the client refreshes its metadata."};
  base::Key<std::string> demoted_brokers{
      this,
      kDemotedBrokers,
      "",
      {},
      base::Update::kClusterWide,
      "The active controller lists the demoted brokers here. Do not set it."};
};

}  // namespace penstock::health
