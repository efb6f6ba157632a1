// Reads the offsets of mirrored topics on both sides.
//
// Threads: the reactor of the mirrors.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "broker/mirror/mirror_context.h"
#include "broker/mirror/source_client.h"

namespace penstock::mirror {

// A negative offset is unknown. A partition that this cluster has yet to add ends at 0.
struct PartitionOffsets {
  std::int64_t source_start = -1;
  std::int64_t source_stable = -1;  // This and the local start are read only for a planned cutover.
  std::int64_t source_end = -1;
  std::int64_t local_start = -1;
  std::int64_t local_end = -1;  // This is the high watermark, which is read after the source's offsets.
  std::int64_t local_stable = -1;

  bool is_known() const { return source_start >= 0 && source_end >= 0 && local_end >= 0; }
  std::int64_t lag() const {
    return std::max<std::int64_t>(source_end - std::max(local_end, source_start), 0);
  }
};
using TopicOffsets = std::vector<PartitionOffsets>;

struct MirrorOffsets {
  std::map<std::string, TopicOffsets> topics;  // A topic whose source was replaced is absent.
  std::vector<std::string> uncopied;           // These selected topics of the source have no copy.
  base::Result<> source_outcome;               // This is the first error of a connection to the source.
};

// A topic that had no lag in `earlier` keeps its source's log starts from there, which saves the traffic of
// reading them. An outdated start can only overstate the lag.
aio::Task<MirrorOffsets> read_offsets(const MirrorContext& context, SourceClient& client,
                                      const SourceCluster& source, const LocalTopics& local,
                                      const MirrorOffsets& earlier, bool is_for_cutover);

}  // namespace penstock::mirror
