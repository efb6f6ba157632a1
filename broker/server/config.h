// The keys that the broker's composition reads, and the listeners that they describe.
//
// Threads: loaded once, then read by any.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/config.h"
#include "base/error.h"

namespace penstock::metadata {
struct MetadataConfig;
}  // namespace penstock::metadata

namespace penstock::server {

struct ServerConfig final : base::ConfigSection {
  template <typename T>
  using Key = base::Key<T>;
  using Update = base::Update;

  Key<std::vector<std::string>> listeners{
      this, "listeners",       {"PLAINTEXT://:9092"},
      {},   Update::kReadOnly, "NAME://host:port of each listener; an empty host is every address."};
  Key<std::vector<std::string>> advertised_listeners{
      this, "advertised.listeners", {},
      {},   Update::kReadOnly,      "NAME://host:port that clients are told; by default as in listeners."};
  Key<std::vector<std::string>> security_protocol_map{
      this,
      "listener.security.protocol.map",
      {"SASL_SSL:SASL_SSL", "PLAINTEXT:PLAINTEXT", "SSL:SSL", "SASL_PLAINTEXT:SASL_PLAINTEXT"},
      {},
      Update::kReadOnly,
      "NAME:PROTOCOL of each listener."};
  Key<std::string> inter_broker_listener{
      this,
      "inter.broker.listener.name",
      "",
      {},
      Update::kReadOnly,
      "The listener that brokers talk to each other on; security.inter.broker.protocol when it is not set."};
  Key<std::string> inter_broker_protocol{this,
                                         "security.inter.broker.protocol",
                                         "PLAINTEXT",
                                         {.one_of = {"PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"}},
                                         Update::kReadOnly,
                                         "The same, for a listener that is named after its protocol."};
  Key<std::vector<std::string>> config_providers{this,
                                                 "config.providers",
                                                 {},
                                                 {},
                                                 Update::kReadOnly,
                                                 "The names of the config providers that resolve variables "
                                                 "in this file. Dynamic configs are not resolved."};
  Key<std::string> inter_broker_mechanism{
      this,
      "sasl.mechanism.inter.broker.protocol",
      "GSSAPI",
      {},
      Update::kReadOnly,
      "How brokers log in at each other, where they must: by PLAIN or SCRAM."};
  Key<std::string> controller_mechanism{
      this,
      "sasl.mechanism.controller.protocol",
      "GSSAPI",
      {},
      Update::kReadOnly,
      "The SASL mechanism for connections to controllers: PLAIN, or SCRAM with a single static voter."};
  Key<std::string> nodes_tls_dir{this,
                                 "penstock.nodes.tls.dir",
                                 "",
                                 {},
                                 Update::kReadOnly,
                                 "A directory with tls.crt, tls.key, ca.crt and phase: mutual TLS on the "
                                 "listeners of nodes and the admin port, turned on and off while they run."};
  Key<std::vector<std::string>> log_dirs{
      this, "log.dirs",        {},
      {},   Update::kReadOnly, "The directories of the logs; log.dir when it is not set."};
  Key<std::vector<std::string>> log_dir{this, "log.dir",         {"/tmp/kafka-logs"},
                                        {},   Update::kReadOnly, "The directory of the logs."};
  Key<std::int32_t> request_bytes_max{this,       "socket.request.max.bytes", 104'857'600,
                                      {.min = 1}, Update::kReadOnly,          "The largest request."};
  Key<std::int64_t> queued_bytes_max{this,
                                     "queued.max.request.bytes",
                                     -1,
                                     {},
                                     Update::kReadOnly,
                                     "The memory that requests may take together, from their first byte "
                                     "until they are answered; past it sockets are read later. -1 is a "
                                     "quarter of what the process may use."};
  Key<std::int32_t> connections_max{this,       "max.connections",    2'147'483'647,
                                    {.min = 0}, Update::kClusterWide, "The most connections at a time."};
  Key<std::int64_t> connections_idle_max_ms{
      this, "connections.max.idle.ms", 600'000,
      {},   Update::kReadOnly,         "A connection that was idle for so long is closed."};
  Key<std::string> admin_listener{
      this, "penstock.admin.listener", "127.0.0.1:9644",
      {},   Update::kReadOnly,         "host:port of the admin port (metrics and health); empty for none."};
  Key<std::string> monitor_listener{
      this,
      "penstock.monitor.listener",
      "",
      {},
      Update::kReadOnly,
      "host:port of a plain port with health and metrics and nothing else; empty for none."};
  Key<std::string> admin_token_file{this,
                                    "penstock.admin.token.file",
                                    "",
                                    {},
                                    Update::kReadOnly,
                                    "The file with the token that /v1 of the admin port asks for; empty "
                                    "for none, and then /v1 is served on loopback addresses only."};
  Key<std::int32_t> reactors{this,
                             "penstock.reactors",
                             0,
                             {.min = 0, .max = 256},
                             Update::kReadOnly,
                             "Reactor threads for connections and partitions; 0 is one per available core."};
  Key<std::int32_t> blocking_threads{
      this,
      "background.threads",
      10,
      {.min = 1},
      Update::kReadOnly,
      "Threads for work that may block: fsync, cold reads, removals. At most 256 are started."};
  Key<std::int64_t> disk_reserve_bytes{this,
                                       "penstock.disk.reserve.bytes",
                                       8 << 20,
                                       {.min = 0},
                                       Update::kReadOnly,
                                       "Disk space that is held for a start on a full disk."};
  Key<std::int64_t> internal_topics_calm_ms{this,
                                            "penstock.internal.topics.grow.after.ms",
                                            30'000,
                                            {.min = -1},
                                            Update::kReadOnly,
                                            "The topics of committed offsets and of transactions get the "
                                            "replicas that they lack when the brokers have been the same for "
                                            "so long; -1 for never."};
  Key<std::string> log_level{this,
                             "penstock.log.level",
                             "info",
                             {.one_of = {"debug", "info", "warn", "error"}},
                             Update::kReadOnly,
                             "How much is logged, until somebody sets the levels of loggers."};
  Key<std::string> log_format{this,
                              "penstock.log.format",
                              "text",
                              {.one_of = {"text", "json"}},
                              Update::kReadOnly,
                              "Lines for people, or a JSON object on each."};
  Key<std::int32_t> metrics_topics_max{this,
                                       "penstock.metrics.topics.max",
                                       1'000,
                                       {.min = 0},
                                       Update::kReadOnly,
                                       "So many topics, and pairs of group and topic, have metrics under "
                                       "their own names; the rest is summed."};
  Key<std::int32_t> metrics_partitions_max{
      this,
      "penstock.metrics.partitions.max",
      2'000,
      {.min = 0},
      Update::kReadOnly,
      "So many partitions, and committed offsets, have metrics under their own names; the rest is summed."};

