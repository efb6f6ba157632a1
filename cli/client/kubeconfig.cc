#include "cli/client/kubeconfig.h"

#include <unistd.h>

#include <cstdlib>
#include <filesystem>

#include <fmt/format.h>

#include "cli/client/exec_plugin.h"
#include "cli/client/session.h"
#include "cli/framework/command.h"
#include "cli/home/location.h"
#include "operator/doctor/rules/words.h"

namespace penstock::cli {

using base::Errc;
using base::fail;
using base::Result;

namespace {

std::string variable_text(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

// Runs the plugin now, so that it can prompt before the command prints anything and its failure is reported
// as a failure to authenticate.
Result<kube::Credentials> with_exec_plugin(kube::Credentials credentials) {
  if (!credentials.exec) return credentials;
  credentials.exec_credential = std::bind_front(exec_credential, *credentials.exec);
  TRY(credentials.exec_credential(0));
  return credentials;
}

base::Error stopped_cluster_error(const std::string& kubeconfig) {
  const std::string home = std::filesystem::path(kubeconfig).parent_path();
  return {Errc::kNotFound,
          fmt::format(
              "the local cluster in {} is not running. Start it with `penstock up`. To use the cluster in "
              "~/.kube/config instead, pass --context NAME, or set $KUBECONFIG to that file",
              home)};
}

}  // namespace

bool is_kubectl_plugin() { return program_name().starts_with("kubectl"); }

bool is_kubernetes_meant(const Options& options) {
  return is_kubectl_plugin() || !where_words(options).empty();
}

std::string where_words(const Options& options) {
  return option_words(options, {std::begin(kWhereNames), std::end(kWhereNames)});
}

std::string option_words(const Options& options, const std::vector<std::string_view>& names) {
  std::string words;
  for (const std::string_view name : names) {
    if (const auto value = options.value(name))
      words += fmt::format(" --{} {}", name, diagnosis::shell_word(*value));
  }
  return words;
}

std::string kubeconfig_of(const Options& options) {
  if (const auto file = options.value("kubeconfig")) return *file;
  if (is_kubectl_plugin() || !variable_text("KUBECONFIG").empty()) return "";
  const std::string local = local_cluster_kubeconfig();
  const auto context = options.value("context");
  return !context || kube::load_kubeconfig(local, *context) ? local : "";
}

std::vector<std::string> kubeconfig_files(const std::string& named) {
  if (!named.empty()) return {named};
  std::vector<std::string> files = kube::split_kubeconfig_list(variable_text("KUBECONFIG"));
  if (files.empty()) files.push_back(variable_text("HOME") + "/.kube/config");
  return files;
}

Result<kube::Credentials> credentials_of(const Options& options) {
  // As from a variable of a script that is not set: what is meant is hardly the default.
  for (const char* name : kWhereNames) {
    if (options.value(name) == "")
      return fail(Errc::kInvalidArgument, fmt::format("--{} must not be empty", name));
  }
  const std::vector<std::string> files = kubeconfig_files(kubeconfig_of(options));
  const bool is_named =
      options.has("context") || !kubeconfig_of(options).empty() || !variable_text("KUBECONFIG").empty();
  // A pod with a kubeconfig, as a job of CI, works on another Kubernetes than the one that it runs in.
  const bool is_by_pod = !is_named && !variable_text("KUBERNETES_SERVICE_HOST").empty() &&
                         ::access(files.front().c_str(), F_OK) != 0;
  auto found = is_by_pod ? kube::in_cluster_credentials()
                         : kube::load_kubeconfigs(files, options.value_or("context", ""));
  if (found) return with_exec_plugin(std::move(*found));
  if (!options.has("kubeconfig") && !kubeconfig_of(options).empty() &&
      found.error().code() == Errc::kNotFound)
    return fail(stopped_cluster_error(files.front()));
  if (is_named || found.error().code() == Errc::kUnsupported) return found;
  if (is_kubectl_plugin())
    return fail(Errc::kNotFound, "no Kubernetes configuration found: " + found.error().what());
  return fail(
      Errc::kNotFound,
      "no Kubernetes configuration found: neither --kubeconfig nor $KUBECONFIG is set, and there is no "
      "local cluster (`penstock up` starts one); " +
          found.error().what());
}

void announce_target(const kube::Credentials& credentials) {
  if (credentials.context.empty()) return fmt::print(stderr, "Using Kubernetes at {}\n", credentials.server);
  fmt::print(stderr, "Using context {} at {}\n", credentials.context, credentials.server);
}

}  // namespace penstock::cli
