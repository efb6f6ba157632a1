// Decides how many connections a mirror has to each broker of its source, and which partitions each fetches.
//
// A connection carries at most the source's send buffer in each round trip, so each partition that is behind
// gets its own, as far as the bytes in flight allow. A partition that moves must compare its last records
// again, so as few as possible do.
//
// Threads: a deterministic value.
#pragma once

#include <cstdint>
#include <map>
#include <span>

#include "base/clock.h"
#include "kafka/ids.h"

namespace penstock::mirror {

// These stay open, so that one fetches while the other appends. Channels are numbered from 1.
inline constexpr int kPermanentChannels = 2;
inline constexpr int kChannelsPerBrokerMax = 32;
inline constexpr std::int64_t kRequestBytesMin = 64 << 10;

struct ChannelUser {
  kafka::NodeId broker = kafka::kNoNode;
  bool is_behind = false;
  int channel = 0;  // It is 0 until the partition has one.
};

class ChannelPlanner {
 public:
  // Returns how many bytes all requests together would ask for if there were no limit.
  std::int64_t observe(std::span<const ChannelUser> users, base::MonoTime now);
  // Sets the channels of the users that were last observed.
  void assign(std::span<ChannelUser> users, std::int64_t allowed_bytes);
  // Returns the size of a request to the broker, as of the last assignment.
  std::int64_t request_bytes(kafka::NodeId broker) const;

  // Call it if a response was larger than its request, because the source returns at least one batch. Each
  // channel then counts as that large for a while.
  void on_large_batch(std::int64_t bytes, base::MonoTime now);
  // Call it if a channel cannot connect. The broker may limit its connections, so it gets fewer for a while.
  void on_refused(kafka::NodeId broker, int channel, base::MonoTime now);

 private:
  struct Broker {
    int partitions = 0;
    int behind = 0;
    int wanted = 0;
    int channels = 0;
    base::MonoTime may_close_at{};
    int channels_max = kChannelsPerBrokerMax;
    base::MonoTime limited_until{};

    bool is_busy() const { return behind > 0 || wanted > kPermanentChannels; }
  };

  std::map<kafka::NodeId, Broker> brokers_;
  // These count the wanted channels, and size the requests, of busy and of idle brokers.
  std::int64_t busy_channels_ = 0;
  std::int64_t idle_channels_ = 0;
  std::int64_t busy_request_bytes_ = 0;
  std::int64_t idle_request_bytes_ = 0;
  std::int64_t large_batch_bytes_ = 0;
  base::MonoTime large_batch_until_{};
};

}  // namespace penstock::mirror
