#include "cli/local/start_plan.h"

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/disk.h"
#include "base/text.h"
#include "cli/kube/manifests.h"
#include "cli/local/default_storage.h"
#include "operator/doctor/rules/words.h"
#include "operator/kube/object/object.h"
#include "operator/resources/desired/desired.h"

namespace penstock::cli {

namespace fs = std::filesystem;
using base::Errc;
using base::fail;
using base::Result;

namespace {

// The file holds one of the two prefixes, followed by the path of the manifests.
constexpr const char* kLastStartFile = "state/last-start";
constexpr std::string_view kSecurePrefix = "secure\n";
constexpr std::string_view kPlainPrefix = "plain\n";

const char* default_manifest_name(bool is_secure) {
  return is_secure ? "default-manifests/quickstart-secure.yaml" : "default-manifests/quickstart.yaml";
}

Result<std::string> read_whole_file(const std::string& path) {
  base::PosixDisk disk;
  TRY_ASSIGN(const base::Bytes bytes, base::read_file(disk, path));
  return std::string(base::as_text(bytes));
}

Result<std::optional<StartPlan>> read_last_start(const LocalHome& home) {
  const Result<std::string> text = read_whole_file(home.file(kLastStartFile));
  if (!text && text.error().code() == Errc::kNotFound) return std::nullopt;
  if (!text) return fail(text.error());
  for (const std::string_view prefix : {kSecurePrefix, kPlainPrefix}) {
    if (text->starts_with(prefix))
      return StartPlan{text->substr(prefix.size()), prefix == kSecurePrefix, true};
  }
  return fail(Errc::kCorrupt,
              home.file(kLastStartFile) + " is corrupt. Name the manifests with --manifests.");
}

std::string default_manifest_with(bool is_secure, int port) {
  std::string text = with_default_storage(default_manifest_text(is_secure));
  if (is_secure && port != 0) return base::replace_all(text, "port: 9094", fmt::format("port: {}", port));
  if (port == 0 || port == resources::kClientPort) return text;
  return base::replace_all(
      text, "\n  replicas: 3\n",
      fmt::format("\n  replicas: 3\n  listeners:\n  - name: client\n    port: {}\n", port));
}

bool is_unmodified_default(const LocalHome& home, const StartPlan& plan) {
  for (const bool is_secure : {false, true}) {
    if (plan.manifests != home.file(default_manifest_name(is_secure))) continue;
    // Deleting the file is how a user restores the default.
    const Result<std::string> text = read_whole_file(plan.manifests);
    if (!text) return text.error().code() == Errc::kNotFound;
    return *text == default_manifest_with(is_secure, read_listener_ports(plan).bootstrap);
  }
  return false;
}

// The last component stays unresolved, so that the runtime follows a link that is later replaced.
Result<std::string> resolve_manifests(const std::string& given) {
  std::error_code error;
  const fs::file_status status = fs::status(given, error);
  if (fs::is_regular_file(status) || fs::is_directory(status)) {
    const fs::path path = fs::absolute(given, error);
    const fs::path resolved = (fs::canonical(path.parent_path(), error) / path.filename()).lexically_normal();
    if (!error) return (resolved.has_filename() ? resolved : resolved.parent_path()).string();
  }
  return fail(Errc::kNotFound, fmt::format("Failed to read the manifests '{}': {}.", given,
                                           error ? error.message() : "not a file or directory"));
}

// An earlier scripts/quickstart, or a penstock-local that was run by hand, left no record of its manifests.
// The default manifest exists without a record if its first start was interrupted.
Result<> check_no_unrecorded_cluster(const LocalHome& home, bool is_secure) {
  std::error_code ignored;
  if (!fs::exists(home.file("volumes"), ignored) || fs::is_empty(home.file("volumes"), ignored) ||
      fs::exists(home.file(default_manifest_name(is_secure)), ignored))
    return {};
  return fail(Errc::kConflict,
              fmt::format("The cluster in {} has data, but no record of its manifests, and the default would "
                          "delete the objects defined there. Name the manifests with --manifests.",
                          home.path()));
}

// Invalid manifests prove nothing, and the runtime deletes nothing while it has them.
bool is_without_cluster(const std::string& manifests) {
  const Result<Manifests> loaded = load_manifests({manifests}, true);
  return loaded && loaded->errors.empty() &&
         std::ranges::none_of(loaded->objects,
                              [](const LoadedObject& one) { return one.kind == kube::kKafkaClusterKind; });
}

// The runtime would delete the KafkaCluster before the start fails for the lack of one. Manifests that never
// had one are fine, because a cluster may have been created through the API.
Result<> check_cluster_stays(const LocalHome& home, const std::string& manifests) {
  const std::optional<StartPlan> last = read_last_start(home).value_or(std::nullopt);
  if (!last || !is_without_cluster(manifests) || is_without_cluster(last->manifests)) return {};
  return fail(
      Errc::kConflict,
      fmt::format("The manifests in {} contain no KafkaCluster, so starting with them would delete the "
                  "cluster defined in {}. Nothing was changed. Add the KafkaCluster to them.",
                  manifests, last->manifests));
}

// scripts/quickstart names its manifest in every start, also when the user has only forgotten --secure.
Result<> check_security_stays(const LocalHome& home, const std::string& manifests) {
  const std::optional<StartPlan> last = read_last_start(home).value_or(std::nullopt);
  if (!last || !last->is_secure || !manifests.ends_with("/manifests/quickstart.yaml")) return {};
  return fail(Errc::kConflict,
              fmt::format("The cluster was last started with --secure, and {} would serve its records "
                          "without authentication. Pass --secure again, or delete the cluster and its data "
                          "with `PENSTOCK_HOME={} penstock down --clean`.",
                          manifests, diagnosis::shell_word(home.path())));
}

template <typename Address>
bool is_address_in_use(int family, const Address& address) {
  const int fd = ::socket(family, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return false;
  const int enabled = 1;
  ::setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &enabled, sizeof enabled);
  const bool is_in_use =
      ::bind(fd, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 && errno == EADDRINUSE;
  ::close(fd);
  return is_in_use;
}

}  // namespace

Result<StartPlan> choose_start_plan(const LocalHome& home, const std::optional<std::string>& manifests,
                                    bool is_secure, int port) {
  if (manifests) {
    TRY_ASSIGN(std::string path, resolve_manifests(*manifests));
    TRY(check_cluster_stays(home, path));
    TRY(check_security_stays(home, path));
    return StartPlan{std::move(path), is_secure};
  }
  TRY_ASSIGN(const std::optional<StartPlan> last, read_last_start(home));
  if (!last) TRY(check_no_unrecorded_cluster(home, is_secure));
  is_secure = is_secure || (last && last->is_secure);
  StartPlan usual{home.file(default_manifest_name(is_secure)), is_secure, false, port};
  const bool is_default = !last || is_unmodified_default(home, *last);
  if (port != 0 && !(is_default && is_unmodified_default(home, usual))) {
    return fail(Errc::kConflict,
                fmt::format("--port changes only the default manifest. Set spec.listeners in {} instead.",
                            is_default ? usual.manifests : last->manifests));
  }
  if (is_default) return usual;
  if (is_secure && !last->is_secure) {
    return fail(Errc::kConflict,
                fmt::format("The cluster was last started with {}, and the secure default would delete the "
                            "objects defined there. Name the manifests with --manifests.",
                            last->manifests));
  }
  if (const auto found = resolve_manifests(last->manifests); !found) {
    return fail(Errc::kNotFound, found.error().what() +
                                     " The cluster was last started with them. Name others with --manifests, "
                                     "or delete the cluster and its data with `PENSTOCK_HOME=" +
                                     diagnosis::shell_word(home.path()) + " penstock down --clean`.");
  }
  return *last;
}

Result<> write_default_manifest(const LocalHome& home, const StartPlan& plan) {
  const char* name = default_manifest_name(plan.is_secure);
  std::error_code ignored;
  if (plan.manifests != home.file(name) || (plan.port == 0 && fs::exists(plan.manifests, ignored))) return {};
  return home.write(name, default_manifest_with(plan.is_secure, plan.port));
}

Result<> record_start(const LocalHome& home, const StartPlan& plan) {
  return home.write(kLastStartFile,
                    std::string(plan.is_secure ? kSecurePrefix : kPlainPrefix) + plan.manifests);
}

ListenerPorts read_listener_ports(const StartPlan& plan) {
  ListenerPorts ports;
  ports.bootstrap = resources::kClientPort;
  int best_rank = -1;
  // With --secure, the user admin needs SCRAM. Otherwise the listener that needs the fewest settings is best.
  const auto add = [&](int port, bool has_tls, const kube::Json& authentication) {
    ports.all.insert(port);
    const bool has_scram = std::ranges::any_of(
        authentication, [](const kube::Json& one) { return kube::text_at(one, "/type") == "ScramSha512"; });
    const bool is_suitable = plan.is_secure ? has_scram : authentication.empty();
    const int rank = (is_suitable ? 2 : 0) + (has_tls == plan.is_secure ? 1 : 0);
    if (rank > best_rank) ports.bootstrap = port;
    best_rank = std::max(best_rank, rank);
  };
  const Manifests loaded = load_manifests({plan.manifests}, false).value_or(Manifests());
  for (const LoadedObject& object : loaded.objects) {
    if (object.kind != kube::kKafkaClusterKind) continue;
    const kube::Json& listeners = kube::list_at(*object.document.object, "/spec/listeners");
    if (listeners.empty()) add(resources::kClientPort, false, kube::Json::array());
    for (const kube::Json& listener : listeners) {
      add(kube::int_at(listener, "/port").value_or(resources::kClientPort),
          kube::value_at(listener, "/tls").is_object(), kube::list_at(listener, "/authentication"));
    }
  }
  return ports;
}

bool is_port_in_use(int port) {
  sockaddr_in ipv4{};
  ipv4.sin_family = AF_INET;
  ipv4.sin_port = htons(static_cast<std::uint16_t>(port));
  ipv4.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  sockaddr_in6 ipv6{};
  ipv6.sin6_family = AF_INET6;
  ipv6.sin6_port = ipv4.sin_port;
  ipv6.sin6_addr = in6addr_loopback;
  return is_address_in_use(AF_INET, ipv4) || is_address_in_use(AF_INET6, ipv6);
}

}  // namespace penstock::cli
