#include "broker/server/container/translate.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>

#include <fmt/core.h>
#include <fmt/ranges.h>

#include "base/config_text.h"
#include "base/text.h"
#include "broker/server/container/config_files.h"
#include "broker/server/container/data_directory.h"
#include "broker/server/container/styles.h"
#include "broker/server/container/unprefixed_settings.h"
#include "broker/server/container/unused_volumes.h"
#include "broker/server/container/variables.h"

namespace penstock::server::env {
namespace {

constexpr const char* kImageConfigFile = "/etc/penstock/server.properties";
// Nodes of one cluster must agree without CLUSTER_ID, also with nodes that run apache/kafka.
constexpr const char* kApacheClusterId = "5L6g3nShT-eMCtK--X86sw";

std::string log_level_of(const std::string& log4j_level) {
  const std::string level = base::to_lower(base::trim_config_value(log4j_level));
  if (level == "all" || level == "trace" || level == "debug") return "debug";
  if (level == "error" || level == "fatal" || level == "off") return "error";
  return level == "warn" ? "warn" : "info";
}

bool controls_deletion(std::string_view key) {
  return key.contains("retention") || key.starts_with("log.clean") || key == "transactional.id.expiration.ms";
}

class Translator {
 public:
  explicit Translator(const Host& host)
      : host_(host), variables_(host.variables), is_bitnami_(is_bitnami_style(host, variables_)) {}

  base::Result<Translation> run(const Adjust& adjust) {
    TRY(read_style());
    TRY(check_no_unused_config_file(host_, style_.config_file, is_bitnami_));
    TRY(read_image_config());
    TRY(adjust(properties()));
    const bool lacks_roles = get("process.roles").empty();
    read_unprefixed();
    TRY(read_directories());
    if (is_in_image_ && style_.config_file.empty()) TRY(check_config_file_of_other_image());
    TRY(apply_unprefixed());
    const bool is_single_node = lacks_roles && is_self_sufficient(properties());
    read_initial_topics(is_single_node);
    if (lacks_roles && !get("zookeeper.connect").empty() && !has_unprefixed_quorum())
      TRY(convert_zookeeper_mode());
    if (get("process.roles").empty()) TRY(check_can_default());
    if (is_single_node && !identity_) TRY(check_is_the_voter());
    if (lacks_roles || has_unprefixed()) add_node_defaults();
    add_quorum_defaults();
    qualify_advertised_hosts();
    if (needs_format_ && style_.may_format) TRY(plan_format(lacks_roles || has_unprefixed()));
    out_.summary = fmt::format("Configured from {}{}{}; the data directory is {}", style_.config_file,
                               style_.config_file.empty() ? "" : " and ",
                               is_bitnami_ ? "KAFKA_CFG_* variables" : "KAFKA_* variables", get("log.dirs"));
    if (has_unprefixed())
      out_.summary += fmt::format("; also read {}", fmt::join(unprefixed_.variables(), ", "));
    out_.properties = std::move(style_.properties);
    return std::move(out_);
  }

 private:
  base::Properties& properties() { return style_.properties; }
  std::string get(std::string_view key) const { return value_of(style_.properties, key); }
  void add(const std::string& key, const std::string& value) {
    if (get(key).empty()) properties()[key] = value;
  }
  std::string variable_for(const std::string& key) const {
    return (is_bitnami_ ? "KAFKA_CFG_" : "KAFKA_") + base::replace_all(base::to_upper(key), ".", "_");
  }
  std::string node_id() const { return configured_node_id(style_.properties); }
  bool has_unprefixed() const { return !unprefixed_.variables().empty(); }
  bool has_unprefixed_quorum() const {
    return has_unprefixed() && !configured_quorum(style_.properties).empty();
  }

