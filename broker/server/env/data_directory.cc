#include "broker/server/env/data_directory.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <vector>

#include <fmt/core.h>

#include "broker/server/env/variables.h"

namespace penstock::server::env {
namespace {

struct DefaultDirectory {
  std::string_view path;
  // A mount at this path or below it is meant as the data volume.
  std::string_view volume;
};

constexpr std::array<DefaultDirectory, 5> kDefaultDirectories = {{
    {"/var/lib/kafka/data", "/var/lib/kafka"},                 // confluentinc/cp-kafka
    {"/bitnami/kafka/data", "/bitnami"},                       // bitnami/kafka
    {"/tmp/kraft-combined-logs", "/tmp/kraft-combined-logs"},  // apache/kafka without variables
    {"/tmp/kafka-logs", "/tmp/kafka-logs"},                    // apache/kafka with variables
    {"/var/lib/penstock/data", "/var/lib/penstock"},
}};
constexpr std::string_view kMetadataLog = "__cluster_metadata-0";

base::Result<std::vector<std::string>> list_if_present(const Host& host, const std::string& directory) {
  auto names = host.list_directory(directory);
  if (!names && names.error().code() == base::Errc::kNotFound) return std::vector<std::string>();
  return names;
}

// Returns the name of an entry that shows that the directory is in use, or an empty string. File systems and
// version control leave hidden entries, and formatting writes a few files before meta.properties.
base::Result<std::string> find_content(const Host& host, const std::string& directory) {
  TRY_ASSIGN(const auto names, list_if_present(host, directory));
  if (std::ranges::count(names, "meta.properties") > 0) return "meta.properties";
  for (const std::string& name : names) {
    if (name == kMetadataLog) {
      TRY_ASSIGN(const auto files, list_if_present(host, fmt::format("{}/{}", directory, name)));
      const auto is_bootstrap = [](const std::string& file) {
        return file.starts_with("00000000000000000000-0000000000.checkpoint");
      };
      if (std::ranges::all_of(files, is_bootstrap)) continue;
    }
    const bool is_hidden = name.starts_with('.') && !name.starts_with(".kafka_");
    if (!is_hidden && name != "lost+found" && name != "meta.properties.tmp" &&
        !name.starts_with("bootstrap.checkpoint"))
      return name;
  }
  return "";
}

bool is_at_or_below(std::string_view path, std::string_view parent) {
  return path.starts_with(parent) && (path.size() == parent.size() || path[parent.size()] == '/');
}

// The image declares volumes, so some paths are mounts even if the user mounted nothing. Container engines
// name those with 64 hexadecimal digits, and they do not outlive `docker compose down`.
bool is_anonymous_volume(std::string_view root) {
  if (root.ends_with("/_data")) root = root.substr(0, root.rfind('/'));
  const std::string_view name = root.substr(root.rfind('/') + 1);
  return name.size() == 64 && name.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

// `mount_table` has the format of /proc/self/mountinfo.
bool is_on_volume(const DefaultDirectory& directory, std::string_view mount_table) {
  constexpr std::size_t kRootField = 3;
  constexpr std::size_t kMountPointField = 4;
  return std::ranges::any_of(split_words(mount_table, "\n"), [&](const std::string& line) {
    const std::vector<std::string> fields = split_words(line, " ");
    return fields.size() > kMountPointField && !is_anonymous_volume(fields[kRootField]) &&
           is_at_or_below(fields[kMountPointField], directory.volume) &&
           is_at_or_below(directory.path, fields[kMountPointField]);
  });
}

}  // namespace

base::Result<std::string> choose_data_directory(const Host& host, const std::string& log_dir, Style style) {
  if (!log_dir.empty()) {
    TRY_ASSIGN(const std::string content, find_content(host, log_dir));
    if (!content.empty()) return log_dir;
  }
  std::string with_data;
  for (const DefaultDirectory& directory : kDefaultDirectories) {
    TRY_ASSIGN(const std::string content, find_content(host, std::string(directory.path)));
    if (content.empty()) continue;
    if (!with_data.empty()) {
      return base::fail(
          base::Errc::kConflict,
          fmt::format("Both {} and {} hold data. Set {} to the one that this node should use.", with_data,
                      directory.path, style == Style::kBitnami ? "KAFKA_CFG_LOG_DIRS" : "KAFKA_LOG_DIRS"));
    }
    with_data = directory.path;
  }
  if (!with_data.empty()) return with_data;
  if (!log_dir.empty()) return log_dir;
  const std::string mount_table = host.read_file("/proc/self/mountinfo").value_or("");
  const DefaultDirectory& of_style = style == Style::kNone
                                         ? kDefaultDirectories.back()
                                         : kDefaultDirectories.at(style == Style::kBitnami ? 1 : 0);
  if (is_on_volume(of_style, mount_table)) return std::string(of_style.path);
  for (const DefaultDirectory& directory : kDefaultDirectories) {
    if (is_on_volume(directory, mount_table)) return std::string(directory.path);
  }
  return std::string(kDefaultDirectories.back().path);
}

base::Result<std::optional<Identity>> read_identity(const Host& host, const std::string& directory) {
  TRY_ASSIGN(const std::string content, find_content(host, directory));
  if (content.empty()) return std::nullopt;
  TRY_ASSIGN(const auto meta, read_properties_file(host, directory + "/meta.properties"));
  if (!meta) {
    return base::fail(
        base::Errc::kConflict,
        fmt::format("Refusing to format {}: it has no meta.properties, but it is not empty (it contains "
                    "{}). Check log.dirs and where the volume is mounted, or restore meta.properties.",
                    directory, content));
  }
  if (value_of(*meta, "version") == "0") {
    return base::fail(
        base::Errc::kUnsupported,
        fmt::format("{} belongs to a broker in ZooKeeper mode, which Penstock does not support, like "
                    "Kafka 4. Migrate the cluster to KRaft with Kafka 3.9 first.",
                    directory));
  }
  Identity identity{.cluster_id = value_of(*meta, "cluster.id"), .node_id = value_of(*meta, "node.id")};
  // Only the quorum-state of a static quorum lists the voters.
  const std::string state =
      host.read_file(fmt::format("{}/{}/quorum-state", directory, kMetadataLog)).value_or("");
  identity.is_only_static_voter =
      state.contains(fmt::format(R"("currentVoters":[{{"voterId":{}}}])", identity.node_id));
  return identity;
}

}  // namespace penstock::server::env
