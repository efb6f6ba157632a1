// The conventions of bitnami/kafka.
#include <algorithm>
#include <map>
#include <string_view>
#include <utility>

#include <fmt/core.h>

#include "base/config_text.h"
#include "base/text.h"
#include "broker/server/container/styles.h"

namespace penstock::server::env {
namespace {

constexpr std::string_view kBitnamiPrefix = "KAFKA_CFG_";
constexpr const char* kBitnamiConfigDirectory = "/opt/bitnami/kafka/config";
constexpr const char* kBitnamiMountedDirectory = "/bitnami/kafka/config";
constexpr std::string_view kBitnamiPassword = "bitnami";

// These may be given as KAFKA_NAME too, which then wins over KAFKA_CFG_NAME.
constexpr std::string_view kBitnamiShortNames =
    "ADVERTISED_LISTENERS AUTO_CREATE_TOPICS_ENABLE BROKER_ID CONTROLLER_QUORUM_VOTERS "
    "DEFAULT_REPLICATION_FACTOR "
    "DELETE_TOPIC_ENABLE INTER_BROKER_LISTENER_NAME LISTENERS LISTENER_SECURITY_PROTOCOL_MAP LOG_DIRS "
    "LOG_FLUSH_INTERVAL_MESSAGES LOG_FLUSH_INTERVAL_MS LOG_RETENTION_BYTES LOG_RETENTION_HOURS "
    "LOG_SEGMENT_BYTES "
    "MESSAGE_MAX_BYTES NODE_ID NUM_IO_THREADS NUM_NETWORK_THREADS NUM_PARTITIONS "
    "NUM_RECOVERY_THREADS_PER_DATA_DIR "
    "OFFSETS_TOPIC_REPLICATION_FACTOR PROCESS_ROLES SOCKET_RECEIVE_BUFFER_BYTES SOCKET_REQUEST_MAX_BYTES "
    "SOCKET_SEND_BUFFER_BYTES SSL_ENDPOINT_IDENTIFICATION_ALGORITHM TRANSACTION_STATE_LOG_MIN_ISR "
    "TRANSACTION_STATE_LOG_REPLICATION_FACTOR ZOOKEEPER_CONNECT";
// These may be given as KAFKA_NAME_FILE.
constexpr std::string_view kBitnamiFileNames =
    "CERTIFICATE_PASSWORD CFG_SASL_ENABLED_MECHANISMS CLIENT_PASSWORDS CLIENT_USERS CLUSTER_ID "
    "CONTROLLER_PASSWORD "
    "CONTROLLER_USER INITIAL_CONTROLLERS INTER_BROKER_PASSWORD INTER_BROKER_USER KRAFT_CLUSTER_ID "
    "MOUNTED_CONF_DIR "
    "OPTS SKIP_KRAFT_STORAGE_INIT TLS_CLIENT_AUTH TLS_TRUSTSTORE_FILE TLS_TYPE";

void rename_bitnami_aliases(Variables& variables) {
  const auto rename = [&](const std::string& from, const std::string& to) {
    if (auto value = variables.take(from)) variables.set(to, std::move(*value));
  };
  rename("KAFKA_LOGS_DIRS", "KAFKA_CFG_LOG_DIRS");
  rename("KAFKA_SEGMENT_BYTES", "KAFKA_CFG_LOG_SEGMENT_BYTES");
  rename("KAFKA_MAX_MESSAGE_BYTES", "KAFKA_CFG_MESSAGE_MAX_BYTES");
  rename("KAFKA_BROKER_USER", "KAFKA_CLIENT_USERS");
  rename("KAFKA_BROKER_PASSWORD", "KAFKA_CLIENT_PASSWORDS");
  for (const std::string& name : base::split_words(kBitnamiShortNames, " "))
    rename("KAFKA_" + name, "KAFKA_CFG_" + name);
}

// Every underscore is a dot, except in the listener names SASL_SSL and SASL_PLAINTEXT.
std::string bitnami_key(std::string_view variable) {
  const std::string dotted =
      base::replace_all(base::to_lower(variable.substr(kBitnamiPrefix.size())), "_", ".");
  return base::replace_all(base::replace_all(dotted, "sasl.ssl", "sasl_ssl"), "sasl.plaintext",
                           "sasl_plaintext");
}

bool is_bitnami_yes(std::string_view text) {
  const std::string word = base::to_lower(text);
  return word == "yes" || word == "true" || word == "1";
}

std::string jaas_option(std::string_view name, const std::string& value) {
  return fmt::format(" {}=\"{}\"", name,
                     base::replace_all(base::replace_all(value, "\\", "\\\\"), "\"", "\\\""));
}

struct BitnamiUser {
  std::string name;
  std::string password;
};

// Derives the TLS and SASL configs that the image adds. A config that a variable sets is never replaced.
class BitnamiSecurity {
 public:
  BitnamiSecurity(const Host& host, Variables& variables, std::string mounted_directory, StyleConfig& config)
      : host_(host),
        variables_(variables),
        mounted_directory_(std::move(mounted_directory)),
        config_(config) {}