  base::Result<> read_style() {
    if (is_bitnami_) TRY(read_bitnami_file_variables(host_, variables_));
    const std::string log_level = variables_.take_or("KAFKA_LOG4J_ROOT_LOGLEVEL");
    const JvmSettings jvm = take_jvm_settings(variables_);
    initial_controllers_ = variables_.take_or("KAFKA_INITIAL_CONTROLLERS");
    topics_text_ = variables_.take_or("KAFKA_CREATE_TOPICS");
    topics_separator_ = variables_.take_or("KAFKA_CREATE_TOPICS_SEPARATOR", ",");
    for (const char* name : {"KAFKA_VERSION", "KAFKA_HOME"}) variables_.take(name);
    TRY_ASSIGN(style_,
               is_bitnami_ ? read_bitnami_style(host_, variables_) : read_apache_style(host_, variables_));
    if (!log_level.empty()) add("penstock.log.level", log_level_of(log_level));
    out_.kafka_opts = jvm.system_properties;
    if (!style_.jaas_file.empty()) out_.kafka_opts += fmt::format("{}{}", kJaasFileOption, style_.jaas_file);
    out_.warnings = style_.warnings;
    if (!jvm.ignored.empty()) {
      out_.warnings.push_back(fmt::format("Ignoring JVM settings, because Penstock does not run on a JVM: {}",
                                          fmt::join(jvm.ignored, ", ")));
    }
    if (const auto left = variables_.names("KAFKA_"); !left.empty()) {
      out_.warnings.push_back(
          fmt::format("Ignoring variables that {} does not apply in this setup either: {}",
                      is_bitnami_ ? "bitnami/kafka" : "apache/kafka", fmt::join(left, ", ")));
    }
    if (!host_.list_directory("/docker-entrypoint-initdb.d").value_or(std::vector<std::string>()).empty())
      out_.warnings.emplace_back("The scripts in /docker-entrypoint-initdb.d are not run");
    return {};
  }

  // Earlier images started with this file, so a replaced one still applies.
  base::Result<> read_image_config() {
    const bool is_superseded = !get("process.roles").empty() || !style_.config_file.empty();
    TRY_ASSIGN(const auto file, read_properties_file(host_, kImageConfigFile));
    if (!file) return {};
    earlier_directory_ = value_of(*file, file->contains("log.dirs") ? "log.dirs" : "log.dir");
    is_in_image_ = *file == image_config();
    if (is_in_image_) return {};
    if (is_superseded) {
      const std::string source =
          style_.config_file.empty() ? variable_for("process.roles") : style_.config_file;
      for (const auto& [key, value] : *file) {
        if (!controls_deletion(key) || !get(key).empty()) continue;
        const std::string remedy =
            style_.config_file.empty() ? "Set " + variable_for(key) : "Add this config to " + source;
        return base::fail(
            base::Errc::kConflict,
            fmt::format("Refusing to start: {}={} in {} would be ignored, because {} configures this "
                        "node, and the default could delete records. {}.",
                        key, value, kImageConfigFile, source, remedy));
      }
      out_.warnings.push_back(
          fmt::format("Ignoring {}, including its security configs, because {} configures this node",
                      kImageConfigFile, source));
      return {};
    }
    properties().insert(file->begin(), file->end());
    style_.config_file = kImageConfigFile;
    return {};
  }

  // A config that is complete without these variables may be written for an image that ignores them.
  void read_unprefixed() {
    unprefixed_ = read_unprefixed_settings(host_, properties());
    const bool is_complete =
        !get("process.roles").empty() && !node_id().empty() && !get("controller.listener.names").empty();
    if (!is_complete && style_.config_file.empty()) {
      for (std::string& warning : unprefixed_variable_warnings(host_))
        out_.warnings.push_back(std::move(warning));
    } else if (has_unprefixed()) {
      ignore_unprefixed("the node is configured without them");
    }
  }

  void ignore_unprefixed(const std::string& reason) {
    out_.warnings.push_back(fmt::format("Ignoring the variables {}, because {}",
                                        fmt::join(unprefixed_.variables(), ", "), reason));
    unprefixed_ = {};
  }

