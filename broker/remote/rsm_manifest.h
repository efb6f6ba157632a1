// The .rsm-manifest object, which says where each index is in the .indexes object.
//
// Source:  SegmentManifestV1 of Aiven's tiered storage plugin for Apache Kafka.
// Threads: These are pure functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/error.h"
#include "broker/remote/segment_metadata.h"

namespace penstock::remote {

// A manifest has about 20 bytes for each leader epoch of its segment, and 700 bytes besides.
inline constexpr std::size_t kManifestBytesMax = 1 << 20;

struct IndexRange {
  std::int32_t position = 0;
  std::int32_t size_bytes = 0;
  friend bool operator==(const IndexRange&, const IndexRange&) = default;
};

struct IndexLayout {
  IndexRange offsets;
  IndexRange times;
  IndexRange producer_snapshot;
  IndexRange leader_epochs;
  std::optional<IndexRange> transactions;
  friend bool operator==(const IndexLayout&, const IndexLayout&) = default;
};

std::string encode_manifest(const SegmentMetadata& segment, const IndexLayout& layout);

// ERRORS: kUnsupported (the plugin compressed or encrypted the segment, or wrote another version), kCorrupt
// (the manifest is malformed or does not describe `segment`). The error names the object.
base::Result<IndexLayout> decode_manifest(const SegmentMetadata& segment, std::string_view text);

}  // namespace penstock::remote
