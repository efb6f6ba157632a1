// How a partition is, by the metadata alone.
//
// Threads: pure functions.
#pragma once

#include <algorithm>

#include "broker/metadata/image.h"
#include "broker/metadata/min_isr.h"

namespace penstock::metrics {

struct Standing {
  bool is_under_replicated = false;  // Replicas that a reassignment only adds are not missed yet.
  bool is_under_min_isr = false;
  bool is_at_min_isr = false;
  bool is_led_by_preferred = false;
};

// visit(topic, index, partition, standing) for each.
template <typename Visit>
void for_each_partition(const metadata::MetadataImage& image, const metadata::BrokerConfigView& configs,
                        Visit visit) {
  const std::int32_t common_min_isr = metadata::min_isr_of(configs, image, "");
  image.for_each_topic([&](const metadata::Topic& topic) {
    const std::int32_t asked = metadata::min_isr_of(configs, image, topic.name, common_min_isr);
    for (std::int32_t i = 0; i < topic.partition_count(); ++i) {
      const metadata::Partition* at = topic.partition(kafka::PartitionId(i));
      if (at == nullptr || at->replicas.empty()) continue;
      const std::size_t min_isr = metadata::effective_min_isr(asked, at->replicas.size());
      visit(topic, i, *at,
            Standing{.is_under_replicated = at->isr.size() < at->replicas.size() - at->adding_replicas.size(),
                     .is_under_min_isr = at->isr.size() < min_isr,
                     .is_at_min_isr = at->isr.size() == min_isr,
                     .is_led_by_preferred = at->leader == at->replicas.front()});
    }
  });
}

}  // namespace penstock::metrics