  // Release 0.3.0 used Debezium's volume only if log.dirs named it.
  bool may_be_data_of_release_0_3() const {
    return identity_ && (is_directory_configured_ || !is_at_or_below(get("log.dirs"), kDebeziumVolume));
  }

  base::Result<> apply_unprefixed() {
    if (may_be_data_of_release_0_3() && was_formatted_without(unprefixed_, properties(), *identity_)) {
      ignore_unprefixed(fmt::format(
          "{} does not fit them, and seems to be of node {} of a single-node cluster. This node keeps its "
          "data and stays a separate cluster. If you have changed the variables, change them back. "
          "Otherwise, copy the topics that you need, then start the node on an empty volume.",
          get("log.dirs"), identity_->node_id));
    }
    if (!has_unprefixed()) return {};
    if (style_.cluster_id.empty()) style_.cluster_id = variables_.get("CLUSTER_ID");
    TRY(apply_node_settings(unprefixed_, identity_, properties()));
    apply_listener_settings(host_, unprefixed_, properties());
    if (unprefixed_.zookeeper && get("listeners").empty()) add_default_listeners();
    return {};
  }

  base::Result<> check_config_file_of_other_image() {
    const bool has_mode = !get("process.roles").empty() || !get("zookeeper.connect").empty();
    const std::string file = find_config_file_of_other_image(host_, has_mode);
    if (file.empty()) return {};
    const std::string problem = fmt::format(
        "{} is not read, including its retention and security configs. Set the configs that you need as "
        "variables, such as {}, then remove the file.",
        file, variable_for("log.retention.hours"));
    // A node that release 0.3.0 has run without the file keeps running.
    if (!may_be_data_of_release_0_3())
      return base::fail(base::Errc::kConflict, "Refusing to start: " + problem);
    out_.warnings.push_back(problem);
    return {};
  }

  // The images for KRaft mode ignore the variable, so it must not start to create topics in their clusters.
  void read_initial_topics(bool is_single_node) {
    if (is_single_node) {
      if (topics_text_.empty()) topics_text_ = unprefixed_.topics.value;
      out_.topics = parse_initial_topics(topics_text_, topics_separator_, out_.warnings);
    } else if (unprefixed_.topics) {
      out_.warnings.emplace_back(
          "Ignoring CREATE_TOPICS, which applies only to a single broker. Create the topics with "
          "kafka-topics.sh.");
    } else if (!topics_text_.empty()) {
      out_.warnings.emplace_back(
          "Ignoring KAFKA_CREATE_TOPICS, as Kafka's images do, because process.roles is set");
    }
  }

  base::Result<> convert_zookeeper_mode() {
    const auto name_of = [this](const std::string& key) {
      if (key == "zookeeper.connect" && unprefixed_.zookeeper) return unprefixed_.zookeeper.variable;
      if (key == "broker.id" && unprefixed_.node_id) return unprefixed_.node_id.variable;
      if (style_.config_file.empty()) return variable_for(key);
      return fmt::format("config {}", key);
    };
    TRY_ASSIGN(out_.zookeeper, convert_zookeeper_config(host_, out_.topics, name_of, properties()));
    out_.warnings.push_back(
        fmt::format("{} is set, but Penstock has no ZooKeeper mode. Running as a single KRaft node. Tools "
                    "that read ZooKeeper will not find this broker or its topics.",
                    name_of("zookeeper.connect")));
    return {};
  }

  // A node that is meant to be part of a larger cluster must not start as a cluster of its own.
  base::Result<> check_can_default() const {
    const std::string roles = variable_for("process.roles");
    // The defaults have no authentication, so they must not replace a file that is empty or cut short.
    if (!style_.config_file.empty() && !out_.zookeeper) {
      return base::fail(base::Errc::kInvalidArgument,
                        fmt::format("{}: config process.roles: must be set", style_.config_file));
    }
    if (get(kVotersKey).contains(',') || get(kBootstrapKey).contains(',') || !initial_controllers_.empty()) {
      return base::fail(base::Errc::kInvalidArgument,
                        fmt::format("variable {}: must be set, because a quorum is configured", roles));
    }
    return {};
  }

