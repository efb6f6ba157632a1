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
      "Whether to create a topic automatically when a client requests metadata for one that does not exist."};
  base::Key<bool> delete_topics{this, "delete.topic.enable",   true,
                                {},   base::Update::kReadOnly, "Whether topics may be deleted."};
  base::Key<std::int32_t> described_partitions_max{
      this,
      "max.request.partition.size.limit",
      2000,
      {.min = 1},
      base::Update::kReadOnly,
      "The maximum number of partitions in one DescribeTopicPartitions response. Clients page through the "
      "rest."};
  base::Key<std::int32_t> mutation_windows{
      this,
      "controller.quota.window.num",
      11,
      {.min = 1},
      base::Update::kReadOnly,
      "The number of windows of unused controller_mutation_rate quota that a client may use in one burst."};
  base::Key<std::int32_t> mutation_window_seconds{
      this,
      "controller.quota.window.size.seconds",
      1,
      {.min = 1},
      base::Update::kReadOnly,
      "The length of each controller_mutation_rate quota window."};
};

}  // namespace penstock::handlers
