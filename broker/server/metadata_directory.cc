#include "broker/server/metadata_directory.h"

#include <algorithm>

#include <fmt/format.h>

#include "broker/storage/log_directory.h"

namespace penstock::server {

using base::Errc;

base::Result<> check_metadata_directory(base::Disk& disk, const std::string& data,
                                        const std::string& metadata) {
  if (metadata == data) return {};
  const auto node = storage::read_meta_properties(disk, data);
  if (!node) return {};
  const auto found = storage::read_meta_properties(disk, metadata);
  if (!found && found.error().code() == Errc::kNotFound) {
    return base::fail(
        Errc::kInvalidArgument,
        fmt::format(
            "config metadata.log.dir: {} is not formatted. Look whether its volume is mounted and its "
            "name is right. If its content is lost, or it is to be new, run: penstock-broker format "
            "--config FILE --cluster-id {} --no-initial-controllers --ignore-formatted",
            metadata, node->cluster_id));
  }
  if (!found) return base::fail(found.error());
  if (found->node_id != node->node_id || found->cluster_id != node->cluster_id) {
    return base::fail(
        Errc::kInvalidArgument,
        fmt::format("config metadata.log.dir: {} was formatted for node {} of cluster {}, and {} for node {} "
                    "of cluster {}",
                    metadata, found->node_id, found->cluster_id, data, node->node_id, node->cluster_id));
  }
  const std::string other = fmt::format("{}/{}", data, storage::kMetadataPartitionDirectory);
  // The same directory may have two names.
  if (found->directory_id == node->directory_id || !disk.exists(other)) return {};
  return base::fail(
      Errc::kInvalidArgument,
      fmt::format("config metadata.log.dir: the metadata log would be in {}, and there is one in "
                  "{} too. Leave the key out to go on with that one; or move it away",
                  metadata, other));
}

base::Result<bool> has_partition_logs(base::Disk& disk, const std::string& data) {
  TRY_ASSIGN(const auto entries, disk.list(data));
  return std::ranges::any_of(entries, [&](const base::DirectoryEntry& entry) {
    return entry.is_directory && entry.name != storage::kMetadataPartitionDirectory &&
           disk.exists(fmt::format("{}/{}/partition.metadata", data, entry.name));
  });
}

}  // namespace penstock::server