  // A node without an ID takes that of the only voter. If every container did, each would be its own cluster.
  base::Result<> check_is_the_voter() const {
    const std::vector<Endpoint> voters = split_endpoints(base::replace_all(get(kVotersKey), "@", "://"));
    if (!node_id().empty() || voters.empty()) return {};
    const Endpoint& voter = voters.front();
    // The name of a Kubernetes Service does not resolve to the pod's address.
    const std::vector<Endpoint> own = split_endpoints(get("listeners") + "," + get("advertised.listeners"));
    if (voter.host == "0.0.0.0" || std::ranges::count(own, voter.host, &Endpoint::host) > 0 ||
        host_.is_own_name(voter.host))
      return {};
    return base::fail(base::Errc::kInvalidArgument,
                      fmt::format("variable {0}: must be set, because the voter {1} in {2} is not this host, "
                                  "and this node would become a separate cluster. If it is that voter, set "
                                  "{0}={3}. Otherwise set another ID and {4}=broker.",
                                  variable_for("node.id"), voter.host, variable_for(kVotersKey), voter.name,
                                  variable_for("process.roles")));
  }

  // Earlier images ignored all variables, so one that was left over must not lead away from their data.
  base::Result<> check_no_earlier_data() const {
    if (earlier_directory_.empty()) return {};
    const auto meta =
        read_properties_file(host_, earlier_directory_ + "/meta.properties").value_or(std::nullopt);
    if (!meta || value_of(*meta, "cluster.id") != kSingleNodeClusterId) return {};
    return base::fail(
        base::Errc::kConflict,
        fmt::format("Refusing to format {0}: an earlier start left this node's data in {1}. To keep "
                    "it, set {2}={1}. To start empty, run without that volume.",
                    get("log.dirs"), earlier_directory_, variable_for("log.dirs")));
  }

  // Returns an empty string if the node takes its ID from the data that it finds.
  std::string expected_node_id() const {
    if (unprefixed_.node_id) return unprefixed_.node_id.value;
    const std::string voters = get(kVotersKey);
    if (!node_id().empty() || voters.empty()) return node_id();
    return voters.contains(',') ? kDebeziumNodeId : voters.substr(0, voters.find('@'));
  }

  base::Result<> read_directories() {
    // apache/kafka and cp-kafka declare the same volume, so only other images can have left data beneath it.
    const bool may_have_hidden_data = is_bitnami_ || style_.config_file == kImageConfigFile;
    if (may_have_hidden_data) TRY(check_no_hidden_volume(host_, properties()));
    is_directory_configured_ = !get("log.dirs").empty() || !get("log.dir").empty();
    if (get("log.dirs").empty()) {
      if (get("process.roles").empty() && !get("zookeeper.connect").empty())
        TRY(check_no_wurstmeister_data(host_));
      const Style style = is_bitnami_                    ? Style::kBitnami
                          : get("process.roles").empty() ? Style::kNone
                                                         : Style::kApache;
      TRY_ASSIGN(properties()["log.dirs"],
                 choose_data_directory(host_, get("log.dir"), style, expected_node_id()));
    }
    out_.directories =
        base::split_config_list(base::distinct_config_list(get("log.dirs") + "," + get("metadata.log.dir")));
    for (const std::string& directory : out_.directories) {
      TRY_ASSIGN(const auto found, read_identity(host_, directory));
      if (found) identity_ = found;
      if (!found && directory == out_.directories.front()) needs_format_ = true;
    }
    if (!identity_) TRY(check_no_earlier_data());
    if (is_in_image_) {
      const DirectoryChoice choice{.directories = out_.directories,
                                   .variable = variable_for("log.dirs"),
                                   .is_configured = is_directory_configured_,
                                   .is_new = !identity_};
      TRY_ASSIGN(const auto warnings, check_unused_volumes(host_, choice));
      out_.warnings.insert(out_.warnings.end(), warnings.begin(), warnings.end());
    }
    if (const auto visible = check_no_hidden_volume(host_, properties()); !visible)
      out_.warnings.push_back(visible.error().what());
    if (identity_ && !style_.cluster_id.empty() && style_.cluster_id != identity_->cluster_id) {
      out_.warnings.push_back(
          fmt::format("Ignoring the cluster ID {} from the environment: the data belongs to cluster {}",
                      style_.cluster_id, identity_->cluster_id));
    }
    return {};
  }

