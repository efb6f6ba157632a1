#include "cli/cluster/node_directories.h"

#include <algorithm>

#include "base/text.h"
#include "cli/client/admin_command.h"
#include "cli/client/client_config.h"

namespace penstock::cli {

std::vector<std::string> directories_of(const base::Properties& server) {
  std::vector<std::string> directories;
  for (const char* name : {"log.dirs", "log.dir"}) {
    const auto found = server.find(name);
    if (directories.empty() && found != server.end()) directories = base::split_list(found->second);
  }
  if (directories.empty()) directories = {"/tmp/kafka-logs"};  // Kafka's default.
  const auto metadata = server.find("metadata.log.dir");
  if (metadata != server.end() && std::ranges::find(directories, metadata->second) == directories.end())
    directories.push_back(metadata->second);
  return directories;
}

std::string metadata_directory_of(const base::Properties& server) {
  const auto metadata = server.find("metadata.log.dir");
  return metadata == server.end() ? directories_of(server).front() : metadata->second;
}

base::Result<base::Properties> read_identity(const std::string& directory) {
  return load_properties_file(directory + "/meta.properties");
}

}  // namespace penstock::cli
