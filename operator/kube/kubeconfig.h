// The address of the API server and the credentials for it, from kubeconfig files or from a pod's service
// account.
//
// Source: https://kubernetes.io/docs/reference/config-api/kubeconfig.v1/. Fields that would change the
// identity and are not implemented are rejected by name: auth-provider, basic authentication, impersonation.
// Threads: any; the functions read files and the environment.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "operator/kube/url.h"

namespace penstock::kube {

// The `exec` entry of a user.
struct ExecPlugin {
  std::string api_version;
  std::vector<std::string> arguments;  // The first one is the command.
  std::map<std::string, std::string> environment;
  std::string interactive_mode;
  std::string install_hint;
  std::string cluster_json;  // The `spec.cluster` for the plugin, or empty without provideClusterInfo.
};

// The output of one run of an exec plugin.
struct ExecCredential {
  std::uint64_t serial = 0;  // Counts the runs, from 1.
  std::string token;
  std::string client_certificate;
  std::string client_key;
};

struct Credentials {
  std::string server;              // "https://10.0.0.1:6443", without a trailing slash.
  std::optional<Url> proxy;        // From proxy-url or from the environment.
  std::string tls_server_name;     // Empty: the server's host.
  std::string ca_pem;              // Empty: the system's roots.
  std::string ca_file;             // Read again when connections fail: authorities rotate too.
  std::string token;               // Bearer token, or empty.
  std::string token_file;          // Read again for each call: projected tokens rotate.
  std::string client_certificate;  // PEM, or empty.
  std::string client_key;
  bool skip_tls_verify = false;
  std::string default_namespace = "default";
  std::string context;  // Its name in the kubeconfig; empty in a pod.
  std::optional<ExecPlugin> exec;
  // Returns the current credential of `exec`, or a new one if the server has rejected the one with
  // `rejected_serial` (0 for none). It is called before each request and may block, so only the CLI sets it.
  std::function<base::Result<ExecCredential>(std::uint64_t rejected_serial)> exec_credential;
};

using FileReader = std::function<base::Result<std::string>(const std::string& path)>;

// Parses one kubeconfig and ignores the environment. Relative paths start from `directory`. An empty
// `context` selects the current one. `read_file` replaces the file system if it is set.
// ERRORS: kInvalidArgument, kNotFound, kUnsupported and kLimitExceeded, naming the line and the field.
base::Result<Credentials> parse_kubeconfig(std::string_view text, const std::string& directory,
                                           const std::string& context = "", const FileReader& read_file = {});
// Merges the files as kubectl does: the first one that defines a name wins, and missing files are skipped
// unless all are missing. It also applies the proxy variables. Errors name the file too.
base::Result<Credentials> load_kubeconfigs(const std::vector<std::string>& files,
                                           const std::string& context = "");
base::Result<Credentials> load_kubeconfig(const std::string& file, const std::string& context = "");
// Splits the value of $KUBECONFIG and drops empty entries.
std::vector<std::string> split_kubeconfig_list(const std::string& list);

inline constexpr const char* kServiceAccountDir = "/var/run/secrets/kubernetes.io/serviceaccount";

// From KUBERNETES_SERVICE_HOST and _PORT and the files token, ca.crt and namespace in `directory`.
// An IPv6 address there is replaced by the API server's name in every cluster, kubernetes.default.svc.
// The connection is always direct, because a proxy variable in a pod is meant for traffic that leaves it.
// ERRORS: kNotFound when this is no pod, or naming the file.
base::Result<Credentials> in_cluster_credentials(const std::string& directory = kServiceAccountDir);

// The operator's order: `explicit_file` if not empty, $KUBECONFIG, the pod's service account, ~/.kube/config.
// ERRORS: also kUnsupported for an exec plugin.
base::Result<Credentials> find_credentials(const std::string& explicit_file);

// Whether the text holds at least one certificate in PEM.
bool has_certificate(const std::string& pem);
// ERRORS: kInvalidArgument unless both are valid PEM and belong together.
base::Result<> check_client_certificate(const std::string& certificate_pem, const std::string& key_pem);

}  // namespace penstock::kube
