// `penstock-broker --from-environment`: configures a node from the variables and mounted files that the
// images apache/kafka, confluentinc/cp-kafka, bitnami/kafka and debezium/kafka read. docs/start/docker.md
// lists them.
//
// Threads: a pure function of the Host.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/config.h"
#include "base/error.h"
#include "broker/server/container/host.h"
#include "broker/server/container/initial_topics.h"
#include "broker/server/container/zookeeper_mode.h"

namespace penstock::server::env {

struct Translation {
  base::Properties properties;
  // The arguments of `format`. They are empty unless the data directory is empty, and may contain passwords.
  std::vector<std::string> format_arguments;
  // The data directory, and the metadata directory if it is another.
  std::vector<std::string> directories;
  // The value for KAFKA_OPTS, where the broker looks for its JAAS file. It may contain passwords.
  std::string kafka_opts;
  // This is set if the config was written for ZooKeeper mode.
  std::optional<ZooKeeperEnsemble> zookeeper;
  std::vector<InitialTopic> topics;
  // These are for the log. They name variables and files, and never contain a secret.
  std::string summary;
  std::vector<std::string> warnings;
};

// Edits the user's configs before anything is derived from them, as --override does.
using Adjust = std::function<base::Result<>(base::Properties&)>;

// ERRORS: they name the variable, file or directory, and never contain a secret.
base::Result<Translation> translate(const Host& host, const Adjust& adjust);

// Returns the text of a properties file with these configs.
std::string properties_file_text(const base::Properties& properties);

// Returns the config that the image ships as /etc/penstock/server.properties.
base::Properties image_config();

}  // namespace penstock::server::env
