#include "cli/reassign/directories.h"

#include <thread>

#include <fmt/format.h>

#include "base/clock.h"
#include "cli/framework/output.h"

namespace penstock::reassign {

using base::Errc;
using base::fail;
using base::Result;
using cli::print_out;

// A broker takes a directory for a replica only once it has heard that the replica is its own.
Result<> move_directories(BlockingAdmin& admin, Directories left, std::int64_t timeout_ms) {
  const base::SystemClock clock;
  const base::MonoTime deadline = clock.now() + base::milliseconds(timeout_ms);
  for (;;) {
    std::vector<std::string> waiting;
    for (auto& [id, wanted] : left) {
      if (wanted.empty()) continue;
      TRY_ASSIGN(const auto started, ask_for_directories(admin, id, wanted));
      for (const TopicPartition& where : started) {
        print_out("Successfully started moving log directory to {} for replica {} with broker {} \n",
                  wanted.extract(where).mapped(), where.to_string(), id);
      }
      for (const auto& [where, path] : wanted) waiting.push_back(fmt::format("{}-{}", where.to_string(), id));
    }
    if (waiting.empty()) return {};
    if (clock.now() >= deadline) {
      return fail(Errc::kTimedOut,
                  fmt::format("Timed out before log directory move{} could be started for: {}",
                              waiting.size() == 1 ? "" : "s", fmt::join(waiting, ",")));
    }
    std::this_thread::sleep_for(base::milliseconds(100));
  }
}

Result<DirectoryStates> read_directory_states(BlockingAdmin& admin, const Directories& directories,
                                              const std::set<std::int32_t>& live) {
  DirectoryStates states;
  for (const auto& [id, wanted] : directories) {
    std::set<TopicPartition> partitions;
    for (const auto& [where, path] : wanted) partitions.insert(where);
    std::map<TopicPartition, Place> places;
    if (live.contains(id)) {
      TRY_ASSIGN(places, read_places(admin, id, partitions));
    }
    for (const auto& [where, path] : wanted) {
      const auto& [now, future] = places[where];
      const std::string name = where.to_string();
      std::string& line = states.lines.emplace_back();
      if (now.empty()) {
        states.is_one_missing = true;
        line = fmt::format(
            "Partition {} is not found in any live log dir on broker {}. There is likely an offline log "
            "directory on the broker.",
            name, id);
      } else if (!future.empty()) {
        states.moving_from[id][where] = now;
        line = future == path
                   ? fmt::format("Reassignment of replica {}-{} is still in progress.", name, id)
                   : fmt::format("Partition {} on broker {} is being moved to log dir {} instead of {}.",
                                 name, id, future, path);
      } else if (now == path) {
        line = fmt::format("Reassignment of replica {}-{} completed successfully.", name, id);
      } else {
        line = fmt::format("Partition {} on broker {} is not being moved from log dir {} to {}.", name, id,
                           now, path);
      }
    }
  }
  return states;
}

}  // namespace penstock::reassign
