#include "broker/server/format/format.h"

#include <algorithm>
#include <cstdio>
#include <optional>

#include <fmt/core.h>

#include "base/argument_reader.h"
#include "base/clock.h"
#include "base/log_control.h"
#include "base/text.h"
#include "broker/metadata/config.h"
#include "broker/metadata/features.h"
#include "broker/metadata/static_voters.h"
#include "broker/raft/voters.h"
#include "broker/server/config/config.h"
#include "broker/server/config/config_location.h"
#include "broker/server/config/options.h"
#include "broker/server/format/scram_argument.h"
#include "broker/server/format/storage_format.h"
#include "broker/storage/log_directory.h"

namespace penstock::server {

using base::Errc;
using base::fail;

namespace {

constexpr const char* kUsage = R"(penstock-broker format --config FILE --cluster-id ID
    [--standalone | --initial-controllers ID@HOST:PORT:DIRECTORY,... | --no-initial-controllers] [OPTION]...
penstock-broker format --random-uuid

Format a node's data directory before its first start.

Options:
  --config FILE                Read the node's configuration from this server.properties file.
  --cluster-id ID              Set the cluster ID. Use the same ID on every node of the cluster.
  --standalone                 Bootstrap a dynamic quorum with this controller as its only voter.
  --initial-controllers LIST   Bootstrap a dynamic quorum with these voters. Each is ID@HOST:PORT:DIRECTORY,
                               where DIRECTORY is the voter's directory ID.
  --no-initial-controllers     Format a node that joins an existing dynamic quorum.
  --directory-id ID            Set the directory ID (default: this node's entry in the voter list, or random).
  --feature NAME=LEVEL         Set the initial level of a feature. Can be repeated.
  --release-version VERSION    Set the initial feature levels to those of this Kafka release.
  --ignore-formatted           Skip directories that are already formatted instead of failing.
  --add-scram CREDENTIAL       Add a SCRAM credential, written as 'SCRAM-SHA-512=[name=NAME,password=PASSWORD]'.
                               Can be repeated.
  --override KEY=VALUE         Override a config. Can be repeated.
  --random-uuid                Print a random UUID to use as a cluster ID or directory ID, and exit.

Omit --standalone and --initial-controllers if controller.quorum.voters is set (a static quorum).
)";

struct Arguments {
  std::string config;
  std::string cluster_id;
  std::string initial_controllers;
  std::string directory_id;
  std::string first_start;  // Only for format_if_empty.
  std::string release_version;
  std::vector<std::string> features{};
  std::vector<std::string> credentials{};
  std::vector<std::string> overrides{};
  bool is_standalone = false;
  bool is_without_controllers = false;
  bool is_ignoring_formatted = false;
  bool is_random_uuid = false;
  bool is_help = false;
};

base::Result<Arguments> parse_arguments(const std::vector<std::string>& texts) {
  Arguments arguments;
  for (base::ArgumentReader reader(texts); reader.next();) {
    const std::string_view name = reader.name();
    bool* flag = nullptr;
    if (name == "--standalone" || name == "-s") flag = &arguments.is_standalone;
    if (name == "--no-initial-controllers" || name == "-N") flag = &arguments.is_without_controllers;
    if (name == "--ignore-formatted" || name == "-g") flag = &arguments.is_ignoring_formatted;
    if (name == "--random-uuid" || name == "random-uuid") flag = &arguments.is_random_uuid;
    if (name == "--help" || name == "-h") flag = &arguments.is_help;
    if (flag != nullptr) {
      TRY_ASSIGN(*flag, reader.switch_value());
      continue;
    }
    std::string* into = nullptr;
    if (name == "--config" || name == "-c") into = &arguments.config;
    if (name == "--cluster-id" || name == "-t") into = &arguments.cluster_id;
    if (name == "--initial-controllers" || name == "-I") into = &arguments.initial_controllers;
    if (name == "--directory-id") into = &arguments.directory_id;
    if (name == "--first-start") into = &arguments.first_start;
    if (name == "--release-version" || name == "-r") into = &arguments.release_version;
    if (name == "--feature" || name == "-f") into = &arguments.features.emplace_back();
    if (name == "--add-scram" || name == "-S") into = &arguments.credentials.emplace_back();
    if (name == "--override") into = &arguments.overrides.emplace_back();
    if (into == nullptr)
      return fail(Errc::kInvalidArgument, fmt::format("unknown argument {}", reader.argument()));
    TRY_ASSIGN(*into, reader.take_value());
    // An unset variable of a script must not mean the newest release, from which there may be no way back.
    if (into == &arguments.release_version && into->empty())
      return fail(Errc::kInvalidArgument, fmt::format("{} needs a value", name));
  }
  return arguments;
}

base::Result<std::map<std::string, std::int16_t>> parse_features(const Arguments& arguments) {
  std::map<std::string, std::int16_t> features;
  if (!arguments.release_version.empty()) {
    TRY_ASSIGN(features[std::string(metadata::kMetadataVersion)],
               metadata::parse_release_version(arguments.release_version));
  }
  for (const auto& text : arguments.features) {
    const auto equals = text.find('=');
    if (equals == std::string::npos) {
      return fail(Errc::kInvalidArgument, fmt::format("--feature {}: expected NAME=LEVEL", text));
    }
    const std::string name = text.substr(0, equals);
    if (name == metadata::kMetadataVersion && !arguments.release_version.empty())
      return fail(Errc::kInvalidArgument,
                  fmt::format("--release-version cannot be combined with --feature {}", text));
    if (!metadata::is_known_feature(name)) {
      return fail(Errc::kInvalidArgument, fmt::format("--feature {}: unknown feature {}", text, name));
    }
    TRY_ASSIGN(const auto level, base::ConfigValue<std::int16_t>::parse("--feature " + name,
                                                                        text.substr(equals + 1), {.min = 0}));
    TRY(metadata::check_feature(name, level));
    features[name] = level;
  }
  if (const auto version = features.find(std::string(metadata::kMetadataVersion));
      version != features.end()) {
    for (const auto& [name, level] : features) TRY(metadata::check_dependency(name, level, version->second));
  }
  return features;
}

// Only the first active controller of a new cluster uses the initial levels. A node that can only join gets
// no default levels, because an earlier release refuses a directory with an empty log and a level that it
// lacks, which would prevent a rollback.
void add_default_features(const metadata::MetadataConfig& config, FormatPlan& plan) {
  const auto& roles = config.process_roles();
  const bool is_static_voter =
      !config.quorum_voters().empty() && std::ranges::find(roles, "controller") != roles.end();
  if (!plan.is_standalone && !plan.voters && !is_static_voter) return;
  const auto version = plan.features.find(std::string(metadata::kMetadataVersion));
  plan.features.merge(metadata::default_levels(version == plan.features.end() ? metadata::kMetadataVersionNew
                                                                              : version->second));
}

// Checks that the arguments agree with controller.quorum.voters on whether the quorum is static.
base::Result<> check_quorum_kind(const Arguments& arguments, const FormatPlan& plan, bool is_static) {
  if (is_static &&
      (arguments.is_standalone || !arguments.initial_controllers.empty() || !arguments.first_start.empty())) {
    return fail(Errc::kInvalidArgument,
                "You cannot specify controller.quorum.voters and format the node with --initial-controllers, "
                "--standalone or --first-start. Omit the option for a static quorum, or replace the key with "
                "controller.quorum.bootstrap.servers for a dynamic one.");
  }
  const auto level = plan.features.find(std::string(metadata::kKraftVersionFeature));
  if (level == plan.features.end() || (level->second == 0) == is_static) return {};
  return fail(
      Errc::kInvalidArgument,
      fmt::format("Cannot set kraft.version to {} {} controller.quorum.voters. Level 0 is a static quorum, "
                  "which needs that key; level 1 is a dynamic quorum, which is formatted without it.",
                  level->second, is_static ? "with" : "without"));
}

base::Result<> plan_quorum(const Arguments& arguments, const ServerConfig& server,
                           const metadata::MetadataConfig& config, FormatPlan& plan) {
  const auto roles = config.process_roles();
  const bool is_controller = std::ranges::find(roles, "controller") != roles.end();
  const int ways = (arguments.is_standalone ? 1 : 0) + (arguments.is_without_controllers ? 1 : 0) +
                   (arguments.initial_controllers.empty() ? 0 : 1);
  if (ways > 1) {
    return fail(Errc::kInvalidArgument,
                "use only one of --standalone, --initial-controllers and --no-initial-controllers");
  }
  TRY_ASSIGN(const raft::VoterSet static_voters, metadata::static_voters(config));
  TRY(check_quorum_kind(arguments, plan, !static_voters.empty()));
  // The directory of a static quorum records neither voters nor a kraft.version.
  if (!static_voters.empty()) return {};
  if (!is_controller) {
    if (ways == 1 && !arguments.is_without_controllers) {
      return fail(Errc::kInvalidArgument,
                  "--standalone and --initial-controllers require the controller role in process.roles");
    }
    return {};
  }
  if (ways == 0) {
    return fail(Errc::kInvalidArgument,
                "a controller needs one of --standalone, --initial-controllers and --no-initial-controllers, "
                "unless controller.quorum.voters is set");
  }
  if (config.controller_listener_names().empty()) {
    return fail_config(Errc::kInvalidArgument, "controller.listener.names",
                       "must contain at least one listener name");
  }
  const std::string listener = config.controller_listener_names().front();
  if (!arguments.initial_controllers.empty()) {
    TRY_ASSIGN(plan.voters, raft::parse_voters(arguments.initial_controllers, listener));
  }
  plan.is_standalone = arguments.is_standalone;
  TRY_ASSIGN(const auto listeners,
             resolve_listeners(server, config.controller_listener_names(), host_name()));
  for (const auto& address : listeners.advertised) {
    if (address.name == listener) plan.controller_endpoints = {{address.name, address.host, address.port}};
  }
  return {};
}

base::Result<FormatPlan> make_plan(const Arguments& arguments, const base::Properties& properties) {
  FormatPlan plan;
  ServerConfig server;
  metadata::MetadataConfig config;
  TRY(server.load(properties));
  TRY(config.load(properties));
  if (config.node_id() < 0) return fail_config(Errc::kInvalidArgument, "node.id", "must be set");
  if (arguments.cluster_id.empty()) return fail(Errc::kInvalidArgument, "--cluster-id is required");
  if (arguments.cluster_id.size() > 250)
    return fail(Errc::kInvalidArgument, "--cluster-id is longer than 250 characters");
  plan.cluster_id = arguments.cluster_id;
  plan.node = kafka::NodeId(config.node_id());
  plan.is_ignoring_formatted = arguments.is_ignoring_formatted;
  TRY_ASSIGN(const auto directory, data_directory(server));
  plan.directories = {directory};
  if (!config.log_dir().empty() && config.log_dir() != directory)
    plan.directories.push_back(config.log_dir());
  plan.metadata_directory = plan.directories.back();
  if (!arguments.directory_id.empty()) {
    TRY_ASSIGN(plan.directory_id, base::Uuid::parse(arguments.directory_id));
  }
  TRY_ASSIGN(plan.features, parse_features(arguments));
  base::SystemRandom random;
  for (const std::string& text : arguments.credentials) {
    TRY_ASSIGN(plan.credentials.emplace_back(), parse_scram_argument(text, random));
  }
  TRY(plan_quorum(arguments, server, config, plan));
  add_default_features(config, plan);
  return plan;
}

// Returns the options with which the broker would load the same config.
base::Result<Options> config_options(const Arguments& arguments) {
  if (arguments.config.empty()) return fail(Errc::kInvalidArgument, "--config is required");
  Options options;
  options.config_path = arguments.config;
  options.is_for_format = true;
  for (const auto& text : arguments.overrides) {
    const auto equals = text.find('=');
    if (equals == std::string::npos) {
      return fail(Errc::kInvalidArgument, fmt::format("--override {}: expected KEY=VALUE", text));
    }
    options.overrides[text.substr(0, equals)] = text.substr(equals + 1);
  }
  return options;
}

std::string_view kind_of(const FormatPlan& plan, const std::string& directory) {
  if (directory != plan.metadata_directory) return "data directory";
  return plan.is_standalone || plan.voters ? "dynamic metadata voter directory" : "metadata directory";
}

// What is left as it is must be this node's: else it would start as another, or not at all.
base::Result<> check_owners(base::Disk& disk, const FormatPlan& plan) {
  for (const std::string& directory : plan.directories) {
    const auto found = storage::read_meta_properties(disk, directory);
    if (!found && found.error().code() == Errc::kNotFound) continue;
    if (!found) return fail(found.error());
    if (found->cluster_id == plan.cluster_id && found->node_id == plan.node) continue;
    return fail(
        Errc::kInvalidArgument,
        fmt::format("Log directory {} is formatted for node {} of cluster {}, not for node {} of cluster {}.",
                    directory, found->node_id, found->cluster_id, plan.node, plan.cluster_id));
  }
  return {};
}

base::Result<> format(const Arguments& arguments, const base::Properties& properties,
                      bool is_logged = false) {
  TRY_ASSIGN(const auto plan, make_plan(arguments, properties));
  base::PosixDisk disk;
  if (plan.is_ignoring_formatted) TRY(check_owners(disk, plan));
  base::SystemRandom random;
  TRY_ASSIGN(const auto formatted, format_directories(disk, random, base::SystemClock().wall_ms(), plan));
  const auto asked = plan.features.find(std::string(metadata::kMetadataVersion));
  const std::int16_t level = asked == plan.features.end() ? metadata::kMetadataVersionNew : asked->second;
  for (const auto& directory : formatted) {
    const std::string line = fmt::format("Formatting {} {} with metadata.version {}.",
                                         kind_of(plan, directory), directory, metadata::level_name(level));
    is_logged ? base::write_log(base::LogLevel::kInfo, "server", line) : fmt::print("{}\n", line);
  }
  if (formatted.empty()) fmt::print("All of the log directories are already formatted.\n");
  return {};
}

// Whether this node begins the quorum or joins it. What was formatted once is never given the same directory
// id again: a volume that was lost must not vote a second time.
base::Result<> decide_first_start(const base::Properties& properties, Arguments& arguments) {
  base::PosixDisk disk;
  auto content = base::read_file(disk, arguments.first_start, 1 << 20);
  if (!content) return fail(content.error().context("option --first-start"));
  auto parsed = base::parse_properties(base::as_text(*content));
  if (!parsed) return fail(parsed.error().context(arguments.first_start));
  // The volumes that are there already may be of another cluster than the one that was made up for them. That
  // one has a quorum, and must not get a second.
  const auto cluster = parsed->find("cluster.id");
  const bool has_quorum = cluster != parsed->end();
  if (has_quorum) arguments.cluster_id = cluster->second;
  metadata::MetadataConfig config;
  TRY(config.load(properties));
  const std::string node = std::to_string(config.node_id());
  const std::string& voters = (*parsed)["initial.controllers"];
  TRY_ASSIGN(const raft::VoterSet initial, raft::parse_voters(voters, "CONTROLLER"));
  const auto self = std::ranges::find(initial, kafka::NodeId(config.node_id()),
                                      [](const raft::Voter& voter) { return voter.key.id; });
  const std::vector<std::string_view> formatted = base::split((*parsed)["formatted"], ',');
  if (has_quorum || self == initial.end() || std::ranges::find(formatted, node) != formatted.end()) {
    arguments.is_without_controllers = true;
    return {};
  }
  arguments.initial_controllers = voters;
  arguments.directory_id = self->key.directory.to_string();
  return {};
}

}  // namespace

int run_format(const std::vector<std::string>& texts) {
  const auto arguments = parse_arguments(texts);
  if (arguments && arguments->is_help) {
    fmt::print("{}", kUsage);
    return 0;
  }
  if (arguments && arguments->is_random_uuid) {
    base::SystemRandom random;
    fmt::print("{}\n", base::Uuid::random(random).to_string());
    return 0;
  }
  auto done = arguments ? base::Result<>() : base::Result<>(fail(arguments.error()));
  if (done) {
    const auto options = config_options(*arguments);
    const auto properties =
        options ? load_properties(*options) : base::Result<base::Properties>(fail(options.error()));
    done = properties ? format(*arguments, *properties) : base::Result<>(fail(properties.error()));
    std::vector<std::string> overridden;
    for (const std::string& text : arguments->overrides) overridden.push_back(text.substr(0, text.find('=')));
    if (!done) done = fail(with_config_location(done.error(), arguments->config, overridden));
  }
  if (done) return 0;
  fmt::print(stderr, "penstock-broker format: {}\n", done.error().what());
  if (!arguments) fmt::print(stderr, "{}", kUsage);
  return 1;
}

base::Result<> format_if_empty(const base::Properties& properties, const std::vector<std::string>& texts) {
  TRY_ASSIGN(auto arguments, parse_arguments(texts));
  arguments.is_ignoring_formatted = true;
  ServerConfig server;
  TRY(server.load(properties));
  TRY_ASSIGN(const auto directory, data_directory(server));
  base::PosixDisk disk;
  // A formatted directory has its identity: the arguments of its first start do not matter any more.
  if (disk.exists(directory + "/meta.properties")) return {};
  // A broker is starting: what is said here is the beginning of its log.
  base::set_log_format(server.log_format() == "json" ? base::LogFormat::kJson : base::LogFormat::kText);
  if (!arguments.first_start.empty()) TRY(decide_first_start(properties, arguments));
  return format(arguments, properties, true);
}

}  // namespace penstock::server
