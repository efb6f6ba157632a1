// What kafka-features and kafka-storage both can say about features, without asking a cluster.
//
// Threads: one; writes to stdout.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "base/error.h"
#include "cli/framework/options.h"

namespace penstock::cli {

// "group.version=1". ERRORS: kInvalidArgument.
base::Result<std::pair<std::string, std::int16_t>> parse_feature_level(std::string_view text);

// The levels that Apache Kafka has for --release-version. ERRORS: kUnsupported.
base::Result<> print_version_mapping(const Options& options);
// What each --feature needs. ERRORS: kInvalidArgument, kUnsupported.
base::Result<> print_feature_dependencies(const Options& options);

}  // namespace penstock::cli
