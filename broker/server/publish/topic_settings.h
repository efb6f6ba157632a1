// A topic's effective configuration in the shapes that storage and replication take.
//
// What the broker's configs say of all topics is read once, so that fifty thousand topics cost little more
// than those of them that have configs of their own.
//
// Threads: one.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "broker/metadata/config_view.h"
#include "broker/metadata/image.h"
#include "broker/metadata/topic_config.h"
#include "broker/replication/replica_manager.h"

namespace penstock::server {

class TopicSettingsReader {
 public:
  // `view` outlives this. `jitter_seed`: of what is random in when logs roll.
  TopicSettingsReader(const metadata::BrokerConfigView& view, std::int64_t replica_lag_max_ms,
                      std::uint64_t jitter_seed);

  // Takes over the broker's configs as of the image; true when that changes any topic's.
  bool read_defaults(const metadata::MetadataImage& image);

  struct Outcome {
    replication::TopicSettings settings;
    // Set if a stored value cannot be read. The settings then use the values that can be read, and they
    // disable retention, compaction, tiering and DeleteRecords.
    std::optional<std::string> error;
  };
  Outcome read(const metadata::MetadataImage& image, std::string_view topic);

 private:
  Outcome convert(const metadata::TopicValues& values, bool is_tiered);

  const metadata::BrokerConfigView& view_;
  const std::int64_t replica_lag_max_ms_;
  const std::uint64_t jitter_seed_;
  metadata::TopicValues defaults_;
  Outcome common_;                // The outcome for every topic without configs of its own.
  metadata::TopicConfig config_;  // Written anew for each topic that has configs of its own.
};

}  // namespace penstock::server
