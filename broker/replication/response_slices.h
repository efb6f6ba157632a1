// Cuts the records of a Fetch response into slices that a follower can append one at a time.
//
// Threads: a pure function.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "broker/replication/types.h"
#include "kafka/messages/fetch_response.h"

namespace penstock::replication {

struct ResponseSlice {
  PartitionKey key;
  kafka::FetchResponse::PartitionData data;
  // The partition's previous slice ends at this offset. The first one starts at the fetch offset.
  std::optional<kafka::Offset> from;
};

// A slice has at most `bytes_max` of whole batches, or one batch. Whatever is not a whole batch stays at the
// end of its partition's last slice. Partitions without records stay in `response`, and the others leave it.
std::vector<ResponseSlice> take_slices(kafka::FetchResponse& response, std::size_t bytes_max);

}  // namespace penstock::replication
