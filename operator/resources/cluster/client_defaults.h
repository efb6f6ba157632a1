// The settings that generated client configurations get, which depend on when the cluster was created. Only
// the identity ConfigMap stores them, so an operator upgrade changes no Secret of an existing cluster.
//
// Threads: pure functions.
#pragma once

#include <string>

#include <nlohmann/json_fwd.hpp>

namespace penstock::resources {

struct ClientDefaults {
  // How long a client waits for a silent broker. This is Java's request.timeout.ms and librdkafka's
  // socket.timeout.ms. If it is empty, clients keep their own defaults.
  std::string request_timeout_ms{};

  static ClientDefaults for_new_cluster() { return {.request_timeout_ms = "10000"}; }
  // `identity` is the cluster's identity ConfigMap, or null.
  static ClientDefaults read(const nlohmann::json& identity);
  void write(nlohmann::json& identity) const;

  // These return lines for client.properties and for kcat.conf.
  std::string java_properties() const;
  std::string rdkafka_properties() const;
};

}  // namespace penstock::resources
