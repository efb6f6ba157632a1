// The console's process: one port with the page and its calls, on one reactor.
//
// Threads: blocks the calling thread, which becomes the reactor's.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/backup/broker_target.h"
#include "cli/console/balancing_source.h"
#include "cli/console/watcher.h"
#include "cli/records/schema_options.h"

namespace penstock::console {

struct Settings {
  std::vector<kafka::Endpoint> listen;  // At least one.
  std::vector<std::string> hosts;       // By which it may be asked for, beside loopback's names.
  std::string name;                     // Of the cluster, for people.
  cli::AdminOptions client;
  std::string certificate_file, key_file;  // Both empty: plain HTTP.
  bool has_logins = false;
  bool takes_passwords = false, takes_tokens = false;  // With logins, one at least.
  bool may_write = false;
  // The commands that the page shows end with this, such as " --command-config FILE".
  std::string login_options{};
  MetricsAddresses metrics;
  BalancingOrigin balancing{};
  std::optional<cli::backups::BrokerSettings> admin_port{};  // The backups are listed through it.
  cli::SchemaOptions schemas{};
};

// Says on stdout where it listens, and serves until Ctrl-C or SIGTERM. ERRORS: those of listening, and of the
// keys.
base::Result<> serve(const Settings& settings);

}  // namespace penstock::console