  std::size_t blocking_thread_count() const {
    return static_cast<std::size_t>(std::min(blocking_threads(), 256));
  }
};

// broker.id is the older name of node.id: who gives one of them has given both.
// ERRORS: kInvalidArgument when both are there and differ.
base::Result<> settle_node_id(base::Properties& properties);

// ERRORS: kUnsupported for the config of a ZooKeeper-mode broker, or of a migration from ZooKeeper.
base::Result<> check_kraft_mode(const base::Properties& properties);

struct ListenerAddress {
  std::string name;  // "PLAINTEXT", upper case as Kafka normalises it.
  std::string host;  // Empty: every address.
  std::uint16_t port = 0;
  bool operator==(const ListenerAddress&) const = default;
};

// "PLAINTEXT://:9092" or "EXTERNAL://[::1]:9094". ERRORS: kInvalidArgument naming `key` and the entry.
base::Result<ListenerAddress> parse_listener(std::string_view key, std::string_view text);
// "host:port". ERRORS: kInvalidArgument naming `key`.
base::Result<ListenerAddress> parse_host_port(std::string_view key, std::string_view text);

// As the protocol numbers them.
enum class SecurityProtocol : std::int16_t { kPlaintext, kSsl, kSaslPlaintext, kSaslSsl };
inline bool has_tls(SecurityProtocol of) {
  return of == SecurityProtocol::kSsl || of == SecurityProtocol::kSaslSsl;
}
inline bool has_sasl(SecurityProtocol of) { return of >= SecurityProtocol::kSaslPlaintext; }

// The listeners of this node and what it advertises for each, checked against each other.
struct Listeners {
  std::vector<ListenerAddress> bound;
  std::vector<ListenerAddress> advertised;  // Same names; never an empty host.
  std::map<std::string, SecurityProtocol>
      protocols;  // Of these, of the controllers', and of whatever else is in the map.
};
// `controller_names` is controller.listener.names. ERRORS: kInvalidArgument naming the key: unknown or double
// names, an unknown protocol.
base::Result<Listeners> resolve_listeners(const ServerConfig& config,
                                          const std::vector<std::string>& controller_names,
                                          const std::string& host_name);
// Does the same for a whole node. If the first controller listener has no host and is not in
// advertised.listeners, a static voter advertises its address in controller.quorum.voters, as in Kafka.
// ERRORS: those of resolve_listeners() and metadata::static_voters().
base::Result<Listeners> resolve_node_listeners(const ServerConfig& config,
                                               const metadata::MetadataConfig& quorum,
                                               const std::string& host_name);

// The listener that brokers reach each other on, upper case: PLAINTEXT when none is named. A broker without
// it has only one.
std::string inter_broker_listener(const ServerConfig& config);

// The data directories. ERRORS: kUnsupported for more than one: several directories are not served yet.
base::Result<std::string> data_directory(const ServerConfig& config);

}  // namespace penstock::server
