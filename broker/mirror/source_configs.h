// Reads the configs of a source's topics, and decides which values their copies get.
//
// Threads: a pure function, and a call on the reactor of the mirrors.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "broker/mirror/source_client.h"

namespace penstock::mirror {

struct SourceConfig {
  std::string name;
  std::string value;
  bool is_set_on_topic = false;
};

struct MirroredConfigs {
  std::map<std::string, std::string> values;
  std::set<std::string> skipped{};          // These are a vendor's own, or have a value that is invalid here.
  std::set<std::string> left_to_cluster{};  // The topic sets these, but a copy takes them from this cluster.
  std::map<std::string, std::string>
      tiering{};  // These are the configs of tiered storage, if the topic uses it.
};

// Copies get the values in effect, because the two clusters may have other defaults.
// ERRORS: kInvalidArgument if a config that decides about deletions is missing or invalid.
base::Result<MirroredConfigs> mirrored_configs(const std::vector<SourceConfig>& source);

// A topic's own error is kPermissionDenied, kUnavailable or one of mirrored_configs().
using ConfigsByTopic = std::map<std::string, base::Result<MirroredConfigs>>;
aio::Task<base::Result<ConfigsByTopic>> read_source_configs(SourceClient& source,
                                                            std::vector<std::string> topics);

}  // namespace penstock::mirror