  // Port 9092 is advertised as `kafka` only where that name leads here. Otherwise it serves the host, like
  // 9094.
  void add_default_listeners() {
    const bool is_named_kafka = host_.variables.contains("KAFKA_SERVICE_HOST") || host_.is_own_name("kafka");
    // If the user protects port 9092, the second port must not offer a way around that.
    const bool has_host_port =
        mapped_protocol("PLAINTEXT").value_or("PLAINTEXT") == "PLAINTEXT" || mapped_protocol("HOST");
    properties()["listeners"] = has_host_port ? "PLAINTEXT://:9092,HOST://:9094" : "PLAINTEXT://:9092";
    // Debezium's image advertises the container's address.
    const std::string other_name = has_unprefixed() ? host_.own_address() : "localhost";
    add("advertised.listeners", fmt::format("PLAINTEXT://{}:9092{}", is_named_kafka ? "kafka" : other_name,
                                            has_host_port ? ",HOST://localhost:9092" : ""));
    if (has_host_port) add_protocol("HOST");
  }

  std::optional<std::string> mapped_protocol(std::string_view listener) const {
    for (const std::string& entry :
         base::split_config_list(base::to_upper(get("listener.security.protocol.map")))) {
      const std::vector<std::string> pair = base::split_words(entry, ": \t");
      if (pair.size() == 2 && pair[0] == listener) return pair[1];
    }
    return std::nullopt;
  }

  void add_protocol(const std::string& listener) {
    const std::string key = "listener.security.protocol.map";
    add(key, "PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL");
    if (!mapped_protocol(listener)) properties()[key] = fmt::format("{},{}:PLAINTEXT", get(key), listener);
  }

  // Other nodes must reach the controller, but its plaintext port must not bypass a single broker's security.
  std::string default_controller_host() const {
    const auto is_plaintext = [&](const Endpoint& listener) {
      return mapped_protocol(listener.name).value_or(listener.name) == "PLAINTEXT";
    };
    const std::string quorum = configured_quorum(style_.properties);
    const bool may_have_peers =
        has_unprefixed_quorum() && !quorum.contains("localhost:") && !quorum.contains("127.0.0.1:");
    const bool is_open =
        !is_self_sufficient(style_.properties) ||
        (may_have_peers && std::ranges::all_of(split_endpoints(get("listeners")), is_plaintext));
    if (!is_open) return "localhost";
    return unprefixed_.host ? unprefixed_.host.value : "0.0.0.0";
  }

  void add_node_defaults() {
    add("process.roles", "broker,controller");
    const std::vector<std::string> voter = base::split_words(get(kVotersKey), "@");
    if (node_id().empty())
      properties()["node.id"] = identity_ ? identity_->node_id : voter.empty() ? "0" : voter.front();
    add("controller.listener.names", "CONTROLLER");
    add("group.initial.rebalance.delay.ms", "0");
    if (get("listeners").empty() && get("process.roles").contains("broker")) add_default_listeners();
    const std::vector<Endpoint> listeners = split_endpoints(get("listeners"));
    const std::string name = base::to_upper(get("controller.listener.names"));
    if (has_unprefixed()) add_protocol(name);
    if (get("process.roles").contains("controller") &&
        std::ranges::count(listeners, name, &Endpoint::name) == 0) {
      int port = 9093;
      while (std::ranges::count(listeners, std::to_string(port), &Endpoint::port) > 0)
        port = std::max(port + 1, 29093);
      properties()["listeners"] =
          fmt::format("{}{}{}://{}:{}", get("listeners"), get("listeners").empty() ? "" : ",", name,
                      default_controller_host(),
                      unprefixed_.controller_port ? unprefixed_.controller_port.value : std::to_string(port));
      add_protocol(name);
    }
    if (identity_ && identity_->is_only_static_voter)
      add(kVotersKey, node_id() + "@" + local_controller_address());
  }

