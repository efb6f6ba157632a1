#include "broker/remote/rsm_manifest.h"

#include <initializer_list>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/json_depth.h"
#include "base/json_string.h"
#include "broker/remote/object_names.h"

namespace penstock::remote {

namespace {

using Json = nlohmann::json;

// The plugin reads and caches a segment in chunks of this size. They do not change the object's bytes.
constexpr std::int32_t kChunkBytes = 4 << 20;

std::string range_json(const IndexRange& range) {
  return fmt::format(R"({{"position":{},"size":{}}})", range.position, range.size_bytes);
}

std::string segment_json(const SegmentMetadata& segment) {
  std::string epochs;
  for (const EpochStart& entry : segment.epochs)
    epochs += fmt::format(R"({}"{}":{})", epochs.empty() ? "" : ",", entry.epoch, entry.start);
  const TopicIdPartition& partition = segment.partition;
  return fmt::format(
      R"({{"remoteLogSegmentId":{{"topicIdPartition":{{"topicId":"{}","topicPartition":{{"topic":{},)"
      R"("partition":{}}}}},"id":"{}"}},"startOffset":{},"endOffset":{},"maxTimestampMs":{},"brokerId":{},)"
      R"("eventTimestampMs":{},"segmentLeaderEpochs":{{{}}}}})",
      partition.topic_id.to_string(), base::json_string(partition.topic), partition.partition,
      segment.id.to_string(), segment.start, segment.end - 1, segment.max_timestamp_ms, segment.broker,
      segment.event_timestamp_ms, epochs);
}

// Returns null if the path does not exist.
const Json& json_at(const Json& root, std::initializer_list<const char*> path) {
  static const Json kMissing;
  const Json* at = &root;
  for (const char* name : path) {
    const auto found = at->find(name);
    if (found == at->end()) return kMissing;
    at = &*found;
  }
  return *at;
}

base::Result<IndexRange> parse_range(const Json& root, const char* name) {
  const Json& position = json_at(root, {"segmentIndexes", name, "position"});
  const Json& size = json_at(root, {"segmentIndexes", name, "size"});
  const auto is_size = [](const Json& value) {
    return value.is_number_unsigned() && value.get<std::uint64_t>() <= INT32_MAX;
  };
  if (!is_size(position) || !is_size(size))
    return base::fail(base::Errc::kCorrupt, fmt::format("segmentIndexes.{} is missing or invalid", name));
  return IndexRange{position.get<std::int32_t>(), size.get<std::int32_t>()};
}

base::Result<> check_plain(const Json& root) {
  const auto unsupported = [](std::string_view what) {
    return base::fail(base::Errc::kUnsupported, fmt::format("{} is not supported", what));
  };
  if (json_at(root, {"version"}) != "1") return unsupported("a manifest version other than 1");
  if (json_at(root, {"compression"}) == true) return unsupported("the plugin's compression");
  if (!json_at(root, {"encryption"}).is_null()) return unsupported("the plugin's encryption");
  if (json_at(root, {"compression"}) != false)
    return base::fail(base::Errc::kCorrupt, "compression is missing or invalid");
  const Json& chunks = json_at(root, {"chunkIndex"});
  if (json_at(chunks, {"type"}) != "fixed" ||
      json_at(chunks, {"originalChunkSize"}) != json_at(chunks, {"transformedChunkSize"}))
    return unsupported("a chunk index of transformed chunks");
  return {};
}

base::Result<IndexLayout> parse_manifest(const SegmentMetadata& segment, std::string_view text) {
  if (text.size() > kManifestBytesMax || base::is_json_deeper_than(text))
    return base::fail(base::Errc::kCorrupt, "it is too large or too deeply nested");
  const Json root = Json::parse(text, nullptr, false);
  if (!root.is_object()) return base::fail(base::Errc::kCorrupt, "it is not a JSON object");
  TRY(check_plain(root));
  // The plugin does not need the id to read a manifest, so a missing one is accepted.
  const Json& id = json_at(root, {"remoteLogSegmentMetadata", "remoteLogSegmentId", "id"});
  if ((!id.is_null() && id != Json(segment.id.to_string())) ||
      json_at(root, {"chunkIndex", "originalFileSize"}) != segment.size_bytes)
    return base::fail(base::Errc::kCorrupt, "its segment id or size differs from the remote log metadata");
  IndexLayout layout;
  TRY_ASSIGN(layout.offsets, parse_range(root, "offset"));
  TRY_ASSIGN(layout.times, parse_range(root, "timestamp"));
  TRY_ASSIGN(layout.producer_snapshot, parse_range(root, "producerSnapshot"));
  TRY_ASSIGN(layout.leader_epochs, parse_range(root, "leaderEpoch"));
  if (!json_at(root, {"segmentIndexes", "transaction"}).is_null()) {
    TRY_ASSIGN(layout.transactions, parse_range(root, "transaction"));
  }
  return layout;
}

}  // namespace

std::string encode_manifest(const SegmentMetadata& segment, const IndexLayout& layout) {
  const std::int32_t final_chunk_bytes =
      segment.size_bytes == 0 ? 0 : (segment.size_bytes - 1) % kChunkBytes + 1;
  return fmt::format(
      R"({{"version":"1","chunkIndex":{{"type":"fixed","originalChunkSize":{},"originalFileSize":{},)"
      R"("transformedChunkSize":{},"finalTransformedChunkSize":{}}},"segmentIndexes":{{"offset":{},)"
      R"("timestamp":{},"producerSnapshot":{},"leaderEpoch":{},"transaction":{}}},"compression":false,)"
      R"("remoteLogSegmentMetadata":{}}})",
      kChunkBytes, segment.size_bytes, kChunkBytes, final_chunk_bytes, range_json(layout.offsets),
      range_json(layout.times), range_json(layout.producer_snapshot), range_json(layout.leader_epochs),
      layout.transactions ? range_json(*layout.transactions) : "null", segment_json(segment));
}

base::Result<IndexLayout> decode_manifest(const SegmentMetadata& segment, std::string_view text) {
  auto layout = parse_manifest(segment, text);
  if (layout) return layout;
  return base::fail(layout.error().context("Failed to read " + object_name(segment, ObjectKind::kManifest)));
}

}  // namespace penstock::remote
