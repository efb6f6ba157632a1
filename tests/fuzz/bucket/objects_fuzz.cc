// Decodes any bytes as an object of a backup or of tiered storage. The first byte selects the kind.
// What decodes must come back from its own encoding.
#include <array>

#include "base/assert.h"
#include "broker/remote/metadata_records.h"
#include "broker/remote/rsm_manifest.h"
#include "broker/remote/segment_indexes.h"
#include "kafka/backup/contents.h"
#include "kafka/backup/history.h"
#include "kafka/backup/manifest.h"
#include "tests/fuzz/run_input.h"
#include "tests/fuzz/seeds.h"

namespace penstock::testing {
namespace {

using kafka::LeaderEpoch;
using kafka::Offset;

enum Kind : std::uint8_t {
  kContents,
  kIndex,
  kHistory,
  kManifest,
  kRecord,
  kSegmentManifest,
  kIndexes,
  kKinds
};

remote::SegmentMetadata segment() {
  return {.partition = {"orders", {1, 2}, kafka::PartitionId(0)},
          .id = {3, 4},
          .start = Offset(100),
          .end = Offset(200),
          .broker = kafka::NodeId(1),
          .max_timestamp_ms = 1000,
          .epochs = {{LeaderEpoch(2), Offset(100)}},
          .size_bytes = 10'000};
}

template <typename Decode, typename Encode>
void round_trip(base::ByteSpan bytes, Decode decode, Encode encode) {
  const auto value = decode(bytes);
  if (!value) return;
  const auto again = decode(encode(*value));
  BASE_ASSERT(again && *again == *value, "a value changed when it was encoded and decoded");
}

void read_indexes(const remote::IndexLayout& layout, base::ByteSpan object) {
  if (const auto indexes = remote::decode_indexes(segment(), layout, object)) {
    for (const std::int64_t position :
         {indexes->position_of(Offset(150)), indexes->position_of_time(500, Offset(100))})
      BASE_ASSERT(position >= 0 && position <= segment().size_bytes, "an index points outside its segment");
  }
  (void)remote::decode_start(segment(), layout, object);
}

remote::IndexFiles index_files() {
  base::ByteWriter offsets;
  base::ByteWriter times;
  offsets.write_int32(10);
  offsets.write_int32(4096);
  times.write_int64(400);
  times.write_int32(10);
  storage::AbortedList aborted;
  aborted.push_back({kafka::ProducerId(1), Offset(110), Offset(120), Offset(121)});
  // The producer snapshot has version 1, its checksum, and no entries.
  return {offsets.take(),
          times.take(),
          {0, 1, 0x48, 0x67, 0x4b, 0xc7, 0, 0, 0, 0},
          prefixed({}, base::as_bytes("0\n1\n2 100\n")),
          storage::encode_aborted(aborted)};
}

}  // namespace

void run_input(base::ByteReader& input) {
  const int kind = input.read_uint8() % kKinds;
  const base::ByteSpan bytes = input.rest();
  if (kind == kContents) round_trip(bytes, backup::decode_contents, backup::encode_contents);
  if (kind == kIndex) round_trip(bytes, backup::decode_index, backup::encode_index);
  if (kind == kHistory) round_trip(bytes, backup::decode_history, backup::encode_history);
  if (kind == kManifest) {
    if (const auto manifest = backup::decode_manifest(base::as_text(bytes)))
      BASE_ASSERT(backup::decode_manifest(backup::encode_manifest(*manifest)) == *manifest,
                  "a manifest changed");
  }
  if (kind == kRecord) (void)remote::decode_record(bytes);
  if (kind == kSegmentManifest) {
    if (const auto layout = remote::decode_manifest(segment(), base::as_text(bytes)))
      read_indexes(*layout, remote::pack_indexes(index_files())->bytes);
  }
  if (kind == kIndexes) {
    const auto object = remote::pack_indexes(
        {take_part(input), take_part(input), take_part(input), take_part(input), take_part(input)});
    read_indexes(object->layout, object->bytes);
  }
}

std::vector<base::Bytes> make_seeds() {
  const backup::ObjectRef object{"name", 10, std::string(64, 'a')};
  const backup::Contents contents{.topics = {{.name = "orders",
                                              .id = "id",
                                              .configs = {{"retention.ms", "1"}},
                                              .partitions = {{0, 5, 10, object}}}},
                                  .groups = {{.id = "readers", .offsets = {{"orders", 0, 3}}}},
                                  .settings = {"record"}};
  const backup::History history{
      .series = {{.group = "readers", .topic = "orders", .commits = {{.offset = 3}}}},
      .mirrored_topics = {{.name = "orders"}},
      .unfinished_topics = {"other"}};
  const remote::IndexFiles files = index_files();
  base::Bytes indexes = {kIndexes};
  for (const auto& file :
       {files.offsets, files.times, files.producer_snapshot, files.leader_epochs, files.transactions})
    append_part(indexes, file);
  const remote::SegmentUpdate update =
      update_of(segment(), remote::SegmentState::kCopyFinished, kafka::NodeId(1), 1);
  return {
      prefixed({kContents}, backup::encode_contents(contents)),
      prefixed({kIndex}, backup::encode_index({{.start_offset = 0, .end_offset = 5, .object = object}})),
      prefixed({kHistory}, backup::encode_history(history)),
      text_seed(kManifest, backup::encode_manifest(
                               {.name = "nightly", .id = "1", .metadata = object, .history = object})),
      prefixed({kRecord}, remote::encode_record(segment()).value()),
      prefixed({kRecord}, remote::encode_record(update).value()),
      text_seed(kSegmentManifest, remote::encode_manifest(segment(), remote::pack_indexes(files)->layout)),
      indexes};
}

}  // namespace penstock::testing
