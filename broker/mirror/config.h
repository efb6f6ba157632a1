// The broker configs of mirrors.
//
// Threads: It is loaded once, and then read by any thread.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/config.h"
#include "base/tuning_key.h"

namespace penstock::mirror {

struct MirrorConfig final : base::ConfigSection {
  base::TuningKey<std::int32_t> sync_interval_ms{this,
                                                 "penstock.mirror.sync.interval.ms",
                                                 5000,
                                                 {.min = 50},
                                                 base::Update::kReadOnly,
                                                 "How often a mirror checks its source's topics, offsets and "
                                                 "groups. It checks configs and ACLs every sixth time."};
  base::TuningKey<std::int32_t> quiet_ms{
      this,
      "penstock.mirror.cutover.quiet.ms",
      15000,
      {.min = 0},
      base::Update::kReadOnly,
      "How long the source's end offsets and group offsets must stay the same before a planned cutover."};
  base::TuningKey<std::int32_t> stall_timeout_ms{
      this,
      "penstock.mirror.stall.timeout.ms",
      60000,
      {.min = 1},
      base::Update::kReadOnly,
      "How long a mirrored partition may be behind without progress before its topic reports CopyStalled."};
  base::TuningKey<std::vector<std::string>> oauth_allowed_urls{
      this,
      "penstock.mirror.oauth.allowed.urls",
      {},
      {},
      base::Update::kReadOnly,
      "The exact URLs of the OAuth token endpoints that mirrors may call."};
  base::TuningKey<std::vector<std::string>> aws_allowed_hosts{
      this,
      "penstock.mirror.aws.allowed.hosts",
      {},
      {},
      base::Update::kReadOnly,
      "The host names of the MSK brokers to which mirrors may authenticate with this broker's AWS identity. "
      "In a name, * matches any text."};
  base::TuningKey<std::string> aws_credentials{
      this,
      "penstock.mirror.aws.credentials",
      "web-identity",
      {.one_of = {"web-identity", "pod-identity", "environment"}},
      base::Update::kReadOnly,
      "The source of this broker's AWS identity for mirrors. No other source is tried if it fails."};
};

}  // namespace penstock::mirror
