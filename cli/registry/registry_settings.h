// The address of a Confluent-compatible schema registry, and how to authenticate with it.
//
// Source:  the property names of SchemaRegistryClientConfig, in Confluent's Java client.
// Threads: values. The functions read files, so they block.
#pragma once

#include <string>
#include <vector>

#include "base/clock.h"
#include "base/config.h"
#include "base/net/http_client.h"
#include "base/secret.h"
#include "kafka/client/secure_transport.h"

namespace penstock::registry {

struct RegistrySettings {
  std::vector<net::HttpUrl> urls;  // There is at least one. A target has no trailing slash.
  base::Properties properties{};   // The names lack the prefix "schema.registry.".
  // This is a mounted Secret. Its optional files are username, password, token, ca.crt, tls.crt and tls.key.
  std::string secrets_directory{};
  base::Duration request_timeout = base::seconds(5);
};

struct RegistryCredentials {
  base::Secret headers;  // Each ends with "\r\n".
  kafka::ClientSecurity tls;
};

// `properties` may also have those of a Kafka client, which are ignored. No error quotes a credential.
// ERRORS: kInvalidArgument; those of load_credentials(), unless there is a secrets directory.
base::Result<RegistrySettings> read_registry_settings(const base::Properties& properties,
                                                      std::string secrets_directory);

// Reads the current credentials and certificates. ERRORS: kInvalidArgument, and those of reading a file.
base::Result<RegistryCredentials> load_credentials(const RegistrySettings& settings);

}  // namespace penstock::registry
