// Copies one partition of a cut to the bucket. It uploads only the chunks that the previous backup lacks.
//
// Threads: one reactor.
// Memory: the partition's index, the uploads that the bucket's window admits, and, during its turn, one
// chunk and one fetch response.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "broker/backup/cut_reader.h"
#include "broker/backup/partition_turns.h"
#include "kafka/backup/repository.h"

namespace penstock::backup {

struct PreviousCopy {
  PartitionEntry entry;
  bool was_compacted = false;
};

struct CopyOrder {
  ClusterClient& cluster;
  Bucket& bucket;
  Progress& progress;
  PartitionTurns& turns;
  const CutPartition& cut;
  bool is_compacted = false;
  std::string folder;
  std::string tag;  // It makes the names of new objects unique.
  std::optional<PreviousCopy> previous;
  // It renews the job's lock and hold, and is called after every fetch and upload.
  std::function<aio::Task<base::Result<>>()> renew;
};

// The start offset is above the cut's if records were deleted meanwhile. ERRORS: also those of CutReader.
aio::Task<base::Result<PartitionEntry>> copy_partition(CopyOrder order);

}  // namespace penstock::backup
