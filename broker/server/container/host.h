// Everything that `--from-environment` can see of the container or machine. The translation reads nothing
// else and writes nothing, so a test can replace all of it.
//
// Threads: the main thread, before the broker starts; calls block.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/error.h"

namespace penstock::server::env {

struct Host {
  std::map<std::string, std::string, std::less<>> variables;
  // ERRORS: kNotFound only if the path does not exist.
  std::function<base::Result<std::string>(const std::string& path)> read_file;
  // Returns the names in a directory. ERRORS: kNotFound only if the path does not exist.
  std::function<base::Result<std::vector<std::string>>(const std::string& path)> list_directory;
  // Returns false if the path cannot be examined.
  std::function<bool(const std::string& path)> is_regular_file;
  // Returns the first IPv4 address that is not a loopback address, or "localhost".
  std::function<std::string()> own_address;
  // Returns whether a host name resolves to an address of this host.
  std::function<bool(const std::string& name)> is_own_name;
  // Returns the fully qualified name of this host, or nothing if it has none besides its host name.
  std::function<std::string()> qualified_name;
  // A new cluster gets this ID where the image that is imitated would generate one.
  std::string random_cluster_id;
};

// Returns the view of the running process.
Host this_host();

// Checks that this process can write to a data directory, or can create it.
// ERRORS: kPermissionDenied naming the owner and the user to run as.
base::Result<> check_writable(const std::string& directory);

}  // namespace penstock::server::env
