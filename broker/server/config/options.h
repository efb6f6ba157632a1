// The command line of penstock-broker.
#pragma once

#include <string>
#include <vector>

#include "base/config.h"
#include "base/error.h"
#include "broker/server/config/pod_options.h"
#include "broker/server/container/translate.h"

namespace penstock::server {

struct Options {
  std::string config_path;
  // The config comes from variables and mounted files instead of `config_path`.
  bool from_environment = false;
  // With `from_environment`, print the config and exit.
  bool wants_config = false;
  // `config_path` was given without --config, as kafka-server-start.sh takes it.
  bool has_kafka_syntax = false;
  base::Properties overrides;
  // The format command prints only what kafka-storage.sh prints, and may run without the passwords of a
  // start.
  bool is_for_format = false;
  PodOptions pod;
  // Format an empty data directory before the start; the arguments are those of the format command.
  bool format_if_empty = false;
  std::vector<std::string> format_arguments;
  bool wants_help = false;
  bool wants_version = false;
};

// `arguments` without the program's name. ERRORS: kInvalidArgument naming the option.
base::Result<Options> parse_options(const std::vector<std::string>& arguments);

// What --help prints.
std::string usage();

// The file's properties with the overrides over them, and what the pod's ordinal makes of them.
// ERRORS: kNotFound, kInvalidArgument naming file and line, or the option.
base::Result<base::Properties> load_properties(const Options& options);

// Does the same for --from-environment. ERRORS: those of env::translate().
base::Result<env::Translation> load_environment(const Options& options, const env::Host& host);

}  // namespace penstock::server
