#include "cli/client/exec_plugin.h"

#include <unistd.h>

#include <mutex>

#include <nlohmann/json.hpp>

#include "base/clock.h"
#include "cli/framework/child_process.h"
#include "operator/kube/document/node.h"
#include "operator/kube/document/reader.h"
#include "operator/kube/object/object.h"
#include "operator/kube/object/rfc3339.h"

namespace penstock::cli {
namespace {

constexpr std::int64_t kPluginFailureCacheMs = 5000;

// Returns the `status` of the ExecCredential that the plugin prints.
base::Result<kube::Json> run_exec_plugin(const kube::ExecPlugin& plugin) {
  const bool is_interactive = plugin.interactive_mode != "Never" && ::isatty(STDIN_FILENO) == 1;
  if (plugin.interactive_mode == "Always" && !is_interactive) {
    return base::fail(base::Errc::kInvalidArgument,
                      "interactiveMode is Always, but standard input is not a terminal");
  }
  kube::Json request = {{"apiVersion", plugin.api_version}, {"kind", "ExecCredential"}};
  request["spec"]["interactive"] = is_interactive;
  if (!plugin.cluster_json.empty()) request["spec"]["cluster"] = kube::Json::parse(plugin.cluster_json);
  auto environment = plugin.environment;
  environment["KUBERNETES_EXEC_INFO"] = request.dump();
  const auto output = output_of(plugin.arguments, environment, is_interactive);
  if (!output && output.error().code() == base::Errc::kNotFound && !plugin.install_hint.empty())
    return base::fail(base::Errc::kNotFound, output.error().what() + "\n" + plugin.install_hint);
  if (!output) return base::fail(output.error());
  const auto stream = document::read_stream(*output);
  if (!stream) return base::fail(stream.error().context("invalid output"));
  const auto status = stream->documents.empty() ? nullptr : stream->documents.front().root->find("status");
  return status ? status->to_json() : kube::Json();
}

base::Result<kube::ExecCredential> credential_from_status(const kube::Json& status, std::uint64_t serial) {
  kube::ExecCredential credential{serial, kube::text_at(status, "/token"),
                                  kube::text_at(status, "/clientCertificateData"),
                                  kube::text_at(status, "/clientKeyData")};
  if (credential.token.find_first_of("\r\n") != std::string::npos)
    return base::fail(base::Errc::kInvalidArgument, "the token contains a line break");
  if (!credential.client_certificate.empty() || !credential.client_key.empty()) {
    TRY(kube::check_client_certificate(credential.client_certificate, credential.client_key));
  } else if (credential.token.empty()) {
    return base::fail(base::Errc::kInvalidArgument,
                      "the output has neither a token nor a client certificate");
  }
  return credential;
}

}  // namespace

base::Result<kube::ExecCredential> exec_credential(const kube::ExecPlugin& plugin,
                                                   std::uint64_t rejected_serial) {
  static std::mutex mutex;
  static base::Result<kube::ExecCredential> cached;
  static std::int64_t expires_ms = INT64_MIN;
  static std::uint64_t runs = 0;
  const std::lock_guard lock(mutex);
  const bool is_rejected = cached && cached->serial == rejected_serial;
  if (!is_rejected && base::SystemClock().wall_ms() < expires_ms) return cached;
  const auto status = run_exec_plugin(plugin);
  cached = status ? credential_from_status(*status, ++runs) : base::fail(status.error());
  if (cached) {
    expires_ms = kube::parse_rfc3339(kube::text_at(*status, "/expirationTimestamp")).value_or(INT64_MAX);
  } else {
    cached = base::fail(cached.error().context("exec plugin " + plugin.arguments.front()));
    expires_ms = base::SystemClock().wall_ms() + kPluginFailureCacheMs;
  }
  return cached;
}

}  // namespace penstock::cli
