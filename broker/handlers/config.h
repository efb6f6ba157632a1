// The keys that handlers read.
//
// Threads: loaded once, then read by any.
#pragma once

#include <cstdint>

#include "base/config.h"

namespace penstock::handlers {

struct HandlerConfig final : base::ConfigSection {
  base::Key<bool> auto_create_topics{
      this,
      "auto.create.topics.enable",
      true,
      {},
      base::Update::kReadOnly,
      "Make a topic when a client asks for the metadata of one that is not there."};
  base::Key<bool> delete_topics{this, "delete.topic.enable",   true,
                                {},   base::Update::kReadOnly, "Whether topics may be deleted."};
  base::Key<std::int32_t> described_partitions_max{
      this,
      "max.request.partition.size.limit",
      2000,
      {.min = 1},
      base::Update::kReadOnly,
      "The most partitions in one answer to DescribeTopicPartitions; whoever asked goes on from there."};
  base::Key<std::int32_t> mutation_windows{
      this,
      "controller.quota.window.num",
      11,
      {.min = 1},
      base::Update::kReadOnly,
      "What controller_mutation_rate gives in so many windows may be used at once."};
  base::Key<std::int32_t> mutation_window_seconds{this,
                                                  "controller.quota.window.size.seconds",
                                                  1,
                                                  {.min = 1},
                                                  base::Update::kReadOnly,
                                                  "The length of a window of controller_mutation_rate."};
};

}  // namespace penstock::handlers
