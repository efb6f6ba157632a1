#include "broker/server/broker.h"

#include <algorithm>
#include <thread>
#include <utility>

#include <fmt/ranges.h>

#include "base/log.h"
#include "base/log_control.h"
#include "base/open_files.h"
#include "broker/metadata/kafka_configs.h"
#include "broker/metadata/unserved_configs.h"
#include "broker/server/broker_parts.h"
#include "broker/server/config/cache_sizes.h"
#include "broker/server/config/group_configs.h"
#include "broker/server/config/process_limits.h"
#include "broker/server/env/blocking_call.h"
#include "broker/server/env/logger.h"
#include "broker/server/env/thread_environment.h"
#include "broker/server/env/version.h"

namespace penstock::server {

namespace {

// How often a broker that starts looks whether it is to stop.
constexpr auto kBrokerLookEvery = base::milliseconds(100);
// How long it waits for the process that has its data directory. A pod that was deleted by force is there
// again while the last one still ends, and if it gave up at once its kubelet would let it wait longer each
// time.
constexpr auto kLockedMax = base::seconds(10);
constexpr std::size_t kSpareFiles = 32;

// Kafka ignores a name that it does not know. It also starts with a config that we serve, but not for this
// listener. warn_unserved() reports both.
bool is_only_reported(const std::string& key, const std::vector<const base::ConfigSection*>& sections) {
  std::string_view name = metadata::without_listener_prefix(key);
  // Any config of a listener may have the prefix of a SASL mechanism too.
  if (name != key && metadata::find_kafka_broker_config(name) == nullptr)
    name.remove_prefix(name.find('.') + 1);
  return metadata::find_kafka_broker_config(name) == nullptr ||
         std::ranges::any_of(sections, [&](const auto* section) { return section->find(name) != nullptr; });
}

}  // namespace

base::Result<> Broker::Parts::load() {
  TRY(check_kraft_mode(properties));
  group_protocol_config.error = withdraw_invalid_group_configs(properties);
  for (base::ConfigSection* section : loaded) TRY(section->load(properties));
  TRY(group_protocol_config.initialize(kafka::NodeId(metadata_config.node_id())));
  TRY_ASSIGN(const base::LogLevel level, base::parse_log_level(server.log_level()));
  base::set_log_level(level);
  base::set_log_format(server.log_format() == "json" ? base::LogFormat::kJson : base::LogFormat::kText);
  TRY(open_access());
  TRY_ASSIGN(directory, data_directory(server));
  TRY_ASSIGN(listeners, resolve_node_listeners(server, metadata_config, host_name()));
  for (const std::string& key : base::unknown_keys(properties, sections())) {
    if (is_key_of_listener(key) || is_only_reported(key, sections())) continue;
    TRY(metadata::check_unserved(key, properties.at(key)));
  }
  const auto has_role = [this](std::string_view role) {
    const auto& roles = metadata_config.process_roles();
    return std::ranges::find(roles, role) != roles.end();
  };
  is_broker = has_role("broker");
  is_controller = has_role("controller");
  const auto of_controllers = std::ranges::count_if(
      listeners.bound, [this](const ListenerAddress& at) { return is_controller_listener(at.name); });
  if (!is_broker && !is_controller) {
    return base::fail(base::Errc::kInvalidArgument,
                      "config process.roles: must contain broker, controller or both");
  }
  if (metadata_config.controller_listener_names().empty()) {
    return base::fail(base::Errc::kInvalidArgument,
                      "config controller.listener.names: must contain at least one listener name");
  }
  if (is_controller != (of_controllers > 0)) {
    return base::fail(base::Errc::kInvalidArgument,
                      is_controller
                          ? "config listeners: must include a listener from controller.listener.names, "
                            "because this node has the controller role"
                          : "config listeners: must not include a listener from controller.listener.names, "
                            "because this node does not have the controller role");
  }
  if (!is_broker && of_controllers < static_cast<std::ptrdiff_t>(listeners.bound.size())) {
    return base::fail(base::Errc::kInvalidArgument,
                      "config listeners: must include only listeners from controller.listener.names, because "
                      "this node does not have the broker role");
  }
  if (server.queued_bytes_max() > 0 && server.queued_bytes_max() < server.request_bytes_max()) {
    return base::fail(base::Errc::kInvalidArgument,
                      "config queued.max.request.bytes: must be at least socket.request.max.bytes");
  }
  TRY(check_tiered_storage());
  TRY(connection_quotas.load());
  client_connections_max = static_cast<std::size_t>(server.connections_max());
  return doors.load(properties, server, listeners, metadata_config.controller_listener_names());
}

void Broker::Parts::warn_unserved() const {
  std::vector<std::string> unknown;
  std::vector<std::string> without_effect;
  std::vector<std::string> of_zookeeper;
  const std::vector<const base::ConfigSection*> read = sections();
  for (const auto& [name, value] : properties) {
    if (is_key_of_listener(name)) continue;
    const bool is_read = std::ranges::any_of(
        read, [&](const base::ConfigSection* section) { return section->find(name) != nullptr; });
    if (name.starts_with("zookeeper.")) {
      of_zookeeper.push_back(name);
    } else if (metadata::find_unserved(name, is_read) != nullptr) {
      without_effect.push_back(name);
    } else if (!is_read) {
      unknown.push_back(name);
    }
  }
  if (group_protocol_config.error) {
    log.warn("Consumer, share and streams groups are disabled on this node until you correct {}",
             group_protocol_config.error->what());
  }
  if (!of_zookeeper.empty())
    log.warn("Ignoring ZooKeeper configs, because this node runs in KRaft mode: {}",
             fmt::join(of_zookeeper, ", "));
  if (!unknown.empty()) log.warn("Ignoring unknown configs: {}", fmt::join(unknown, ", "));
  if (!without_effect.empty())
    log.warn("Ignoring configs that have no effect in Penstock: {}", fmt::join(without_effect, ", "));
}

bool Broker::Parts::has_failed() const {
  return (metadata && metadata->has_failed()) || (replicas && replicas->has_failed());
}

bool Broker::Parts::is_controller_listener(const std::string& name) const {
  const auto& names = metadata_config.controller_listener_names();
  return std::ranges::find(names, name) != names.end();
}

Broker::Broker(std::unique_ptr<Parts> parts) : parts_(std::move(parts)) {}

Broker::~Broker() {
  // Threads first: nothing may run while the parts go.
  if (environment_) environment_->stop();
}

base::Result<std::unique_ptr<Broker>> Broker::create(base::Properties properties, PeerRedirects redirects) {
  auto parts = std::make_unique<Parts>();
  parts->properties = std::move(properties);
  fit_caches_to_memory(available_memory(), parts->properties);
  parts->redirects = std::move(redirects);
  TRY(parts->load());
  return std::unique_ptr<Broker>(new Broker(std::move(parts)));
}

namespace {

// Blocks the main thread.
base::Result<> open_directory(Broker::Parts& parts, const std::function<bool()>& is_stop_wanted) {
  for (base::Duration waited{}; !is_stop_wanted(); waited += kBrokerLookEvery) {
    auto opened = parts.open_directory();
    const bool is_locked = !opened && opened.error().code() == base::Errc::kUnavailable;
    if (!is_locked || waited >= kLockedMax) return opened;
    if (waited == base::Duration::zero())
      log.warn("Waiting for the data directory lock to be released: {}", opened.error().what());
    std::this_thread::sleep_for(kBrokerLookEvery);
  }
  return base::fail(base::Errc::kShuttingDown,
                    "shutdown was requested while waiting for the data directory lock");
}

}  // namespace

base::Result<> Broker::start(const std::function<bool()>& is_stop_wanted) {
  Parts& parts = *parts_;
  log.info("{}", kVersionText);
  parts.warn_unserved();
  const std::size_t wanted = static_cast<std::size_t>(parts.server.reactors());
  const std::size_t lanes = wanted > 0 ? wanted : available_cores();
  environment_ = std::make_unique<ThreadEnvironment>(lanes, parts.server.blocking_thread_count());
  parts.environment = environment_.get();
  parts.request_memory_bytes = available_memory() / 4;
  base::raise_open_files_max();
  base::keep_spare_files(kSpareFiles);
  TRY(open_directory(parts, is_stop_wanted));
  TRY(parts.open());
  auto starting = begin_call(environment_->control(), [&parts] { return parts.start_parts(); });
  bool is_given_up = false;
  while (starting.wait_for(kBrokerLookEvery) != std::future_status::ready) {
    // A node whose disk has failed waits for a leader, or a registration, that never comes.
    if (is_given_up || (!parts.has_failed() && !is_stop_wanted())) continue;
    is_given_up = true;
    environment_->control().post([&parts] { parts.give_up_start(); });
  }
  auto started = starting.get();
  if (!started && parts.has_failed()) {
    started = base::fail(
        base::Errc::kIo,
        fmt::format("log directory {} failed during startup; see the preceding log lines for the cause",
                    parts.directory));
  }
  // What did start is stopped in order; why it failed is what the caller wants to know.
  if (!started) (void)stop();
  return started;
}

bool Broker::has_failed() const { return parts_->has_failed(); }

base::Result<> Broker::stop() {
  Parts& parts = *parts_;
  return blocking_call(environment_->control(), [&parts] { return parts.stop_parts(); });
}

}  // namespace penstock::server
