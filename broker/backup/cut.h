// Takes the cut of a backup: an end offset for every partition, such that each committed transaction has all
// of its markers below them or none.
//
// All brokers delay commits, the commits that were under way finish, and the high watermarks are read. Those
// of __consumer_offsets are read first, so that no committed offset is ahead of the data. The others follow
// in the stages of a CutOrder.
//
// Threads: one reactor.
#pragma once

#include <cstdint>
#include <vector>

#include "base/random.h"
#include "broker/backup/cluster_state.h"
#include "broker/backup/cut_order.h"

namespace penstock::backup {

struct CutPartition {
  TopicPartition partition;
  std::int32_t leader_epoch = 0;
  std::int64_t start_offset = 0;
  std::int64_t end_offset = 0;
};

struct Cut {
  metadata::ImagePtr image;
  std::int64_t time_ms = 0;
  std::vector<CutPartition> data{};  // These are in the order of user_topics().
  std::vector<CutPartition> offsets{};
};

aio::Task<base::Result<Cut>> take_cut(ClusterClient& cluster, const CutOrder& order, base::Random& random);

// Returns whether the topic has the same leader epochs in both images, or is in neither.
bool has_same_leaders(const metadata::MetadataImage& before, const metadata::MetadataImage& after,
                      std::string_view topic);

}  // namespace penstock::backup
