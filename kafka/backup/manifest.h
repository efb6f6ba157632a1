// The manifest of a backup: a small JSON object that is written last, and whose presence makes the backup
// exist.
//
// Threads: values and pure functions.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <nlohmann/json_fwd.hpp>

#include "base/error.h"
#include "kafka/backup/contents.h"

namespace penstock::backup {

struct Manifest {
  std::string name;
  std::string id;  // IDs are never reused, and sort by the time at which their backups started.
  std::string cluster_id{};
  std::int64_t time_ms = 0;  // This is the time of the cut.
  std::int64_t duration_ms = 0;
  std::int64_t size_bytes = 0;
  std::int64_t uploaded_bytes = 0;
  std::int64_t topics = 0;
  std::int64_t partitions = 0;
  std::int64_t offsets = 0;  // This is the sum of each partition's end offset minus its start offset.
  std::int64_t groups = 0;
  std::int64_t users = 0;
  std::int64_t acls = 0;
  std::int64_t brokers = 0;
  std::int64_t replication_factor_max = 0;
  ObjectRef metadata{};
  ObjectRef history{};    // Its name is empty if the backup has none.
  std::string warning{};  // It is empty unless the backup lacks records of its cut.

  // These two are not stored. If `error` is set, the manifest is unreadable and only has its name and ID.
  std::string location{};
  std::string error{};

  friend bool operator==(const Manifest&, const Manifest&) = default;
};

std::string encode_manifest(const Manifest& manifest);
// ERRORS: kCorrupt, kUnsupported for a later format version.
base::Result<Manifest> decode_manifest(std::string_view text);

// Returns the JSON object that the admin API and the CLI show.
nlohmann::ordered_json describe_backup(const Manifest& manifest);

// Backups are named like Kubernetes resources. ERRORS: kInvalidArgument.
base::Result<> validate_backup_name(std::string_view name);

}  // namespace penstock::backup
