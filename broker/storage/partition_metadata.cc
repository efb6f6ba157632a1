#include "broker/storage/partition_metadata.h"

#include <fmt/format.h>

#include "broker/storage/flipped_bit.h"

namespace penstock::storage {

std::string format_partition_metadata(const base::Uuid& topic_id) {
  return fmt::format("version: 0\ntopic_id: {}", topic_id.to_string());
}

base::Result<base::Uuid> parse_partition_metadata(std::string_view text) {
  constexpr std::string_view kTopicId = "topic_id: ";
  const std::size_t at = text.find(kTopicId);
  if (!text.starts_with("version: 0\n") || at == std::string_view::npos)
    return base::fail(base::Errc::kCorrupt, "partition.metadata is malformed");
  const std::string_view rest = text.substr(at + kTopicId.size());
  return base::Uuid::parse(rest.substr(0, rest.find('\n')));
}

base::Result<bool> correct_partition_metadata(base::Disk& disk, const std::string& directory,
                                              const base::Uuid& topic_id) {
  const std::string path = fmt::format("{}/{}", directory, kPartitionMetadataFile);
  const auto content = base::read_file(disk, path, 4096);
  if (!content && content.error().code() == base::Errc::kNotFound) return false;
  if (!content) return base::fail(content.error());
  const std::string expected = format_partition_metadata(topic_id);
  if (!differ_in_one_bit(base::as_text(*content), expected)) return false;
  TRY(base::write_file_atomically(disk, path, base::as_bytes(expected)));
  report_correction(path);
  return true;
}

}  // namespace penstock::storage
