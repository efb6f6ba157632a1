#include "broker/server/container/host.h"

#include <ifaddrs.h>
#include <netdb.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <memory>
#include <string_view>

#include <fmt/core.h>

#include "base/disk.h"
#include "base/random.h"
#include "base/uuid.h"

namespace penstock::server::env {
namespace {

constexpr std::size_t kHostFileBytesMax = 16 << 20;
constexpr std::string_view kDataRemedy =
    "Make it writable for this user, or set log.dirs to another directory.";

bool is_denied(const std::string& path, int mode) {
  return ::access(path.c_str(), mode) != 0 && errno == EACCES;
}

// Kafka's images run as other users than this one, so their volumes are often not accessible.
// `remedy` is the advice for a path that belongs to root or to this user.
base::Error access_error(std::string path, std::string_view remedy) {
  struct stat status{};
  while (::stat(path.c_str(), &status) != 0 && path.rfind('/') != 0 && path.contains('/'))
    path.resize(path.rfind('/'));
  const std::string problem = fmt::format("User {} has no permission to use {}, which belongs to {}:{}.",
                                          ::geteuid(), path, status.st_uid, status.st_gid);
  if (status.st_uid == 0 || status.st_uid == ::geteuid())
    return {base::Errc::kPermissionDenied, fmt::format("{} {}", problem, remedy)};
  return {base::Errc::kPermissionDenied,
          fmt::format("{0} Run the container as that user: `user: \"{1}:{2}\"` in Compose, `--user {1}:{2}` "
                      "with docker run, or `runAsUser: {1}` in Kubernetes.",
                      problem, status.st_uid, status.st_gid)};
}

// Files in /proc report a size of 0, so this reads until the end.
base::Result<std::string> read_host_file(const std::string& path) {
  base::PosixDisk disk;
  if (!disk.exists(path)) return base::fail(base::Errc::kNotFound, fmt::format("{} does not exist", path));
  if (is_denied(path, R_OK)) return base::fail(access_error(path, "Make it readable for this user."));
  TRY_ASSIGN(const auto file, disk.open(path, base::OpenMode::kRead));
  std::string content;
  std::array<std::uint8_t, 4096> buffer{};
  while (content.size() <= kHostFileBytesMax) {
    TRY_ASSIGN(const std::size_t count, file->read_at(static_cast<std::int64_t>(content.size()), buffer));
    if (count == 0) return content;
    content.append(buffer.begin(), buffer.begin() + static_cast<std::ptrdiff_t>(count));
  }
  return base::fail(base::Errc::kLimitExceeded,
                    fmt::format("{} is larger than {} bytes", path, kHostFileBytesMax));
}

base::Result<std::vector<std::string>> list_host_directory(const std::string& path) {
  base::PosixDisk disk;
  if (!disk.exists(path)) return base::fail(base::Errc::kNotFound, fmt::format("{} does not exist", path));
  if (is_denied(path, R_OK)) return base::fail(access_error(path, kDataRemedy));
  TRY_ASSIGN(const auto entries, disk.list(path));
  std::vector<std::string> names;
  for (const base::DirectoryEntry& entry : entries) names.push_back(entry.name);
  std::ranges::sort(names);
  return names;
}

bool is_regular_host_file(const std::string& path) {
  struct stat status{};
  return ::stat(path.c_str(), &status) == 0 && S_ISREG(status.st_mode);
}

using Addresses = std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)>;

Addresses resolve_name(const std::string& name, int flags) {
  addrinfo hints{};
  hints.ai_flags = flags;
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  return {::getaddrinfo(name.c_str(), nullptr, &hints, &found) == 0 ? found : nullptr, &::freeaddrinfo};
}

std::string address_text(const sockaddr* address) {
  std::array<char, NI_MAXHOST> text{};
  if (address == nullptr || (address->sa_family != AF_INET && address->sa_family != AF_INET6)) return "";
  const socklen_t size = address->sa_family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6);
  if (::getnameinfo(address, size, text.data(), text.size(), nullptr, 0, NI_NUMERICHOST) != 0) return "";
  return text.data();
}

std::vector<std::string> interface_addresses() {
  ifaddrs* first = nullptr;
  if (::getifaddrs(&first) != 0) return {};
  const std::unique_ptr<ifaddrs, decltype(&::freeifaddrs)> interfaces(first, &::freeifaddrs);
  std::vector<std::string> addresses;
  for (const ifaddrs* own = first; own != nullptr; own = own->ifa_next) {
    if (const std::string text = address_text(own->ifa_addr); !text.empty()) addresses.push_back(text);
  }
  return addresses;
}

std::string first_own_address() {
  for (const std::string& address : interface_addresses()) {
    if (!address.contains(':') && !address.starts_with("127.")) return address;
  }
  return "localhost";
}

bool resolves_to_this_host(const std::string& name) {
  const std::vector<std::string> own = interface_addresses();
  const Addresses addresses = resolve_name(name, 0);
  for (const addrinfo* found = addresses.get(); found != nullptr; found = found->ai_next) {
    const std::string text = address_text(found->ai_addr);
    if (text.starts_with("127.") || std::ranges::count(own, text) > 0) return true;
  }
  return false;
}

std::string qualified_host_name() {
  std::array<char, 256> name{};
  if (::gethostname(name.data(), name.size() - 1) != 0) return "";
  const Addresses addresses = resolve_name(name.data(), AI_CANONNAME);
  if (!addresses || addresses->ai_canonname == nullptr) return "";
  const std::string_view canonical = addresses->ai_canonname;
  return canonical.starts_with(fmt::format("{}.", name.data())) ? std::string(canonical) : "";
}

}  // namespace

Host this_host() {
  base::SystemRandom random;
  Host host{.variables = {},
            .read_file = read_host_file,
            .list_directory = list_host_directory,
            .is_regular_file = is_regular_host_file,
            .own_address = first_own_address,
            .is_own_name = resolves_to_this_host,
            .qualified_name = qualified_host_name,
            .random_cluster_id = base::Uuid::random(random).to_string()};
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string_view text = *entry;
    const std::size_t equals = text.find('=');
    if (equals != std::string_view::npos)
      host.variables.emplace(text.substr(0, equals), text.substr(equals + 1));
  }
  return host;
}

base::Result<> check_writable(const std::string& directory) {
  std::string existing = directory;
  while (::access(existing.c_str(), F_OK) != 0 && errno == ENOENT && existing.contains('/'))
    existing.resize(std::max<std::size_t>(existing.rfind('/'), 1));
  // A directory that everybody may write to can still hold the files of another user.
  for (const std::string& path : {existing, directory + "/.lock", directory + "/__cluster_metadata-0"}) {
    if (is_denied(path, W_OK)) return base::fail(access_error(path, kDataRemedy));
  }
  return {};
}

}  // namespace penstock::server::env
