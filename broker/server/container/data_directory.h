// Finds the data directory of a container, and decides whether it may be formatted.
//
// Threads: pure functions of the Host.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/config.h"
#include "base/error.h"
#include "broker/server/container/host.h"

namespace penstock::server::env {

inline constexpr const char* kSingleNodeClusterId = "rCn_1SRmRfGByF9FXFZoVA";
// debezium/kafka keeps the data of each node in a subdirectory that is named after its ID.
inline constexpr const char* kDebeziumVolume = "/kafka/data";
inline constexpr const char* kDebeziumNodeId = "1";

enum class Style { kNone, kApache, kBitnami };

// Returns the directory for a config without log.dirs. Each image has its own default, so this is the one
// that holds data, else `log_dir` (the config log.dir) if set, else one on a volume that the user mounted,
// else Penstock's. `node_id` is empty if it is not configured.
// ERRORS: kConflict if several hold data; those of listing one, because it may hold data.
base::Result<std::string> choose_data_directory(const Host& host, const std::string& log_dir, Style style,
                                                const std::string& node_id);

// The image declares a volume at /var/lib/kafka/data. If the user mounts one above that path, the container
// engine puts an empty anonymous volume on top of it.
// ERRORS: kConflict if the config's data or metadata directory is in such an anonymous volume.
base::Result<> check_no_hidden_volume(const Host& host, const base::Properties& properties);

// What meta.properties says about a formatted directory.
struct Identity {
  std::string cluster_id;
  std::string node_id;
  // The node is the only voter of a static quorum (kraft.version 0).
  bool is_only_static_voter = false;
  // The node has been a broker.
  bool has_partitions = false;
};

// Returns nothing if the directory is missing or holds only unrelated files and those of an interrupted
// format. ERRORS: kConflict if it has subdirectories or Kafka's files but no meta.properties; kUnsupported
// for the directory of a ZooKeeper-mode broker; those of reading it.
base::Result<std::optional<Identity>> read_identity(const Host& host, const std::string& directory);

// wurstmeister/kafka keeps its data in /kafka/kafka-logs-HOSTNAME, and a new container has another host name.
// ERRORS: those of read_identity() for each such directory.
base::Result<> check_no_wurstmeister_data(const Host& host);

bool is_at_or_below(std::string_view path, std::string_view parent);

// Returns all mount points except those of anonymous volumes.
std::vector<std::string> user_mount_points(const Host& host);

// Returns whether the user mounted a file or directory at exactly this path.
bool is_mount_point(const Host& host, std::string_view path);

}  // namespace penstock::server::env