  // The image copies the mounted directory over its own, so a file may be in either.
  std::string find_file(const std::string& name) const {
    const std::string mounted = fmt::format("{}/{}", mounted_directory_, name);
    return file_exists(host_, mounted) ? mounted : fmt::format("{}/{}", kBitnamiConfigDirectory, name);
  }

  base::Result<> configure() {
    const std::map<std::string, std::string> protocols = listener_protocols();
    if (std::ranges::any_of(protocols, [](const auto& entry) { return entry.second.ends_with("SSL"); }))
      configure_tls();
    for (const auto& [listener, protocol] : protocols) {
      if (!protocol.ends_with("SSL")) continue;
      add(listener_key(listener, "ssl.client.auth"),
          variables_.take_or("KAFKA_TLS_" + listener + "_CLIENT_AUTH"));
    }
    if (std::ranges::none_of(protocols, [](const auto& entry) { return entry.second.starts_with("SASL_"); }))
      return {};
    TRY(read_users());
    add("sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512");
    for (const auto& [listener, protocol] : protocols) {
      if (protocol.starts_with("SASL_")) configure_sasl(listener);
    }
    add_scram_users();
    warn_of_default_password();
    return {};
  }

  // With a mounted server.properties, this is all that the image derives from variables.
  base::Result<> configure_scram_users() {
    TRY(read_users());
    add_scram_users();
    warn_of_default_password();
    return {};
  }

 private:
  std::string get(std::string_view key) const { return value_of(config_.properties, key); }
  void add(const std::string& key, const std::string& value) {
    if (!value.empty() && get(key).empty()) config_.properties[key] = value;
  }
  static std::string listener_key(std::string_view listener, std::string_view rest) {
    return base::to_lower(fmt::format("listener.name.{}.{}", listener, rest));
  }
  bool is_controller_listener(const std::string& listener) const {
    return std::ranges::count(base::split_config_list(base::to_upper(get("controller.listener.names"))),
                              listener) > 0;
  }
  bool is_inter_broker_listener(const std::string& listener) const {
    return listener == base::to_upper(get("inter.broker.listener.name")) ||
           listener == get("security.inter.broker.protocol");
  }

  // Covers the listeners that this node binds, and the one on which it reaches the controllers.
  std::map<std::string, std::string> listener_protocols() const {
    std::map<std::string, std::string> protocols;
    for (const Endpoint& listener : split_endpoints(get("listeners")))
      protocols[listener.name] = listener.name;
    for (const std::string& entry :
         base::split_config_list(base::to_upper(get("listener.security.protocol.map")))) {
      const std::vector<std::string> pair = base::split_words(entry, ": ");
      if (pair.size() == 2 && (protocols.contains(pair[0]) || is_controller_listener(pair[0])))
        protocols[pair[0]] = pair[1];
    }
    return protocols;
  }

  void configure_tls() {
    const std::string type = base::to_upper(variables_.take_or("KAFKA_TLS_TYPE", "JKS"));
    const std::string extension = type == "PEM" ? "pem" : "jks";
    const std::string password = variables_.take_or("KAFKA_CERTIFICATE_PASSWORD");
    add("ssl.client.auth", variables_.take_or("KAFKA_TLS_CLIENT_AUTH", "required"));
    add("ssl.key.password", password);
    if (get("ssl.keystore.location").empty() && get("ssl.keystore.key").empty()) {
      add("ssl.keystore.location", find_file("certs/kafka.keystore." + extension));
      if (type == "PEM") add("penstock.ssl.key.location", find_file("certs/kafka.keystore.key"));
    }
    if (get("ssl.truststore.certificates").empty()) {
      add("ssl.truststore.location",
          variables_.take_or("KAFKA_TLS_TRUSTSTORE_FILE", find_file("certs/kafka.truststore." + extension)));
    }
    for (const std::string store : {"ssl.keystore.", "ssl.truststore."}) {
      add(store + "type", type);
      if (type != "PEM") add(store + "password", password);
    }
  }

