// Finds a server.properties that one of the Kafka images reads, but that the selected style does not.
// Starting without it would apply the default retention to existing data, and drop its security configs.
//
// Threads: pure functions of the Host.
#pragma once

#include <string>

#include "base/error.h"
#include "broker/server/container/host.h"

namespace penstock::server::env {

// `used_file` is the file that the style has read, or empty. A copy of it and a file without configs may
// exist beside it. ERRORS: kConflict naming the unused file; those of reading and parsing it.
base::Result<> check_no_unused_config_file(const Host& host, const std::string& used_file, bool is_bitnami);

// Returns a mounted config file of debezium/kafka, or an empty string. If no variable selects a mode, it also
// looks at the paths of Kafka's own sample files, which smaller images start with.
std::string find_config_file_of_other_image(const Host& host, bool has_mode);

}  // namespace penstock::server::env
