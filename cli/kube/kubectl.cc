#include "cli/kube/kubectl.h"

#include <sys/mman.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "base/base64.h"
#include "cli/client/kubeconfig.h"

namespace penstock::cli {
namespace {

constexpr const char* kSharedLoginUser = "penstock-login";

// Returns the path of a kubeconfig that has only this credential. The file of the previous credential stays
// open for a kubectl that is still starting.
base::Result<std::string> shared_login_file(const kube::ExecCredential& credential) {
  static std::uint64_t serial = 0;
  static int current = -1;
  static int previous = -1;
  if (credential.serial != serial) {
    const nlohmann::json user = {
        {"token", credential.token},
        {"client-certificate-data", base::encode_base64(credential.client_certificate)},
        {"client-key-data", base::encode_base64(credential.client_key)}};
    nlohmann::json config = {{"apiVersion", "v1"}, {"kind", "Config"}};
    config["users"].push_back({{"name", kSharedLoginUser}, {"user", user}});
    const std::string text = config.dump();
    if (previous >= 0) ::close(previous);
    previous = std::exchange(current, ::memfd_create("kubeconfig", MFD_CLOEXEC));
    if (::write(current, text.data(), text.size()) != std::ssize(text))
      return base::fail(base::Error::from_errno(errno, "failed to pass the credential to kubectl"));
    serial = credential.serial;
  }
  return fmt::format("/proc/{}/fd/{}", ::getpid(), current);
}

}  // namespace

base::Result<std::vector<std::string>> kubectl_command(const kube::Credentials& credentials,
                                                       const std::string& kubeconfig) {
  std::vector<std::string> command = {"kubectl"};
  if (credentials.exec_credential) {
    TRY_ASSIGN(const kube::ExecCredential credential, credentials.exec_credential(0));
    TRY_ASSIGN(const std::string login, shared_login_file(credential));
    // kubectl merges the files of this variable, but not the one of --kubeconfig.
    command = {"env", fmt::format("KUBECONFIG={}:{}", fmt::join(kubeconfig_files(kubeconfig), ":"), login),
               "kubectl", fmt::format("--user={}", kSharedLoginUser)};
  } else if (!kubeconfig.empty()) {
    command.push_back("--kubeconfig=" + kubeconfig);
  }
  // The current context may change before a port-forward is started again.
  if (!credentials.context.empty()) command.push_back("--context=" + credentials.context);
  return command;
}

}  // namespace penstock::cli
