#include "cli/kubeconfig.h"

#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <mutex>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/clock.h"
#include "cli/child_process.h"
#include "cli/command.h"
#include "cli/local/cluster.h"
#include "cli/session.h"
#include "operator/diagnosis/words.h"
#include "operator/kube/object/object.h"
#include "operator/kube/object/rfc3339.h"

namespace penstock::cli {

using base::Errc;
using base::fail;
using base::Result;
using kube::Json;

namespace {

// Before its end a token is renewed, and no sooner after the last try.
constexpr std::int64_t kTokenMarginMs = 10'000;

std::string variable_text(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

// The `status` of the ExecCredential that it prints. `config` has one user and one cluster.
Result<Json> run_login_program(const Json& config) {
  const Json& exec = config["users"][0]["user"]["exec"];
  const bool is_interactive =
      kube::text_at(exec, "/interactiveMode") != "Never" && ::isatty(STDIN_FILENO) == 1;
  Json info;
  info["apiVersion"] = kube::text_at(exec, "/apiVersion");
  info["kind"] = "ExecCredential";
  info["spec"]["interactive"] = is_interactive;
  if (exec.value("provideClusterInfo", Json()) == true) {
    const Json& cluster = info["spec"]["cluster"] = config["clusters"][0]["cluster"];
    for (const Json& extension : Json(kube::list_at(cluster, "/extensions"))) {
      if (kube::text_at(extension, "/name") == "client.authentication.k8s.io/exec")
        info["spec"]["cluster"]["config"] = extension.value("extension", Json());
    }
  }
  std::vector<std::string> arguments{kube::text_at(exec, "/command")};
  for (const Json& one : kube::list_at(exec, "/args")) arguments.push_back(kube::text_at(one, ""));
  std::map<std::string, std::string> variables{{"KUBERNETES_EXEC_INFO", info.dump()}};
  for (const Json& one : kube::list_at(exec, "/env"))
    variables[kube::text_at(one, "/name")] = kube::text_at(one, "/value");
  const auto text = output_of(arguments, variables, is_interactive);
  if (!text) return fail(text.error().context("the login of the kubeconfig"));
  const Json answer = Json::parse(*text, nullptr, false);
  if (kube::text_at(answer, "/status/token").empty() &&
      kube::text_at(answer, "/status/clientKeyData").empty())
    return fail(Errc::kInvalidArgument, arguments.front() + " has printed neither a token nor a certificate");
  return answer["status"];
}

Result<Json> login_status(const Json& config) {
  static std::mutex mutex;
  static Json status;
  static std::int64_t due_ms = 0;
  const std::lock_guard lock(mutex);
  const std::int64_t now_ms = base::SystemClock().wall_ms();
  if (!status.is_null() && now_ms < due_ms) return status;
  due_ms = now_ms + kTokenMarginMs;
  TRY_ASSIGN(status, run_login_program(config));
  const auto end_ms = kube::parse_rfc3339(kube::text_at(status, "/expirationTimestamp"));
  due_ms = std::max(due_ms, end_ms.value_or(INT64_MAX) - kTokenMarginMs);
  return status;
}

// kubectl merges the files. It leaves the names of a user's program and token as they are written, and they
// start from the file that has the user.
Result<kube::Credentials> credentials_by_kubectl(const Options& options) {
  std::vector<std::string> view{"kubectl", "config", "view", "--minify", "--flatten", "--output=json"};
  if (const std::string file = kubeconfig_of(options); !file.empty()) view.push_back("--kubeconfig=" + file);
  if (const auto context = options.value("context")) view.push_back("--context=" + *context);
  TRY_ASSIGN(const std::string text, output_of(view));
  Json config = Json::parse(text, nullptr, false);
  std::filesystem::path directory;
  for (const std::string& file : kubeconfig_files(options)) {
    if (!kube::kubeconfig_has_user(file, kube::text_at(config, "/users/0/name"))) continue;
    directory = std::filesystem::path(file).parent_path();
    break;
  }
  const std::string program = kube::text_at(config, "/users/0/user/exec/command");
  if (program.empty()) return kube::parse_kubeconfig(text, directory);
  if (program.contains('/')) config["users"][0]["user"]["exec"]["command"] = (directory / program).string();
  Json rest = config;
  rest["users"][0]["user"].erase("exec");
  TRY_ASSIGN(kube::Credentials credentials, kube::parse_kubeconfig(rest.dump(), directory));
  TRY_ASSIGN(const Json status, login_status(config));
  credentials.token = kube::text_at(status, "/token");
  if (status.contains("clientKeyData")) {
    credentials.client_certificate = kube::text_at(status, "/clientCertificateData");
    credentials.client_key = kube::text_at(status, "/clientKeyData");
  }
  credentials.newest_token = [config] {
    return kube::text_at(login_status(config).value_or(Json()), "/token");
  };
  return credentials;
}

}  // namespace

bool is_kubectl_plugin() { return program_name().starts_with("kubectl"); }

bool is_kubernetes_meant(const Options& options) {
  return is_kubectl_plugin() || !where_words(options).empty();
}

std::string where_words(const Options& options) {
  std::string words;
  for (const char* name : kWhereNames) {
    if (const auto value = options.value(name))
      words += fmt::format(" --{} {}", name, diagnosis::shell_word(*value));
  }
  return words;
}

std::string kubeconfig_of(const Options& options) {
  if (const auto file = options.value("kubeconfig")) return *file;
  if (is_kubectl_plugin() || !variable_text("KUBECONFIG").empty()) return "";
  const std::string local = local_cluster_kubeconfig();
  if (const auto context = options.value("context"))
    return kube::load_kubeconfig(local, *context) ? local : "";
  return ::access(local.c_str(), R_OK) == 0 ? local : "";
}

std::vector<std::string> kubeconfig_files(const Options& options) {
  if (std::string file = kubeconfig_of(options); !file.empty()) return {std::move(file)};
  const std::string list = variable_text("KUBECONFIG");
  if (list.empty()) return {variable_text("HOME") + "/.kube/config"};
  std::vector<std::string> files;
  for (std::size_t begin = 0, end = 0; end != std::string::npos; begin = end + 1) {
    end = list.find(':', begin);
    files.push_back(list.substr(begin, end - begin));
  }
  return files;
}

Result<kube::Credentials> credentials_of(const Options& options) {
  // As from a variable of a script that is not set: what is meant is hardly the default.
  for (const char* name : kWhereNames) {
    if (options.value(name) == "") return fail(Errc::kInvalidArgument, fmt::format("--{} is empty", name));
  }
  const std::vector<std::string> files = kubeconfig_files(options);
  const bool is_named =
      options.has("context") || !kubeconfig_of(options).empty() || !variable_text("KUBECONFIG").empty();
  // A pod with a kubeconfig, as a job of CI, works on another Kubernetes than the one that it runs in.
  const bool is_by_pod = !is_named && !variable_text("KUBERNETES_SERVICE_HOST").empty() &&
                         ::access(files.front().c_str(), F_OK) != 0;
  auto found = is_by_pod ? kube::in_cluster_credentials()
                         : kube::load_kubeconfig(files.front(), options.value_or("context", ""));
  // What the first file says counts before all others.
  if (found) return found;
  if (files.size() > 1 || found.error().code() == Errc::kUnsupported) return credentials_by_kubectl(options);
  if (is_named) return found;
  if (is_kubectl_plugin()) return fail(Errc::kNotFound, "no Kubernetes: " + found.error().what());
  return fail(Errc::kNotFound, "no Kubernetes: neither --kubeconfig nor $KUBECONFIG is given, and " +
                                   local_cluster_kubeconfig() +
                                   " is not there (`penstock up` starts a local cluster); " +
                                   found.error().what());
}

}  // namespace penstock::cli
