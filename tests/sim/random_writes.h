// Writes for the scenarios that compare a copy of a topic with its source.
//
// Threads: the client's reactor.
#pragma once

#include <cstdint>
#include <string>

#include "tests/sim/client.h"

namespace penstock::sim {

// Writes to partition 0, and returns whether the leader has acknowledged the batch. One record in five is a
// tombstone.
aio::Task<bool> produce_once(Client& client, std::string topic, std::size_t value_bytes);
// Does the same with this batch, after the client has refreshed the topic.
aio::Task<bool> produce_batch(Client& client, std::string topic, base::Bytes batch);
aio::Task<> produce_batches(Client& client, std::string topic, int batches, std::size_t value_bytes);
// Writes to both partitions of the topic "ledger". The last transaction stays open in half of the calls.
aio::Task<> transact(Client& client, std::string id);
// Makes one attempt, in partition 0.
aio::Task<> delete_records_below(Client& client, std::string topic, std::int64_t offset);

}  // namespace penstock::sim
