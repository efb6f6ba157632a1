// The environment variables that are still to be translated, and the text helpers that all styles share.
//
// Threads: values and pure functions.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/config.h"
#include "base/error.h"
#include "broker/server/container/host.h"

namespace penstock::server::env {

// Each step takes the variables that it understands, so that those left at the end can be reported.
class Variables {
 public:
  using Map = std::map<std::string, std::string, std::less<>>;

  // Drops the variables that Kubernetes and Docker define for each Service or link, such as KAFKA_PORT.
  explicit Variables(Map all);

  // Returns an empty string if the variable is not set.
  std::string get(std::string_view name) const;
  std::optional<std::string> take(std::string_view name);
  // Returns the fallback if the variable is unset or empty, as `${NAME:-fallback}` does.
  std::string take_or(std::string_view name, std::string_view fallback = "");
  void set(const std::string& name, std::string value) { map_[name] = std::move(value); }
  std::vector<std::string> names(std::string_view prefix = "") const;

 private:
  Map map_;
};

inline constexpr std::string_view kJaasFileOption = "-Djava.security.auth.login.config=";

struct JvmSettings {
  // The variables with settings that have no effect. Only the location of the JAAS file has one.
  std::vector<std::string> ignored;
  // The system properties of all of them, as -Dname=value options.
  std::string system_properties;
};
JvmSettings take_jvm_settings(Variables& variables);

// Returns what Kafka reads when an image writes the variable into server.properties: backslash escapes and
// continuation lines apply. Unlike there, a plain line break stays in the value.
// ERRORS: kInvalidArgument naming the variable, never its value.
base::Result<std::string> property_value(std::string_view variable, std::string_view text);

// Returns nothing if the file does not exist. ERRORS: those of reading and parsing, naming the file.
base::Result<std::optional<base::Properties>> read_properties_file(const Host& host, const std::string& path);
// Returns the content without trailing line feeds, as `$(cat FILE)` does. ERRORS: they name the variable.
base::Result<std::string> read_secret_file(const Host& host, std::string_view variable,
                                           const std::string& path);
// An unreadable file counts as existing, so that the code that opens it reports the cause.
bool file_exists(const Host& host, const std::string& path);

// Returns the trimmed value, or an empty string if the key is not set.
std::string value_of(const base::Properties& properties, std::string_view key);

// Returns node.id, or else broker.id, or else an empty string.
std::string configured_node_id(const base::Properties& properties);

inline constexpr const char* kVotersKey = "controller.quorum.voters";
inline constexpr const char* kBootstrapKey = "controller.quorum.bootstrap.servers";

// An entry of `listeners` or `advertised.listeners`.
struct Endpoint {
  std::string name;
  std::string host;
  std::string port;
};
// Skips malformed entries, which the broker reports when it loads the config.
std::vector<Endpoint> split_endpoints(std::string_view list);
std::string join_endpoints(const std::vector<Endpoint>& endpoints);

}  // namespace penstock::server::env