  base::Result<> read_users() {
    const auto names = base::split_words(variables_.take_or("KAFKA_CLIENT_USERS", "user"), ",; \t\n");
    const auto passwords =
        base::split_words(variables_.take_or("KAFKA_CLIENT_PASSWORDS", kBitnamiPassword), ",; \t\n");
    if (names.size() != passwords.size()) {
      return base::fail(base::Errc::kInvalidArgument,
                        fmt::format("variable KAFKA_CLIENT_PASSWORDS: has {} passwords for the {} users of "
                                    "KAFKA_CLIENT_USERS; commas, semicolons and spaces separate them",
                                    passwords.size(), names.size()));
    }
    for (std::size_t i = 0; i < names.size(); ++i) clients_[names[i]] = passwords[i];
    broker_ = {variables_.take_or("KAFKA_INTER_BROKER_USER", "user"),
               variables_.take_or("KAFKA_INTER_BROKER_PASSWORD", kBitnamiPassword)};
    controller_ = {variables_.take_or("KAFKA_CONTROLLER_USER", "controller_user"),
                   variables_.take_or("KAFKA_CONTROLLER_PASSWORD", kBitnamiPassword)};
    return {};
  }

  void configure_sasl(const std::string& listener) {
    const bool is_controller = is_controller_listener(listener);
    const std::string mechanisms =
        get(is_controller ? "sasl.mechanism.controller.protocol" : "sasl.enabled.mechanisms");
    if (is_controller) add(listener_key(listener, "sasl.enabled.mechanisms"), mechanisms);
    if (!config_.jaas_file.empty()) return;
    const BitnamiUser* self = is_controller                        ? &controller_
                              : is_inter_broker_listener(listener) ? &broker_
                                                                   : nullptr;
    for (const std::string& mechanism : base::split_config_list(mechanisms)) {
      const std::string key = listener_key(listener, mechanism + ".sasl.jaas.config");
      const bool is_plain = mechanism == "PLAIN";
      if ((!is_plain && !mechanism.starts_with("SCRAM-")) || !get(key).empty()) continue;
      std::string entry = is_plain ? "org.apache.kafka.common.security.plain.PlainLoginModule required"
                                   : "org.apache.kafka.common.security.scram.ScramLoginModule required";
      if (self != nullptr)
        entry += jaas_option("username", self->name) + jaas_option("password", self->password);
      if (is_plain) {
        auto users = is_controller ? Users() : clients_;
        if (self != nullptr) users[self->name] = self->password;
        for (const auto& [name, password] : users) {
          entry += jaas_option("user_" + name, password);
          has_default_password_ = has_default_password_ || password == kBitnamiPassword;
        }
      }
      add(key, entry + ";");
    }
  }

  void add_scram_users() {
    for (const char* mechanism : {"SCRAM-SHA-256", "SCRAM-SHA-512"}) {
      auto users = get("sasl.enabled.mechanisms").contains(mechanism) ? clients_ : Users();
      if (get("sasl.mechanism.inter.broker.protocol") == mechanism) users[broker_.name] = broker_.password;
      if (get("sasl.mechanism.controller.protocol") == mechanism)
        users[controller_.name] = controller_.password;
      for (const auto& [name, password] : users) {
        config_.scram_users.push_back(fmt::format("{}=[name={},password={}]", mechanism, name, password));
        has_default_password_ = has_default_password_ || password == kBitnamiPassword;
      }
    }
  }

  void warn_of_default_password() {
    if (!has_default_password_) return;
    config_.warnings.emplace_back(
        "SASL accepts the publicly known default password of Bitnami's image. Set KAFKA_CLIENT_PASSWORDS, "
        "KAFKA_INTER_BROKER_PASSWORD and KAFKA_CONTROLLER_PASSWORD.");
  }

  using Users = std::map<std::string, std::string>;

