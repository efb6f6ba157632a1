#include "kafka/mirror/source_settings.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "base/disk.h"
#include "base/text.h"
#include "kafka/client/librdkafka_properties.h"
#include "kafka/mirror/json_fields.h"
#include "kafka/sasl/login.h"
#include "kafka/tls/pem_export.h"
#include "kafka/tls/ssl_config.h"

namespace penstock::mirror {

namespace {

// A config's value cannot be longer.
constexpr std::size_t kSettingsBytesMax = INT16_MAX;

constexpr std::array<std::string_view, 7> kVerbatimProperties = {"bootstrap.servers",
                                                                 "security.protocol",
                                                                 "sasl.mechanism",
                                                                 "sasl.jaas.config",
                                                                 "ssl.enabled.protocols",
                                                                 "ssl.cipher.suites",
                                                                 "ssl.endpoint.identification.algorithm"};

base::Properties verbatim_properties(const base::Properties& client) {
  base::Properties kept;
  for (const std::string_view name : kVerbatimProperties) {
    if (const auto found = client.find(name); found != client.end()) kept.insert(*found);
  }
  return kept;
}

base::Result<> embed_stores(const base::Properties& client, const StoreReader& read_store,
                            base::Properties& settings) {
  kafka::SslConfig config;
  TRY(config.load(client));
  kafka::TlsContext::Files files;
  for (const auto& [location, content] :
       {std::pair(config.keystore_location(), &files.keystore), std::pair(config.key_location(), &files.key),
        std::pair(config.truststore_location(), &files.truststore)}) {
    if (location.empty()) continue;
    TRY_ASSIGN(const std::string text, read_store(location));
    content->assign(text.begin(), text.end());
  }
  TRY_ASSIGN(const auto context, kafka::TlsContext::for_client(config, files));
  if (!config.truststore_location().empty() || !config.truststore_certificates().text.empty()) {
    settings["ssl.truststore.type"] = "PEM";
    settings["ssl.truststore.certificates"] = kafka::trust_store_pem(*context);
  }
  const std::string own = kafka::own_pem(*context).text;
  if (const std::size_t chain_at = own.find("-----BEGIN CERTIFICATE"); chain_at != std::string::npos) {
    settings["ssl.keystore.type"] = "PEM";
    settings["ssl.keystore.key"] = own.substr(0, chain_at);
    settings["ssl.keystore.certificate.chain"] = own.substr(chain_at);
  }
  return {};
}

std::string property_of(const base::Properties& properties, std::string_view name) {
  const auto found = properties.find(name);
  return found == properties.end() ? "" : std::string(base::trim(found->second));
}

bool lacks_sasl_login(const base::Properties& properties) {
  return base::to_upper(property_of(properties, "security.protocol")).starts_with("SASL") &&
         property_of(properties, "sasl.jaas.config").empty();
}

base::Result<> check_no_files(const base::Properties& properties) {
  for (const auto& [name, value] : properties) {
    if (name.ends_with(".location") || name == kafka::kAwsProfile)
      return base::fail(base::Errc::kInvalidArgument,
                        (name == "oauth.access.token.location" ? "a token file" : name) +
                            " is not allowed, because brokers read no files for a mirror");
  }
  return {};
}

base::Result<> embed_token_options(const base::Properties& client, const StoreReader& read_store,
                                   base::Properties& settings) {
  TRY_ASSIGN(const kafka::TokenOptions options, kafka::token_options_of(client));
  settings.erase("sasl.jaas.config");
  for (const auto& [name, value] : options.values) {
    if (!name.starts_with("oauth.ssl.")) settings[name] = value;
  }
  if (options.under("oauth.ssl.").empty()) return {};
  const base::Properties endpoint = options.under(kafka::kOAuthPrefix);
  base::Properties tls = verbatim_properties(endpoint);
  if (const auto embedded = embed_stores(endpoint, read_store, tls); !embedded)
    return base::fail(embedded.error().context("the TLS settings of the OAuth token endpoint"));
  for (const auto& [name, value] : tls) settings[kafka::kOAuthPrefix + name] = value;
  return {};
}

}  // namespace

base::Result<base::Properties> with_jaas_file_login(base::Properties client) {
  client = kafka::with_java_names(std::move(client));
  if (kafka::uses_tokens(client)) {
    TRY_ASSIGN(kafka::TokenOptions options, kafka::own_token_options_of(client));
    client.merge(options.values);
    return client;
  }
  const std::string mechanism = property_of(client, "sasl.mechanism");
  if (!lacks_sasl_login(client) || !kafka::check_client_mechanism(mechanism)) return client;
  TRY_ASSIGN(kafka::JaasOptions options, kafka::client_jaas_options(mechanism, ""));
  TRY_ASSIGN(const kafka::SaslLogin login, kafka::sasl_login(mechanism, std::move(options)));
  client["sasl.jaas.config"] = kafka::jaas_config_of(mechanism, login.user, login.password.text);
  return client;
}

base::Result<std::string> source_settings_text(const base::Properties& properties,
                                               const StoreReader& read_store) {
  const base::Properties client = kafka::with_java_names(properties);
  base::Properties settings = verbatim_properties(client);
  if (kafka::uses_tokens(client)) TRY(embed_token_options(client, read_store, settings));
  const auto protocol = settings.find("security.protocol");
  if (protocol != settings.end() && base::to_upper(protocol->second).contains("SSL"))
    TRY(embed_stores(client, read_store, settings));
  std::string text = json_text(settings);
  if (text.size() > kSettingsBytesMax) {
    return base::fail(
        base::Errc::kInvalidArgument,
        fmt::format("the source's settings and certificates have {} bytes, and the limit is {}. Use a trust "
                    "store with only the source's CA, or none if a public CA has signed its certificates",
                    text.size(), kSettingsBytesMax));
  }
  TRY(parse_source_settings(text));
  return text;
}

base::Result<SourceSettings> parse_source_settings(std::string_view text) {
  TRY_ASSIGN(base::Properties properties, parse_json_as<base::Properties>(text));
  TRY(check_no_files(properties));
  // Without it, client_security() would take the login of this process from its JAAS file.
  if (lacks_sasl_login(properties) &&
      kafka::check_client_mechanism(property_of(properties, "sasl.mechanism")))
    return base::fail(base::Errc::kInvalidArgument,
                      "the source's settings use SASL, but have no login. Add sasl.jaas.config to them");
  SourceSettings settings;
  auto bootstrap = kafka::parse_endpoints(properties["bootstrap.servers"]);
  if (!bootstrap) return base::fail(bootstrap.error().context("the source's bootstrap.servers"));
  settings.bootstrap = std::move(*bootstrap);
  base::PosixDisk unused;
  if (kafka::uses_tokens(properties)) {
    TRY_ASSIGN(settings.token_options, kafka::token_options_of(properties));
    TRY(check_no_files(settings.token_options->values));
    TRY_ASSIGN(settings.security, kafka::token_security(properties, *settings.token_options, unused));
  } else {
    TRY_ASSIGN(settings.security, kafka::client_security(properties, unused));
  }
  settings.has_custom_tls = !settings.security.checks_host ||
                            properties.contains("ssl.truststore.certificates") ||
                            properties.contains("ssl.cipher.suites");
  return settings;
}

}  // namespace penstock::mirror
