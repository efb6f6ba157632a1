// How to reach a mirror's source. The settings are stored in the config penstock.mirror.source.NAME, and
// contain their keys and certificates, so that brokers read no file that a user names.
//
// Threads: pure functions, except that TLS without a trust store reads the machine's CA certificates.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/config.h"
#include "kafka/client/endpoint.h"
#include "kafka/client/secure_transport.h"
#include "kafka/login/token_options.h"

namespace penstock::mirror {

struct SourceSettings {
  std::vector<kafka::Endpoint> bootstrap;
  kafka::ClientSecurity security;
  // If these are set, the caller decides which identity they may use, and sets security.tokens.
  std::optional<kafka::TokenOptions> token_options{};
  bool has_custom_tls = false;  // The settings change how the source's certificate is verified.
};

// Returns the content of a key store or a trust store.
using StoreReader = std::function<base::Result<std::string>(const std::string& location)>;

// If the properties need a SASL login and have none, this adds that of this process's JAAS file. Call it only
// in the user's own process. ERRORS: kInvalidArgument, and those of reading the file.
base::Result<base::Properties> with_jaas_file_login(base::Properties client);

// Converts the properties of a Java or librdkafka client. Only bootstrap.servers and the security settings
// are kept. ERRORS: kInvalidArgument naming the property, and those of `read_store`.
base::Result<std::string> source_settings_text(const base::Properties& properties,
                                               const StoreReader& read_store);

// ERRORS: kInvalidArgument and kUnsupported, which never quote a password.
base::Result<SourceSettings> parse_source_settings(std::string_view text);

}  // namespace penstock::mirror
