#include "broker/remote/object_names.h"

#include <string_view>
#include <utility>

#include <fmt/format.h>

namespace penstock::remote {

namespace {

constexpr std::array<std::string_view, kObjectKinds.size()> kObjectSuffixes = {".log", ".indexes",
                                                                               ".rsm-manifest"};

}  // namespace

std::string partition_folder(const TopicIdPartition& partition) {
  return fmt::format("{}-{}/{}/", partition.topic, partition.topic_id.to_string(),
                     partition.partition.value());
}

std::string first_object_name(const TopicIdPartition& partition, Offset offset) {
  return fmt::format("{}{:020}", partition_folder(partition), offset.value());
}

std::string object_name(const SegmentMetadata& segment, ObjectKind kind) {
  return fmt::format("{}-{}{}", first_object_name(segment.partition, segment.start), segment.id.to_string(),
                     kObjectSuffixes.at(std::to_underlying(kind)));
}

bool is_manifest_name(std::string_view name) {
  return name.ends_with(kObjectSuffixes.at(std::to_underlying(ObjectKind::kManifest)));
}

}  // namespace penstock::remote
