// What consumers can read from a partition, for comparing a restored topic with its source.
//
// Threads: one.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/client.h"

namespace penstock::sim {

struct LogContents {
  struct Entry {
    enum class Kind : std::uint8_t { kPlain, kTransactional, kCommit, kAbort };
    std::int64_t offset = 0;
    std::int64_t timestamp = 0;
    std::int64_t producer = -1;
    Kind kind = Kind::kPlain;
    std::size_t hash = 0;  // This covers the key and the value.
    // These are -1 unless the key or the value is a number of 8 bytes.
    std::int64_t key = -1;
    std::int64_t value = -1;

    friend bool operator==(const Entry&, const Entry&) = default;
  };

  std::int64_t start = 0;
  std::int64_t end = 0;
  std::int64_t last_stable = 0;
  std::vector<Entry> entries;

  // Returns the log as of the time. It keeps everything up to its last marker of that time, and then ends
  // before its first entry with a later timestamp.
  LogContents until(std::int64_t time_ms) const;
  // Returns the records outside of transactions and in committed ones, without their producers.
  std::vector<Entry> committed() const;
  // Returns how `restored` differs from this source, or an empty string.
  std::string difference(const LogContents& restored) const;

  friend bool operator==(const LogContents&, const LogContents&) = default;
};

// Each makes one attempt. The first one returns only the start and the end.
aio::Task<std::optional<LogContents>> read_log_offsets(Client& client, std::string topic, int partition);
aio::Task<std::optional<LogContents>> read_log_contents(Client& client, std::string topic, int partition);

}  // namespace penstock::sim
