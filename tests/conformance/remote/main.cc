// Prints random remote log metadata records for CompareRecords.java, one a line: the encoded value, a number
// of metadata partitions, the partition that we choose, and the fields. Each record must decode to itself.
#include <algorithm>
#include <cstdio>
#include <string>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/random.h"
#include "broker/remote/metadata_records.h"

namespace penstock::remote {
namespace {

std::string hex(base::ByteSpan bytes) { return fmt::format("x{:02x}", fmt::join(bytes, "")); }

SegmentMetadata random_segment(base::Random& random) {
  const auto number = [&random](std::uint64_t bound) {
    return static_cast<std::int32_t>(random.below(bound));
  };
  SegmentMetadata segment{.partition = {std::string(1 + random.below(249), 't'),
                                        {random.next(), random.next()},
                                        kafka::PartitionId(number(100'000))},
                          .id = base::Uuid::random(random),
                          .start = Offset(static_cast<std::int64_t>(random.below(1ULL << 50))),
                          .broker = kafka::NodeId(number(5000)),
                          .max_timestamp_ms = static_cast<std::int64_t>(random.below(1ULL << 42)) - 1,
                          .event_timestamp_ms = static_cast<std::int64_t>(random.below(1ULL << 42)),
                          .size_bytes = number(INT32_MAX),
                          .state = static_cast<SegmentState>(number(4)),
                          .is_transaction_index_empty = number(2) == 0};
  segment.end = segment.start;
  LeaderEpoch epoch{-1};
  for (int epochs = 1 + number(20); epochs > 0; --epochs) {
    epoch += 1 + number(50);
    segment.epochs.push_back({epoch, segment.end});
    segment.end += 1 + number(1000);
  }
  if (number(2) == 0) segment.custom_metadata = base::Bytes(random.below(129), 0xa5);
  return segment;
}

bool print(const MetadataRecord& record, const SegmentMetadata& segment, base::Random& random,
           const std::string& own_fields) {
  const auto bytes = encode_record(record);
  if (!bytes) return false;
  const auto decoded = decode_record(*bytes);
  const auto count = static_cast<std::int32_t>(1 + random.below(100));
  const TopicIdPartition& partition = segment.partition;
  fmt::print("{} {} {} {} {} {} {} {} {} {} {}\n", hex(*bytes), count, metadata_partition(partition, count),
             partition.topic, partition.topic_id.to_string(), partition.partition, segment.id.to_string(),
             segment.broker, segment.event_timestamp_ms,
             segment.custom_metadata ? hex(*segment.custom_metadata) : "null", own_fields);
  return decoded && *decoded == record;
}

bool print_records(base::Random& random) {
  const SegmentMetadata segment = random_segment(random);
  std::string fields = fmt::format("segment {} {} {} {} {} {}", std::to_underlying(segment.state),
                                   segment.start, segment.end - 1, segment.max_timestamp_ms,
                                   segment.size_bytes, segment.is_transaction_index_empty);
  for (const EpochStart& entry : segment.epochs) fields += fmt::format(" {} {}", entry.epoch, entry.start);
  const SegmentUpdate update = update_of(segment, segment.state, segment.broker, segment.event_timestamp_ms);
  const PartitionDeletion deletion{segment.partition, segment.broker, segment.event_timestamp_ms,
                                   static_cast<PartitionDeletionState>(random.below(3))};
  return print(segment, segment, random, fields) &&
         print(update, segment, random, fmt::format("update {}", std::to_underlying(update.state))) &&
         print(deletion, segment, random, fmt::format("deletion {}", std::to_underlying(deletion.state)));
}

}  // namespace
}  // namespace penstock::remote

int main() {
  penstock::base::SeededRandom random(405);
  for (int i = 0; i < 500; ++i) {
    if (penstock::remote::print_records(random)) continue;
    fmt::print(stderr, "A record of round {} did not decode to itself\n", i);
    return 1;
  }
  return 0;
}
