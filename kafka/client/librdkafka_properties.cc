#include "kafka/client/librdkafka_properties.h"

#include <utility>

#include <fmt/format.h>

#include "base/text.h"

namespace penstock::kafka {

std::string jaas_config_of(std::string_view mechanism, const std::string& user, const std::string& password) {
  const auto quoted = [](std::string text) {
    for (const auto& [plain, escaped] :
         {std::pair("\\", "\\\\"), std::pair("\"", "\\\""), std::pair("\n", "\\n"), std::pair("\r", "\\r")})
      text = base::replace_all(std::move(text), plain, escaped);
    return '"' + text + '"';
  };
  return fmt::format("org.apache.kafka.common.security.{} required username={} password={};",
                     mechanism == "PLAIN" ? "plain.PlainLoginModule" : "scram.ScramLoginModule", quoted(user),
                     quoted(password));
}

base::Properties with_java_names(base::Properties client) {
  const auto value_of = [&client](const char* name) {
    return client.contains(name) ? std::string(base::trim(client[name])) : "";
  };
  const auto rename = [&client](const char* theirs, const char* ours, const char* store_type = nullptr) {
    const auto entry = client.extract(theirs);
    if (!entry) return;
    client.emplace(ours, entry.mapped());
    if (store_type != nullptr) client.emplace(store_type, "PEM");
  };
  rename("metadata.broker.list", "bootstrap.servers");
  rename("sasl.mechanisms", "sasl.mechanism");
  // This selects the system's CAs, which are the default.
  if (value_of("ssl.ca.location") == "probe") client.erase("ssl.ca.location");
  if (!client.contains("ssl.truststore.location") && !client.contains("ssl.truststore.certificates")) {
    rename("ssl.ca.location", "ssl.truststore.location", "ssl.truststore.type");
    rename("ssl.ca.pem", "ssl.truststore.certificates", "ssl.truststore.type");
  }
  if (!client.contains("ssl.keystore.location") && !client.contains("ssl.keystore.key")) {
    rename("ssl.certificate.location", "ssl.keystore.location", "ssl.keystore.type");
    rename("ssl.certificate.pem", "ssl.keystore.certificate.chain", "ssl.keystore.type");
    rename("ssl.key.location", "penstock.ssl.key.location");
    rename("ssl.key.pem", "ssl.keystore.key");
  }
  if (value_of("ssl.endpoint.identification.algorithm") == "none")
    client["ssl.endpoint.identification.algorithm"] = "";
  if (client.contains("sasl.username") && value_of("sasl.jaas.config").empty() &&
      base::to_upper(value_of("security.protocol")).starts_with("SASL")) {
    client["sasl.jaas.config"] =
        jaas_config_of(value_of("sasl.mechanism"), client["sasl.username"], client["sasl.password"]);
    client.erase("sasl.username");
    client.erase("sasl.password");
  }
  return client;
}

}  // namespace penstock::kafka
