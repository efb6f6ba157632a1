// The conventions of apache/kafka and confluentinc/cp-kafka.
#include <string_view>
#include <utility>

#include "base/text.h"
#include "broker/server/container/styles.h"

namespace penstock::server::env {
namespace {

constexpr std::string_view kApacheSecrets = "/etc/kafka/secrets/";
constexpr std::string_view kApachePrefix = "KAFKA_";

// KAFKA_A_B__C___D is a.b_c-d.
std::string apache_key(std::string_view variable) {
  const std::string dotted =
      base::replace_all(base::to_lower(variable.substr(kApachePrefix.size())), "_", ".");
  return base::replace_all(base::replace_all(dotted, "...", "-"), "..", "_");
}

// The images read these only if a listener's name ends in SSL, and the trust store only for client
// authentication. Other setups give locations and passwords directly.
base::Result<> expand_secret_files(const Host& host, Variables& variables) {
  if (!variables.get("KAFKA_ADVERTISED_LISTENERS").contains("SSL://")) return {};
  const auto expand_store = [&](const std::string& store) {
    const std::string name = variables.take_or("KAFKA_SSL_" + store + "_FILENAME");
    if (!name.empty()) variables.set("KAFKA_SSL_" + store + "_LOCATION", std::string(kApacheSecrets) + name);
  };
  const auto expand_password = [&](const std::string& of) -> base::Result<> {
    const std::string variable = "KAFKA_SSL_" + of + "_CREDENTIALS";
    const std::string name = variables.take_or(variable);
    if (name.empty()) return {};
    TRY_ASSIGN(std::string password, read_secret_file(host, variable, std::string(kApacheSecrets) + name));
    variables.set("KAFKA_SSL_" + of + "_PASSWORD", std::move(password));
    return {};
  };
  expand_store("KEYSTORE");
  TRY(expand_password("KEYSTORE"));
  TRY(expand_password("KEY"));
  const std::string client_auth = variables.get("KAFKA_SSL_CLIENT_AUTH");
  if (!client_auth.contains("required") && !client_auth.contains("requested")) return {};
  expand_store("TRUSTSTORE");
  return expand_password("TRUSTSTORE");
}

}  // namespace

base::Result<StyleConfig> read_apache_style(const Host& host, Variables& variables) {
  StyleConfig config;
  config.cluster_id = variables.take_or("CLUSTER_ID");
  TRY_ASSIGN(auto mounted, read_properties_file(host, kApacheConfigFile));
  if (mounted) {
    config.properties = std::move(*mounted);
    config.config_file = kApacheConfigFile;
  }
  // The images treat these as unset if they are empty.
  for (const char* name : {"KAFKA_LISTENERS", "KAFKA_ADVERTISED_LISTENERS", "KAFKA_LOG_DIRS"}) {
    if (variables.get(name).empty()) variables.take(name);
  }
  TRY(expand_secret_files(host, variables));
  std::vector<Endpoint> listeners = split_endpoints(variables.get("KAFKA_ADVERTISED_LISTENERS"));
  if (variables.get("KAFKA_LISTENERS").empty() && !listeners.empty() &&
      variables.get("KAFKA_PROCESS_ROLES") != "controller" && !config.properties.contains("listeners")) {
    for (Endpoint& listener : listeners) listener.host = "0.0.0.0";
    variables.set("KAFKA_LISTENERS", join_endpoints(listeners));
  }
  for (const std::string& name : variables.names(kApachePrefix)) {
    if (name.starts_with("KAFKA_CFG_")) continue;
    TRY_ASSIGN(config.properties[apache_key(name)], property_value(name, variables.take_or(name)));
  }
  if (!config.properties.empty()) return config;
  TRY_ASSIGN(auto fallback, read_properties_file(host, kApacheDefaultConfigFile));
  if (fallback) {
    config.properties = std::move(*fallback);
    config.config_file = kApacheDefaultConfigFile;
  }
  return config;
}

}  // namespace penstock::server::env
