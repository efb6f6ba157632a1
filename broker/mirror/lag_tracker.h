// Turns the offsets of a mirror's topics into their lag, and stores in each topic's configs what its leaders
// need to know of that.
//
// Threads: the reactor of the mirrors. Lifetime: the context outlives it.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/mirror/stall_detector.h"
#include "broker/mirror/sync_point.h"
#include "broker/mirror/topic_offsets.h"

namespace penstock::mirror {

class LagTracker {
 public:
  explicit LagTracker(const MirrorContext& context)
      : context_(context), stalls_(base::milliseconds(context.broker.config.stall_timeout_ms())) {}

  // The source's offsets were read after `time_ms`.
  void observe(const LocalTopics& local, const MirrorOffsets& offsets, std::int64_t time_ms);
  // Call this instead of observe() if the source cannot be reached. Every lag is then unknown.
  void observe_no_source();
  aio::Task<> store_progress(const LocalTopics& local) const;

  // Returns whether the last observation had the offsets of all partitions of the topic.
  bool is_measured(const std::string& topic) const { return measured_.contains(topic); }
  std::optional<Problem> stall_of(const std::string& topic) const { return stalls_.stall_of(topic); }

 private:
  void observe_topic(const LocalTopic& local, const TopicOffsets& offsets, std::int64_t time_ms);
  void estimate_time_left(std::int64_t time_ms);

  const MirrorContext& context_;
  StallDetector stalls_;
  std::set<std::string> measured_;
  std::map<base::Uuid, std::vector<SyncPoint>> sync_points_;  // Each partition of a fetched topic has one.
  std::deque<std::pair<std::int64_t, std::int64_t>> lags_;    // These are the last 12 times with their lags.
};

}  // namespace penstock::mirror