  std::optional<Endpoint> controller_listener(std::string_view key) const {
    const std::vector<std::string> names =
        base::split_config_list(base::to_upper(get("controller.listener.names")));
    for (const Endpoint& listener : split_endpoints(get(key))) {
      if (!names.empty() && listener.name == names.front()) return listener;
    }
    return std::nullopt;
  }

  std::string local_controller_address() const {
    const Endpoint own = controller_listener("listeners").value_or(Endpoint());
    return fmt::format("{}:{}", own.host.empty() || own.host == "0.0.0.0" ? "localhost" : own.host, own.port);
  }

  void add_quorum_defaults() {
    // Bitnami's image wants both. The initial controllers make the quorum dynamic, and the voters only locate
    // it.
    if (!initial_controllers_.empty()) {
      std::vector<std::string> addresses;
      for (const std::string& voter : base::split_config_list(initial_controllers_)) {
        const std::size_t host = voter.find('@') + 1;
        addresses.push_back(voter.substr(host, voter.rfind(':') - host));
      }
      add(kBootstrapKey, fmt::format("{}", fmt::join(addresses, ",")));
      if (needs_format_) properties().erase(kVotersKey);
    }
    if (get(kVotersKey).empty() && controller_listener("listeners"))
      add(kBootstrapKey, local_controller_address());
  }

  // Kafka advertises the fully qualified name for an empty host. Other pods of a StatefulSet resolve only
  // that.
  void qualify_advertised_hosts() {
    std::vector<Endpoint> advertised =
        split_endpoints(get(get("advertised.listeners").empty() ? "listeners" : "advertised.listeners"));
    if (std::ranges::count(advertised, "", &Endpoint::host) == 0) return;
    const std::string name = host_.qualified_name();
    if (name.empty()) return;
    // An address that is only bound cannot be advertised. The broker finds one for such a listener.
    std::erase_if(advertised, [](const Endpoint& endpoint) { return endpoint.host == "0.0.0.0"; });
    for (Endpoint& endpoint : advertised) {
      if (endpoint.host.empty()) endpoint.host = name;
    }
    properties()["advertised.listeners"] = join_endpoints(advertised);
  }

  bool is_only_bootstrap_server() const {
    const std::vector<Endpoint> servers = split_endpoints("CONTROLLER://" + get(kBootstrapKey));
    if (servers.size() != 1 || get(kBootstrapKey).contains(',')) return false;
    const Endpoint& server = servers.front();
    for (const char* key : {"listeners", "advertised.listeners"}) {
      const std::optional<Endpoint> own = controller_listener(key);
      if (own && own->port == server.port && (own->host == server.host || host_.is_own_name(server.host)))
        return true;
    }
    return false;
  }

  base::Result<std::vector<std::string>> quorum_arguments() const {
    using Arguments = std::vector<std::string>;
    if (!get("process.roles").contains("controller") || !get(kVotersKey).empty()) return Arguments();
    // Only the data directory is new. The metadata directory has its quorum already.
    if (identity_) return Arguments{"--no-initial-controllers"};
    if (!initial_controllers_.empty()) {
      const auto is_self = [&](const std::string& voter) { return voter.starts_with(node_id() + "@"); };
      const std::vector<std::string> voters = base::split_config_list(initial_controllers_);
      if (std::ranges::none_of(voters, is_self)) return Arguments{"--no-initial-controllers"};
      // A sole voter elects itself, so only a new directory ID can reveal that it has lost its volume.
      if (voters.size() == 1) return Arguments{"--standalone"};
      return Arguments{"--initial-controllers", initial_controllers_};
    }
    if (style_.config_file == kImageConfigFile || is_only_bootstrap_server())
      return Arguments{"--standalone"};
    if (is_bitnami_ || base::to_lower(get("controller.quorum.auto.join.enable")) == "true")
      return Arguments{"--no-initial-controllers"};
    return base::fail(
        base::Errc::kInvalidArgument,
        fmt::format("Cannot format {}: the first voters of the quorum are not known. For a new cluster, "
                    "set {} or KAFKA_INITIAL_CONTROLLERS. To join a running quorum, set {}=true.",
                    get("log.dirs"), variable_for(kVotersKey),
                    variable_for("controller.quorum.auto.join.enable")));
  }

