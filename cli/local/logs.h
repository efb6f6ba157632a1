// Reads and bounds the log files of a local cluster.
//
// Threads: one; the calls block.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "cli/home/home.h"

namespace penstock::cli {

inline constexpr std::int64_t kLocalLogBytesMax = 16 << 20;

// Returns the lines that are appended to a file after this object was created.
class LogFollower {
 public:
  explicit LogFollower(std::string path);
  static LogFollower from_start(std::string path);

  // Returns the new complete lines, with control characters escaped, from at most the last 64 KiB.
  std::vector<std::string> read_lines();
  // Returns the path and the last new lines, to be appended to an error message.
  std::string excerpt();

 private:
  std::string path_;
  std::int64_t position_;
};

// Moves the last `bytes_max` bytes of each larger log of Penstock to NAME.log.1, and empties the log. The
// writers keep their descriptors, so a line that is written during the copy may be lost.
void rotate_logs(const LocalHome& home, std::int64_t bytes_max);

}  // namespace penstock::cli
