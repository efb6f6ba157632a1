// The broker configs of mirrors.
//
// Threads: It is loaded once, and then read by any thread.
#pragma once

#include <cstdint>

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
};

}  // namespace penstock::mirror
