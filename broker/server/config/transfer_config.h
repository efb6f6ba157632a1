// The broker config of the memory that bulk transfers share.
//
// Threads: It is loaded once, and then read by any thread.
#pragma once

#include <cstdint>

#include "base/config.h"
#include "base/transfer/budget.h"
#include "base/tuning_key.h"

namespace penstock::server {

struct TransferConfig final : base::ConfigSection {
  base::TuningKey<std::int64_t> memory_bytes{this,
                                             "penstock.transfer.memory.bytes",
                                             transfer::Budget::kDefaultBytes,
                                             {.min = 1 << 20},
                                             base::Update::kReadOnly,
                                             "The memory that mirrors, backups, restores and reads from "
                                             "remote storage share for the bytes that they have in flight."};
};

}  // namespace penstock::server
