#include "broker/remote/object_names.h"

#include <string_view>
#include <utility>

#include <fmt/format.h>

namespace penstock::remote {

std::string object_name(const SegmentMetadata& segment, ObjectKind kind) {
  constexpr std::array<std::string_view, kObjectKinds.size()> kSuffixes = {"log", "indexes", "rsm-manifest"};
  const TopicIdPartition& partition = segment.partition;
  return fmt::format("{}-{}/{}/{:020}-{}.{}", partition.topic, partition.topic_id.to_string(),
                     partition.partition.value(), segment.start.value(), segment.id.to_string(),
                     kSuffixes.at(std::to_underlying(kind)));
}

}  // namespace penstock::remote