  const Host& host_;
  Variables& variables_;
  std::string mounted_directory_;
  StyleConfig& config_;
  Users clients_;
  BitnamiUser broker_;
  BitnamiUser controller_;
  bool has_default_password_ = false;
};

// Paths below the image's own directory may name files that it copied there from the mounted one.
void redirect_to_mounted_files(const BitnamiSecurity& security, base::Properties& properties) {
  const std::string prefix = fmt::format("{}/", kBitnamiConfigDirectory);
  for (auto& [key, value] : properties) {
    if (key.ends_with(".location") && value.starts_with(prefix))
      value = security.find_file(value.substr(prefix.size()));
  }
}

}  // namespace

std::vector<std::string> bitnami_config_files(const Host& host) {
  Variables variables(host.variables);
  // In Bitnami's style, the translation repeats this call and reports its error.
  (void)read_bitnami_file_variables(host, variables);
  return {variables.take_or("KAFKA_MOUNTED_CONF_DIR", kBitnamiMountedDirectory) + "/server.properties",
          fmt::format("{}/server.properties", kBitnamiMountedDirectory),
          fmt::format("{}/server.properties", kBitnamiConfigDirectory)};
}

bool is_bitnami_style(const Host& host, const Variables& variables) {
  // Every KRaft setup has this config, and neither style accepts the other's name for it.
  if (!variables.get("KAFKA_CFG_CONTROLLER_LISTENER_NAMES").empty()) return true;
  if (!variables.get("KAFKA_CONTROLLER_LISTENER_NAMES").empty()) return false;
  // Without that variable, only a file can configure the node. Other variables may be left over.
  const auto exists = [&](const std::string& path) { return file_exists(host, path); };
  if (std::ranges::any_of(bitnami_config_files(host), exists)) return true;
  if (exists(kApacheConfigFile) || exists(kApacheDefaultConfigFile)) return false;
  for (const char* prefix : {"KAFKA_CFG_", "KAFKA_KRAFT_", "KAFKA_ENABLE_KRAFT", "KAFKA_MOUNTED_CONF_DIR",
                             "ALLOW_PLAINTEXT_LISTENER"}) {
    if (!variables.names(prefix).empty()) return true;
  }
  return false;
}

base::Result<> read_bitnami_file_variables(const Host& host, Variables& variables) {
  for (const std::string& name : base::split_words(kBitnamiFileNames, " ")) {
    const std::string variable = "KAFKA_" + name + "_FILE";
    const std::string path = variables.take_or(variable);
    if (path.empty()) continue;
    // The image only warns here, and then falls back to its default password.
    TRY_ASSIGN(std::string value, read_secret_file(host, variable, path));
    variables.set("KAFKA_" + name, std::move(value));
  }
  return {};
}

base::Result<StyleConfig> read_bitnami_style(const Host& host, Variables& variables) {
  for (const char* name : {"KAFKA_NODE_ID_COMMAND", "KAFKA_CONTROLLER_QUORUM_VOTERS_COMMAND"}) {
    if (variables.get(name).empty()) continue;
    return base::fail(
        base::Errc::kUnsupported,
        fmt::format("variable {}: shell commands are not run. Export the result in the container's "
                    "command instead, then run penstock-broker --from-environment.",
                    name));
  }
  // These select a mode that follows from other settings, or configure the image's client tools.
  for (const char* name : {"KAFKA_ENABLE_KRAFT", "KAFKA_KRAFT_VERSION", "KAFKA_CLIENT_LISTENER_NAME",
                           "KAFKA_CLIENT_SASL_MECHANISM"})
    variables.take(name);
  StyleConfig config;
  config.cluster_id = variables.take_or("KAFKA_CLUSTER_ID", variables.take_or("KAFKA_KRAFT_CLUSTER_ID"));
  config.may_format = !is_bitnami_yes(variables.take_or("KAFKA_SKIP_KRAFT_STORAGE_INIT"));
  BitnamiSecurity security(host, variables,
                           variables.take_or("KAFKA_MOUNTED_CONF_DIR", kBitnamiMountedDirectory), config);
  if (const std::string jaas = security.find_file("kafka_jaas.conf"); file_exists(host, jaas))
    config.jaas_file = jaas;

  const std::string file = security.find_file("server.properties");
  TRY_ASSIGN(auto mounted, read_properties_file(host, file));
  if (mounted) {
    // A mounted file replaces all variables.
    config.properties = std::move(*mounted);
    config.config_file = file;
    redirect_to_mounted_files(security, config.properties);
    if (is_bitnami_yes(variables.take_or("KAFKA_KRAFT_BOOTSTRAP_SCRAM_USERS")))
      TRY(security.configure_scram_users());
    return config;
  }
  config.properties = {{"offsets.topic.replication.factor", "1"},
                       {"transaction.state.log.replication.factor", "1"},
                       {"transaction.state.log.min.isr", "1"}};
  rename_bitnami_aliases(variables);
  for (const std::string& name : variables.names(kBitnamiPrefix)) {
    TRY_ASSIGN(config.properties[bitnami_key(name)], property_value(name, variables.take_or(name)));
  }
  // The image always sets log.dirs, which takes precedence.
  config.properties.erase("log.dir");
  redirect_to_mounted_files(security, config.properties);
  TRY(security.configure());
  return config;
}

}  // namespace penstock::server::env
