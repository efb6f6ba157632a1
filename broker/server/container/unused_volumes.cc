#include "broker/server/container/unused_volumes.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include <fmt/core.h>

#include "broker/server/container/data_directory.h"

namespace penstock::server::env {
namespace {

constexpr int kSearchDepthMax = 2;
constexpr std::size_t kSearchedPathsMax = 256;

bool is_system_mount(const std::string& path) {
  for (const char* parent : {"/proc", "/sys", "/dev", "/etc", "/run"}) {
    if (is_at_or_below(path, parent)) return true;
  }
  return path == "/";
}

// Returns a formatted directory on the volume, or an empty string.
std::string find_formatted_directory(const Host& host, const std::string& volume) {
  std::vector<std::pair<std::string, int>> paths = {{volume, 0}};
  for (std::size_t i = 0; i < paths.size(); ++i) {
    const auto [path, depth] = paths[i];
    if (host.is_regular_file(path + "/meta.properties")) return path;
    if (depth == kSearchDepthMax) continue;
    for (const std::string& name : host.list_directory(path).value_or(std::vector<std::string>())) {
      if (paths.size() < kSearchedPathsMax && !name.starts_with('.'))
        paths.emplace_back(fmt::format("{}/{}", path, name), depth + 1);
    }
  }
  return "";
}

bool is_named_like_data_volume(std::string_view path) {
  return path.ends_with("data") || path.ends_with("-logs") || path.ends_with("/kafka");
}

}  // namespace

base::Result<std::vector<std::string>> check_unused_volumes(const Host& host, const DirectoryChoice& choice) {
  std::vector<std::string> warnings;
  if (choice.directories.empty()) return warnings;
  const std::string& directory = choice.directories.front();
  std::vector<std::string> volumes = user_mount_points(host);
  std::erase_if(volumes, is_system_mount);
  const bool is_persistent = std::ranges::any_of(
      volumes, [&](const std::string& volume) { return is_at_or_below(directory, volume); });
  for (const std::string& volume : volumes) {
    const bool is_used = std::ranges::any_of(
        choice.directories, [&](const std::string& used) { return is_at_or_below(used, volume); });
    if (is_used && !choice.is_new) continue;
    const std::string found = find_formatted_directory(host, volume);
    // Debezium's image ignores KAFKA_LOG_DIRS, so that variable does not show that its data is unwanted.
    const bool is_wanted = !choice.is_configured || is_at_or_below(found, kDebeziumVolume);
    if (!found.empty() && choice.is_new && !is_persistent && is_wanted) {
      return base::fail(
          base::Errc::kConflict,
          fmt::format("Refusing to format {0}: a mounted volume holds Kafka data in {1}. To use "
                      "it, set {2}={1}. To start empty, run without that volume.",
                      directory, found, choice.variable));
    }
    if (!found.empty()) {
      warnings.push_back(
          fmt::format("Not using the Kafka data in {0}: the data directory is {1}. If that data belongs to "
                      "this node, set {2}={0}.",
                      found, directory, choice.variable));
    } else if (!is_persistent && !is_used && is_named_like_data_volume(volume)) {
      warnings.push_back(
          fmt::format("Not using the volume at {0}: the data is in {1}, and is lost when the container is "
                      "removed. To keep it, stop the node, copy that directory to the volume, and set {2} to "
                      "the copy.",
                      volume, directory, choice.variable));
    }
  }
  return warnings;
}

}  // namespace penstock::server::env
