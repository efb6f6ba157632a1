// The variables without the prefix KAFKA_ that debezium/kafka reads, such as NODE_ID, and their equivalents
// in ubuntu/kafka, spotify/kafka and ches/kafka. They only fill in configs that are not set otherwise.
//
// Threads: values and pure functions of the Host.
// Source: the start scripts of debezium/kafka 2.7 and 3.7, spotify/kafka and ches/kafka.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/config.h"
#include "base/error.h"
#include "broker/server/container/data_directory.h"
#include "broker/server/container/host.h"

namespace penstock::server::env {

// A setting, and the variable that it came from. Both are empty if it is not set.
struct Setting {
  std::string variable;
  std::string value;

  explicit operator bool() const { return !value.empty(); }
};

struct UnprefixedSettings {
  Setting node_id;
  Setting role;
  Setting zookeeper;
  Setting topics;
  Setting advertised_host;
  Setting advertised_port;
  // Other programs use these names too, so they count only beside one of the settings above.
  Setting host;
  Setting port;
  Setting controller_port;

  // Returns the variables that are set, or nothing if the node is not configured this way.
  std::vector<std::string> variables() const;
};

UnprefixedSettings read_unprefixed_settings(const Host& host, const base::Properties& properties);

// Returns a warning for each variable of these images that is never applied.
std::vector<std::string> unprefixed_variable_warnings(const Host& host);

// Release 0.3.0 ignored these settings, and formatted each container as a cluster of its own. Returns whether
// the data is of such a node, and would be unavailable with the settings.
bool was_formatted_without(const UnprefixedSettings& settings, const base::Properties& properties,
                           const Identity& identity);

// Sets the node ID, the roles and zookeeper.connect. `identity` is empty for a new node.
// ERRORS: kInvalidArgument naming the variable, also if a new node would become a separate cluster.
base::Result<> apply_node_settings(const UnprefixedSettings& settings,
                                   const std::optional<Identity>& identity, base::Properties& properties);

// Sets the listeners, after apply_node_settings(). A sole controller without address settings is left to the
// defaults of the single broker.
void apply_listener_settings(const Host& host, const UnprefixedSettings& settings,
                             base::Properties& properties);

// Returns controller.quorum.voters, or else controller.quorum.bootstrap.servers.
std::string configured_quorum(const base::Properties& properties);

// Returns whether the node can serve clients without another node.
bool is_self_sufficient(const base::Properties& properties);

}  // namespace penstock::server::env
