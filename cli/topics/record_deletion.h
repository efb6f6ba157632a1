// Deletes the records of partitions before given offsets, wherever their leaders move meanwhile.
//
// Threads: the client's reactor.
#pragma once

#include <cstdint>
#include <map>

#include "base/aio/reactor.h"
#include "kafka/client/admin_client.h"

namespace penstock::cli {

// Each partition has its new log start offset, or the reason why its records may not have been deleted.
using DeletionResults = std::map<view::TopicPartition, base::Result<std::int64_t>>;

// An offset of -1 means the high watermark. It retries for up to `call_timeout`.
aio::Task<DeletionResults> delete_records(kafka::AdminClient& admin, aio::Reactor& reactor,
                                          view::Offsets offsets, base::Duration request_timeout,
                                          base::Duration call_timeout);

}  // namespace penstock::cli
