#include "broker/server/container/config_files.h"

#include <vector>

#include <fmt/core.h>

#include "broker/server/container/data_directory.h"
#include "broker/server/container/styles.h"
#include "broker/server/container/variables.h"

namespace penstock::server::env {
namespace {

std::vector<std::string> config_files_of_all_images(const Host& host) {
  std::vector<std::string> paths = bitnami_config_files(host);
  paths.insert(paths.end(), {kApacheConfigFile, kApacheDefaultConfigFile});
  // apache/kafka and cp-kafka generate these at each start, unless the container's command is replaced. They
  // count only if mounted, because a machine with Kafka installed has them too.
  for (const std::string path : {"/opt/kafka/config/server.properties", "/etc/kafka/kafka.properties"}) {
    if (is_mount_point(host, path) || is_mount_point(host, path.substr(0, path.rfind('/'))))
      paths.push_back(path);
  }
  return paths;
}

}  // namespace

base::Result<> check_no_unused_config_file(const Host& host, const std::string& used_file, bool is_bitnami) {
  for (const std::string& path : config_files_of_all_images(host)) {
    if (path == used_file) continue;
    TRY_ASSIGN(const auto unused, read_properties_file(host, path));
    if (!unused) continue;
    if (used_file.empty()) {
      return base::fail(
          base::Errc::kConflict,
          fmt::format("Refusing to start: {} would be ignored, including its retention and security configs. "
                      "To use it, mount it at {} instead. Otherwise remove it.",
                      path, is_bitnami ? bitnami_config_files(host).front() : kApacheConfigFile));
    }
    TRY_ASSIGN(const auto used, read_properties_file(host, used_file));
    if (unused->empty() || unused == used) continue;
    return base::fail(
        base::Errc::kConflict,
        fmt::format(
            "Refusing to start: {0} would be ignored, including its retention and security configs, "
            "because {1} configures this node. Move the configs that you need to {1}, then remove {0}.",
            path, used_file));
  }
  return {};
}

std::string find_config_file_of_other_image(const Host& host, bool has_mode) {
  std::vector<std::string> directories = {"/kafka/config", "/kafka/config/kraft"};
  if (!has_mode) directories.insert(directories.end(), {"/etc/kafka", "/opt/kafka/config/kraft"});
  for (const std::string& directory : directories) {
    for (const char* name : {"server", "broker", "controller"}) {
      std::string path = fmt::format("{}/{}.properties", directory, name);
      if (host.is_regular_file(path)) return path;
    }
  }
  return "";
}

}  // namespace penstock::server::env
