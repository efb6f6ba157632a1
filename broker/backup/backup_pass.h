// One pass of a backup: it takes a cut, and copies the partitions and the committed offsets below it.
//
// Threads: one reactor. The arguments outlive the call.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "broker/backup/job_context.h"
#include "broker/backup/partition_copy.h"
#include "kafka/backup/lock.h"

namespace penstock::backup {

// This maps the folder of a partition to its latest copy.
using PreviousCopies = std::map<std::string, PreviousCopy>;

struct PassResult {
  metadata::ImagePtr image;
  std::int64_t time_ms = 0;
  Contents contents{};
  History history{};
  // If this is set, the contents are incomplete and must not become a backup.
  std::optional<base::Error> outdated{};
  // If this is set, it names records that were deleted between the cut and their copy.
  std::string deleted_records{};
};

// It adds each finished copy to `copies`, so that another pass uploads only what is new.
aio::Task<base::Result<PassResult>> run_pass(JobContext& job, Lock& lock, std::string tag,
                                             PreviousCopies& copies);

}  // namespace penstock::backup
