#include "broker/server/restored_copy.h"

#include <algorithm>
#include <iterator>
#include <string_view>
#include <vector>

#include <fmt/core.h>

#include "base/clock.h"
#include "broker/metadata/config.h"
#include "broker/server/config/config.h"
#include "broker/storage/log_directory.h"

namespace penstock::server {
namespace {

constexpr std::int64_t kFirstStartBytesMax = 1 << 20;

std::string format_option_value(const Options& options, std::string_view name) {
  const auto& arguments = options.format_arguments;
  const auto found = std::ranges::find(arguments, name);
  return found == arguments.end() || std::next(found) == arguments.end() ? "" : *std::next(found);
}

// A formatted node has always started without this file, so a missing or invalid one reads as empty.
base::Properties read_first_start_file(base::Disk& disk, const std::string& path) {
  const auto content = base::read_file(disk, path, kFirstStartBytesMax);
  if (!content) return {};
  return base::parse_properties(base::as_text(*content)).value_or(base::Properties());
}

// Only a directory of a listed former cluster is changed. Any other ID stays, and the quorum rejects it.
base::Result<> replace_cluster_id(base::Disk& disk, const std::string& directory,
                                  const std::vector<std::string>& former_ids, const std::string& cluster_id) {
  auto meta = storage::read_meta_properties(disk, directory);
  if (!meta && meta.error().code() == base::Errc::kNotFound) return {};
  if (!meta) return base::fail(meta.error());
  if (std::ranges::find(former_ids, meta->cluster_id) == former_ids.end()) return {};
  meta->cluster_id = cluster_id;
  return storage::write_meta_properties(disk, directory, *meta, base::SystemClock().wall_ms());
}

base::Result<> take_new_cluster_id(base::Disk& disk, const base::Properties& properties,
                                   const std::vector<std::string>& former_ids,
                                   const std::string& cluster_id) {
  if (cluster_id.empty() || std::ranges::find(former_ids, cluster_id) != former_ids.end()) {
    return base::fail(base::Errc::kConflict,
                      "Refusing to start: this restored copy needs a new cluster ID, but the ID from the "
                      "--first-start file or --cluster-id is missing or equals a --former-cluster-id");
  }
  ServerConfig server;
  metadata::MetadataConfig config;
  TRY(server.load(properties));
  TRY(config.load(properties));
  TRY_ASSIGN(const std::string directory, data_directory(server));
  TRY(replace_cluster_id(disk, directory, former_ids, cluster_id));
  if (config.log_dir().empty()) return {};
  return replace_cluster_id(disk, config.log_dir(), former_ids, cluster_id);
}

base::Result<PeerRedirects> redirects_from_listeners(const base::Properties& properties,
                                                     const std::string& pod_name) {
  ServerConfig server;
  TRY(server.load(properties));
  for (const std::string& entry : server.advertised_listeners()) {
    TRY_ASSIGN(const ListenerAddress address, parse_listener("advertised.listeners", entry));
    if (!address.host.starts_with(pod_name + ".")) continue;
    if (PeerRedirects found = redirects_for_pod_host(address.host); !found.service.empty()) return found;
  }
  return PeerRedirects{};
}

}  // namespace

base::Result<PeerRedirects> separate_from_original(base::Disk& disk, const Options& options,
                                                   const base::Properties& properties,
                                                   const std::string& pod_namespace) {
  const std::string path = format_option_value(options, "--first-start");
  if (path.empty()) return PeerRedirects{};
  base::Properties first_start = read_first_start_file(disk, path);
  const std::string& home = first_start["namespace"];
  if (!home.empty() && !pod_namespace.empty() && home != pod_namespace) {
    return base::fail(base::Errc::kConflict,
                      fmt::format("Refusing to start: this pod in namespace {} is a restored copy of a "
                                  "cluster in namespace {}. The status of the KafkaCluster explains how to "
                                  "activate the copy.",
                                  pod_namespace, home));
  }
  if (!options.pod.former_cluster_ids.empty()) {
    std::string cluster_id = first_start["cluster.id"];
    if (cluster_id.empty()) cluster_id = format_option_value(options, "--cluster-id");
    TRY(take_new_cluster_id(disk, properties, options.pod.former_cluster_ids, cluster_id));
  }
  TRY_ASSIGN(PeerRedirects redirects,
             redirects_from_listeners(properties, options.pod.pod_name.value_or("")));
  TRY_ASSIGN(const auto pairs, base::ConfigValue<std::vector<std::string>>::parse(
                                   "former.hosts", first_start["former.hosts"], {}));
  for (const std::string& pair : pairs) {
    const std::size_t arrow = pair.find('>');
    if (arrow == std::string::npos) {
      return base::fail(base::Errc::kInvalidArgument,
                        fmt::format("{}: former.hosts: expected FORMER>CURRENT, got '{}'", path, pair));
    }
    redirects.hosts[pair.substr(0, arrow)] = pair.substr(arrow + 1);
  }
  return redirects;
}

}  // namespace penstock::server
