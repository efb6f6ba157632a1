#include "broker/server/container/data_directory.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <vector>

#include <fmt/core.h>

#include "base/text.h"
#include "broker/server/container/variables.h"

namespace penstock::server::env {
namespace {

struct DefaultDirectory {
  std::string_view path;
  // A mount at this path or below it is meant as the data volume.
  std::string_view volume;
};

constexpr std::array<DefaultDirectory, 6> kDefaultDirectories = {{
    {"/var/lib/kafka/data", "/var/lib/kafka"},                 // confluentinc/cp-kafka
    {"/bitnami/kafka/data", "/bitnami"},                       // bitnami/kafka
    {"/tmp/kraft-combined-logs", "/tmp/kraft-combined-logs"},  // apache/kafka without variables
    {"/tmp/kafka-logs", "/tmp/kafka-logs"},                    // apache/kafka with variables
    {"/kafka/kafka-logs", "/kafka"},                           // wurstmeister/kafka, without the host name
    {"/var/lib/penstock/data", "/var/lib/penstock"},
}};
constexpr std::string_view kDeclaredVolume = "/var/lib/kafka/data";
constexpr std::string_view kMetadataLog = "__cluster_metadata-0";

base::Result<std::vector<std::string>> list_if_present(const Host& host, const std::string& directory) {
  auto names = host.list_directory(directory);
  if (!names && names.error().code() == base::Errc::kNotFound) return std::vector<std::string>();
  return names;
}

bool is_decimal(std::string_view text) {
  return !text.empty() && text.find_first_not_of("0123456789") == std::string_view::npos;
}

// These files show that a node has run in the directory, or that it is the directory of a partition.
bool is_kafka_file_name(std::string_view name) {
  constexpr std::size_t kOffsetDigits = 20;
  return name.starts_with(".kafka_") || name.starts_with("meta.properties") ||
         name.ends_with("-checkpoint") || name == "partition.metadata" || name == "quorum-state" ||
         (name.size() > kOffsetDigits && is_decimal(name.substr(0, kOffsetDigits)));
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
    if (!is_kafka_file_name(name) && host.is_regular_file(fmt::format("{}/{}", directory, name))) continue;
    const bool is_hidden = name.starts_with('.') && !name.starts_with(".kafka_");
    if (!is_hidden && name != "lost+found" && name != "meta.properties.tmp" &&
        !name.starts_with("bootstrap.checkpoint"))
      return name;
  }
  return "";
}

// The image declares volumes, so some paths are mounts even if the user mounted nothing. Container engines
// name those with 64 hexadecimal digits, and they do not outlive `docker compose down`.
bool is_anonymous_volume(std::string_view root) {
  if (root.ends_with("/_data")) root = root.substr(0, root.rfind('/'));
  const std::string_view name = root.substr(root.rfind('/') + 1);
  return name.size() == 64 && name.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

struct Mount {
  std::string path;
  bool is_anonymous = false;
};

std::vector<Mount> read_mounts(const Host& host) {
  constexpr std::size_t kRootField = 3;
  constexpr std::size_t kMountPointField = 4;
  std::vector<Mount> mounts;
  for (const std::string& line :
       base::split_words(host.read_file("/proc/self/mountinfo").value_or(""), "\n")) {
    const std::vector<std::string> fields = base::split_words(line, " ");
    if (fields.size() > kMountPointField)
      mounts.push_back(
          {.path = fields[kMountPointField], .is_anonymous = is_anonymous_volume(fields[kRootField])});
  }
  return mounts;
}

bool is_on_volume(const DefaultDirectory& directory, const std::vector<Mount>& mounts) {
  return std::ranges::any_of(mounts, [&](const Mount& mount) {
    return !mount.is_anonymous && is_at_or_below(mount.path, directory.volume) &&
           is_at_or_below(directory.path, mount.path);
  });
}

// Returns the mount point of the user's volume that would hold `directory` without the image's anonymous
// volume, or an empty string.
std::string find_hidden_volume(std::string_view directory, const std::vector<Mount>& mounts) {
  bool is_covered = false;
  std::string deepest;
  for (const Mount& mount : mounts) {
    if (!is_at_or_below(directory, mount.path)) continue;
    is_covered = is_covered || (mount.is_anonymous && mount.path == kDeclaredVolume);
    if (!mount.is_anonymous && mount.path.size() > deepest.size()) deepest = mount.path;
  }
  return is_covered && deepest.size() < kDeclaredVolume.size() ? deepest : "";
}

// Returns the only one of the directories that holds data, or an empty string.
base::Result<std::string> find_data(const Host& host, const std::vector<std::string>& directories,
                                    Style style) {
  std::string with_data;
  for (const std::string& directory : directories) {
    TRY_ASSIGN(const std::string content, find_content(host, directory));
    if (content.empty()) continue;
    if (!with_data.empty()) {
      return base::fail(
          base::Errc::kConflict,
          fmt::format("Both {} and {} hold data. Set {} to the one that this node should use.", with_data,
                      directory, style == Style::kBitnami ? "KAFKA_CFG_LOG_DIRS" : "KAFKA_LOG_DIRS"));
    }
    with_data = directory;
  }
  return with_data;
}

// Several nodes may share the volume, so a node that knows its ID ignores the subdirectories of the others.
base::Result<std::string> find_debezium_data(const Host& host, const std::string& node_id, Style style) {
  TRY_ASSIGN(const auto names, list_if_present(host, kDebeziumVolume));
  std::vector<std::string> directories;
  for (const std::string& name : names) {
    if (name == "meta.properties") directories.emplace_back(kDebeziumVolume);
    if (!is_decimal(name)) continue;
    const std::string directory = fmt::format("{}/{}", kDebeziumVolume, name);
    const auto meta = read_properties_file(host, directory + "/meta.properties").value_or(std::nullopt);
    if (!is_decimal(node_id) || name == node_id || (meta && configured_node_id(*meta) == node_id))
      directories.push_back(directory);
  }
  return find_data(host, directories, style);
}

}  // namespace

bool is_at_or_below(std::string_view path, std::string_view parent) {
  return path.starts_with(parent) && (path.size() == parent.size() || path[parent.size()] == '/');
}

base::Result<std::string> choose_data_directory(const Host& host, const std::string& log_dir, Style style,
                                                const std::string& node_id) {
  if (!log_dir.empty()) {
    TRY_ASSIGN(const std::string content, find_content(host, log_dir));
    if (!content.empty()) return log_dir;
  }
  std::vector<std::string> defaults(kDefaultDirectories.size());
  std::ranges::transform(kDefaultDirectories, defaults.begin(), &DefaultDirectory::path);
  TRY_ASSIGN(std::string with_data, find_data(host, defaults, style));
  if (!with_data.empty()) return with_data;
  // Release 0.3.0 did not look here, so the data that it wrote elsewhere is newer.
  TRY_ASSIGN(with_data, find_debezium_data(host, node_id, style));
  if (!with_data.empty()) return with_data;
  if (!log_dir.empty()) return log_dir;
  const std::vector<Mount> mounts = read_mounts(host);
  const DefaultDirectory& of_style = style == Style::kNone
                                         ? kDefaultDirectories.back()
                                         : kDefaultDirectories.at(style == Style::kBitnami ? 1 : 0);
  if (is_on_volume(of_style, mounts)) return std::string(of_style.path);
  std::string of_debezium =
      fmt::format("{}/{}", kDebeziumVolume, is_decimal(node_id) ? node_id : kDebeziumNodeId);
  if (is_on_volume({.path = of_debezium, .volume = kDebeziumVolume}, mounts)) return of_debezium;
  for (const DefaultDirectory& directory : kDefaultDirectories) {
    if (is_on_volume(directory, mounts)) return std::string(directory.path);
  }
  return std::string(kDefaultDirectories.back().path);
}

base::Result<> check_no_wurstmeister_data(const Host& host) {
  TRY_ASSIGN(const auto names, list_if_present(host, "/kafka"));
  for (const std::string& name : names) {
    if (name.starts_with("kafka-logs-")) TRY(read_identity(host, "/kafka/" + name));
  }
  return {};
}

std::vector<std::string> user_mount_points(const Host& host) {
  std::vector<std::string> paths;
  for (const Mount& mount : read_mounts(host)) {
    if (!mount.is_anonymous) paths.push_back(mount.path);
  }
  return paths;
}

bool is_mount_point(const Host& host, std::string_view path) {
  return std::ranges::count(user_mount_points(host), path) > 0;
}

base::Result<> check_no_hidden_volume(const Host& host, const base::Properties& properties) {
  const std::vector<Mount> mounts = read_mounts(host);
  const char* data_key = value_of(properties, "log.dirs").empty() ? "log.dir" : "log.dirs";
  for (const char* key : {data_key, "metadata.log.dir"}) {
    const std::string directory = value_of(properties, key);
    const std::string hidden = find_hidden_volume(directory, mounts);
    if (hidden.empty()) continue;
    return base::fail(
        base::Errc::kConflict,
        fmt::format(
            "{} is not on the volume at {}, because the image declares an anonymous volume at {} that "
            "hides that part of it. Mount your volume at another path, and set {} to match.",
            directory, hidden, kDeclaredVolume, key));
  }
  return {};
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
  // A broker that has migrated to KRaft keeps version 0, but has a directory ID.
  const bool is_version_0 = value_of(*meta, "version") == "0";
  if (is_version_0 && value_of(*meta, "directory.id").empty()) {
    return base::fail(
        base::Errc::kUnsupported,
        fmt::format(
            "{} belongs to a broker in ZooKeeper mode, which Penstock does not support, like "
            "Kafka 4. Migrate the cluster to KRaft with Kafka 3.9 first, or start on an empty volume.",
            directory));
  }
  Identity identity{.cluster_id = value_of(*meta, "cluster.id"),
                    .node_id = value_of(*meta, is_version_0 ? "broker.id" : "node.id")};
  // Only the quorum-state of a static quorum lists the voters.
  const std::string state =
      host.read_file(fmt::format("{}/{}/quorum-state", directory, kMetadataLog)).value_or("");
  identity.is_only_static_voter =
      state.contains(fmt::format(R"("currentVoters":[{{"voterId":{}}}])", identity.node_id));
  TRY_ASSIGN(const auto names, list_if_present(host, directory));
  identity.has_partitions = std::ranges::any_of(names, [](std::string_view name) {
    return name != kMetadataLog && name.contains('-') && is_decimal(name.substr(name.rfind('-') + 1));
  });
  return identity;
}

}  // namespace penstock::server::env