  base::Result<> plan_format(bool uses_defaults) {
    std::string id = identity_ ? identity_->cluster_id : style_.cluster_id;
    if (id.empty() && is_bitnami_) id = get("cluster.id");
    if (id.empty() && is_bitnami_) {
      id = host_.random_cluster_id;
      if (get(kVotersKey).contains(',') || get(kBootstrapKey).contains(',') ||
          !controller_listener("listeners")) {
        return base::fail(
            base::Errc::kInvalidArgument,
            "variable KAFKA_CLUSTER_ID: must be set, to the same value on every node of the cluster");
      }
    }
    if (id.empty() && out_.zookeeper) id = host_.random_cluster_id;
    if (id.empty())
      id = uses_defaults || style_.config_file == kImageConfigFile ? kSingleNodeClusterId : kApacheClusterId;
    TRY_ASSIGN(out_.format_arguments, quorum_arguments());
    out_.format_arguments.push_back("--cluster-id=" + id);
    for (const std::string& user : style_.scram_users) out_.format_arguments.push_back("--add-scram=" + user);
    return {};
  }

  const Host& host_;
  Variables variables_;
  bool is_bitnami_;
  StyleConfig style_;
  // These are empty unless they apply.
  UnprefixedSettings unprefixed_;
  // Outside the image, mounts and config files may belong to other installations.
  bool is_in_image_ = false;
  bool is_directory_configured_ = false;
  std::string initial_controllers_;
  std::string topics_text_;
  std::string topics_separator_;
  // The data directory in the image's config file, which earlier images used. It is empty without that file.
  std::string earlier_directory_;
  std::optional<Identity> identity_;
  bool needs_format_ = false;
  Translation out_;
};

}  // namespace

base::Result<Translation> translate(const Host& host, const Adjust& adjust) {
  return Translator(host).run(adjust);
}

std::string properties_file_text(const base::Properties& properties) {
  const auto escape = [](std::string_view text, std::string_view special) {
    std::string escaped;
    for (const char c : text) {
      const bool is_leading_space = c == ' ' && escaped.empty();
      if (c == '\\' || is_leading_space || special.contains(c)) escaped += '\\';
      escaped += static_cast<unsigned char>(c) < ' ' ? fmt::format("\\u{:04x}", static_cast<int>(c))
                                                     : std::string(1, c);
    }
    return escaped;
  };
  std::string text;
  for (const auto& [key, value] : properties)
    text += fmt::format("{}={}\n", escape(key, " =:#!"), escape(value, ""));
  return text;
}

base::Properties image_config() {
  return {
      {"process.roles", "broker,controller"},
      {"node.id", "0"},
      {"controller.listener.names", "CONTROLLER"},
      {kBootstrapKey, "localhost:9093"},
      {"listeners", "PLAINTEXT://:9092,HOST://:9094,CONTROLLER://localhost:9093"},
      {"advertised.listeners", "PLAINTEXT://kafka:9092,HOST://localhost:9092,CONTROLLER://localhost:9093"},
      {"listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,HOST:PLAINTEXT,CONTROLLER:PLAINTEXT"},
      {"inter.broker.listener.name", "PLAINTEXT"},
      {"log.dirs", "/var/lib/penstock/data"},
      {"group.initial.rebalance.delay.ms", "0"}};
}

}  // namespace penstock::server::env
