// Copies the partitions of one mirror that this broker leads. It follows the leaderships on both sides, and
// runs two FetchChannels for each broker of the source, so that one fetches while the other appends.
//
// Threads: the reactor of the mirrors. Lifetime: stop() before destruction.
// Bounds: All requests together ask for 12 MiB, but each for at least 1 MiB unless the mirror is throttled.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "broker/mirror/disk_budget.h"
#include "broker/mirror/fetch_channel.h"
#include "broker/mirror/local_topic.h"
#include "kafka/mirror/spec.h"

namespace penstock::mirror {

class Fetcher {
 public:
  Fetcher(const BrokerContext& context, std::string mirror, Spec spec, SourceSettings source);

  void start();
  aio::Task<> stop();

 private:
  using ChannelId = std::pair<kafka::NodeId, int>;
  static ChannelId channel_of(const LedPartition& led);

  aio::Task<> run();
  void follow_image();
  aio::Task<> find_source_leaders();
  aio::Task<> stop_topics();
  aio::Task<> run_channel(ChannelId id);
  std::int32_t request_bytes() const;
  void throttle(std::int64_t bytes);

  const BrokerContext& context_;
  const std::string mirror_;
  const Spec spec_;
  aio::CancelSource stopping_;
  const ClusterClient cluster_;
  SourceClient source_;
  DiskBudget disk_{cluster_};
  metadata::ImagePtr image_;
  LocalTopics topics_;  // These have a partition in `led_`.
  std::map<replication::PartitionKey, std::shared_ptr<LedPartition>> led_;
  std::set<ChannelId> channels_;  // These are running.
  base::MonoTime throttled_until_{};
  aio::Gate gate_;
};

}  // namespace penstock::mirror
