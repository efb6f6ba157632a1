// What all subsystems of a node share: its identity, its environment and the services that they publish.
//
// Threads: It does not change once the node has started, except where a member says so.
#pragma once

#include <atomic>
#include <string>
#include <vector>

#include "broker/handlers/services.h"
#include "broker/metadata/config.h"
#include "broker/node/broker_lifecycle.h"
#include "broker/node/metadata_node.h"
#include "broker/server/config/cache_sizes.h"
#include "broker/server/config/config.h"
#include "broker/server/env/environment.h"
#include "broker/server/env/peer_redirects.h"

namespace penstock::server {

class Subsystem;

struct NodeContext {
  // Set these three before load().
  base::Properties properties;
  PeerRedirects redirects;
  Environment* environment = nullptr;

  MemoryLimit memory;  // Once the node has started, only the control reactor uses it.
  ServerConfig server;
  metadata::MetadataConfig metadata_config;
  bool is_broker = false;
  bool is_controller = false;
  Listeners listeners;
  std::string directory;
  base::Uuid incarnation_id;  // It identifies this process.

  std::vector<Subsystem*> subsystems;  // They are in the order in which they are opened.
  // Each subsystem sets its part of these when it opens. Earlier subsystems may use them after the start.
  handlers::Services services;
  metadata::MetadataNode* metadata = nullptr;
  metadata::BrokerLifecycle* lifecycle = nullptr;

  std::atomic<bool> is_ready = false;
  std::atomic<bool> is_isolated = false;       // IsolationWatch sets it.
  std::atomic<bool> has_lost_session = false;  // It has been isolated for longer than its session timeout.
  bool is_start_given_up = false;              // Only the control reactor uses these two.
  bool is_stopping = false;

  // Loads and validates the configs of the node and of all subsystems. ERRORS: kInvalidArgument.
  base::Result<> load();
  // Returns every section that server.properties is loaded into.
  std::vector<const base::ConfigSection*> sections() const;
  void warn_about_ignored_configs() const;

  kafka::NodeId id() const { return kafka::NodeId(metadata_config.node_id()); }
  aio::Reactor& control() const { return environment->control(); }
  aio::Reactor& bulk() const { return environment->bulk(); }
  const std::string& metadata_directory() const {
    return metadata_config.log_dir().empty() ? directory : metadata_config.log_dir();
  }
  bool is_controller_listener(const std::string& name) const;
  std::vector<metadata::Endpoint> endpoints(bool of_controllers) const;
  // Returns whether the metadata log or the data directory has failed. Any thread may call it.
  bool has_failed() const;
  base::Result<> check_start_wanted() const;

 private:
  bool is_listener_config(std::string_view key) const;
  base::Result<> check_roles() const;
};

}  // namespace penstock::server
