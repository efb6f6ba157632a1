#include "broker/replication/response_slices.h"

#include <utility>

#include "kafka/record_batch.h"

namespace penstock::replication {

namespace {

void cut_partition(ResponseSlice rest, std::size_t bytes_max, std::vector<ResponseSlice>& slices) {
  const base::ByteSpan records = rest.data.records->bytes;
  kafka::BatchCursor cursor(records);
  std::size_t start = 0;
  std::optional<kafka::Offset> previous_end;
  for (auto batch = cursor.next(); batch && *batch; batch = cursor.next()) {
    if (previous_end && cursor.position() - start > bytes_max) {
      const std::size_t end = cursor.position() - (*batch)->bytes().size();
      slices.emplace_back(rest).data.records->bytes = records.subspan(start, end - start);
      rest.from = previous_end;
      start = end;
    }
    previous_end = (*batch)->next_offset();
  }
  rest.data.records->bytes = records.subspan(start);
  slices.push_back(std::move(rest));
}

}  // namespace

std::vector<ResponseSlice> take_slices(kafka::FetchResponse& response, std::size_t bytes_max) {
  std::vector<ResponseSlice> slices;
  if (response.error_code != 0) return slices;
  for (auto& topic : response.responses) {
    std::erase_if(topic.partitions, [&](const kafka::FetchResponse::PartitionData& data) {
      if (!data.records || data.records->bytes.empty()) return false;
      const PartitionKey key{topic.topic_id, kafka::PartitionId(data.partition_index)};
      cut_partition({key, data, std::nullopt}, bytes_max, slices);
      return true;
    });
  }
  return slices;
}

}  // namespace penstock::replication
