// How the common Kafka images turn variables and mounted files into a server.properties.
//
// A variable that an image ignores is ignored here too. Applying it would change a running installation: a
// retention setting that never had an effect would start to delete records.
//
// Threads: pure functions of the variables and the Host.
// Source: the start scripts of apache/kafka 4.4, confluentinc/cp-kafka 8 and bitnami/kafka 4.0.
#pragma once

#include <string>
#include <vector>

#include "base/config.h"
#include "base/error.h"
#include "broker/server/container/host.h"
#include "broker/server/container/variables.h"

namespace penstock::server::env {

inline constexpr const char* kApacheConfigFile = "/mnt/shared/config/server.properties";
// apache/kafka falls back to this file if neither the one above nor a variable sets a config.
inline constexpr const char* kApacheDefaultConfigFile = "/etc/kafka/docker/server.properties";

struct StyleConfig {
  base::Properties properties;
  // The mounted file that `properties` is based on, or empty.
  std::string config_file;
  // The ID for a new cluster, or empty if no variable sets one.
  std::string cluster_id;
  // The JAAS file that the image found at its usual place, or empty.
  std::string jaas_file;
  // The users of a new cluster, each as the value of --add-scram.
  std::vector<std::string> scram_users;
  bool may_format = true;
  std::vector<std::string> warnings;
};

// apache/kafka and confluentinc/cp-kafka share their conventions.
// ERRORS: they name the variable or file, and never contain a secret.
base::Result<StyleConfig> read_apache_style(const Host& host, Variables& variables);

// Returns every path at which Bitnami's image looks for a server.properties.
std::vector<std::string> bitnami_config_files(const Host& host);
bool is_bitnami_style(const Host& host, const Variables& variables);
// Replaces NAME_FILE by NAME with the file's content, for the variables that Bitnami's image reads that way.
base::Result<> read_bitnami_file_variables(const Host& host, Variables& variables);
base::Result<StyleConfig> read_bitnami_style(const Host& host, Variables& variables);

}  // namespace penstock::server::env
