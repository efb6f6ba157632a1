#include "cli/backup/pod_target.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/net/host_check.h"
#include "cli/backup/broker_target.h"
#include "operator/admin/node_dialer.h"
#include "operator/kube/object/conditions.h"
#include "operator/kube/object/rfc3339.h"
#include "operator/kube/url.h"
#include "operator/resources/desired/admin_secret.h"
#include "operator/resources/desired/desired.h"
#include "operator/resources/schema/pod_template.h"

namespace penstock::cli::backups {
namespace {

using OpenedTarget = base::Result<std::unique_ptr<BackupTarget>>;

std::string admin_url_of(const Json& pod) {
  const std::string ip = kube::text_at(pod, "/status/podIP");
  return fmt::format("http://{}:{}", ip.contains(':') ? "[" + ip + "]" : ip, resources::kAdminPort);
}

// Returns an empty path if the nodes have no keys.
std::string node_keys_directory(const Json& pod) {
  const std::string secret = resources::node_keys_name(kube::label_of(pod, resources::kClusterLabel));
  for (const Json& volume : kube::list_at(pod, "/spec/volumes")) {
    if (kube::text_at(volume, "/secret/secretName") != secret) continue;
    for (const Json& mount : kube::list_at(resources::main_container(pod), "/volumeMounts"))
      if (kube::text_at(mount, "/name") == kube::text_at(volume, "/name"))
        return kube::text_at(mount, "/mountPath");
  }
  return {};
}

// This holds inside a pod, which has no context, and for the local runtime.
bool is_directly_reachable(const kube::Credentials& credentials, const Json& pod) {
  if (credentials.context.empty()) return true;
  const auto server = kube::parse_url(credentials.server);
  return server && server->scheme == "http" && kube::is_loopback(server->host) && !credentials.proxy &&
         net::is_loopback_host(kube::text_at(pod, "/status/podIP"));
}

class ExecTarget final : public BackupTarget {
 public:
  ExecTarget(Kubectl kubectl, Json pod, const Following& following)
      : kubectl_(std::move(kubectl)), pod_(std::move(pod)), following_(following) {}

  aio::Task<base::Result<Json>> list(std::string prefix) override {
    CO_TRY_ASSIGN(const Json output, exec({"list"}, prefix));
    co_return kube::list_at(output, "/backups");
  }

  aio::Task<base::Result<Json>> describe(DescribeRequest request) override {
    std::vector<std::string> words = {"describe", request.name, fmt::format("--{}", kResultOnlyOption)};
    for (const std::string& topic : request.topics) words.push_back("--topic=" + topic);
    co_return exec(std::move(words), request.prefix);
  }

  // Resources request the actions that create and restore, so those need a pod only for a dry run.
  aio::Task<base::Result<Outcome>> run(JobRequest request) override {
    std::vector<std::string> words = {std::string(verb_of(request.action)),
                                      fmt::format("--{}", kResultOnlyOption)};
    if (!request.name.empty()) words.push_back(request.name);
    for (const resources::RestoredTopic& topic : request.selection.topics)
      words.push_back("--topic=" + (topic.source == topic.target ? "" : topic.source + ":") + topic.target);
    for (const std::string& group : request.selection.groups) words.push_back("--group=" + group);
    if (request.selection.until_ms)
      words.push_back("--until=" + kube::rfc3339_micro(*request.selection.until_ms));
    if (request.suspends_retention) words.emplace_back("--suspend-retention");
    if (request.is_dry_run) words.emplace_back("--dry-run");
    if (request.is_for_new_cluster) words.push_back(fmt::format("--{}", kNewClusterOption));
    if (request.action == Action::kDelete) words.insert(words.end(), {"--yes", "--ignore-not-found"});
    if (following_.timeout)
      words.push_back(fmt::format("--timeout={}", *following_.timeout / base::seconds(1)));
    CO_TRY_ASSIGN(const Json output, exec(std::move(words), request.prefix));
    co_return parse_outcome(output);
  }

 private:
  base::Result<Json> exec(std::vector<std::string> words, const std::string& prefix) const {
    if (!prefix.empty()) words.push_back("--prefix=" + prefix);
    const auto output = kubectl_(exec_arguments(pod_, words));
    auto json = output ? kube::parse_json(*output) : base::fail(output.error());
    if (!json)
      return base::fail(json.error().context("failed to run the command in pod " + kube::name_of(pod_)));
    return json;
  }

  const Kubectl kubectl_;
  const Json pod_;
  const Following& following_;
};

// It connects with the nodes' keys, from their Secret.
class DirectTarget final : public BackupTarget {
 public:
  DirectTarget(Runtime runtime, kube::KubeClient& client, const std::string& cluster_key,
               BrokerAddress address, const Following& following)
      : dialer_(runtime.reactor, runtime.sockets, runtime.random, client),
        transport_(dialer_.transport_of(cluster_key)),
        broker_(make_broker_target({runtime.reactor, *transport_, runtime.random}, std::move(address),
                                   following)) {}

  aio::Task<base::Result<Json>> list(std::string prefix) override { return broker_->list(std::move(prefix)); }
  aio::Task<base::Result<Json>> describe(DescribeRequest request) override {
    return broker_->describe(std::move(request));
  }
  aio::Task<base::Result<Outcome>> run(JobRequest request) override {
    return broker_->run(std::move(request));
  }

 private:
  reconcile::NodeDialer dialer_;
  const std::unique_ptr<aio::Transport> transport_;
  const std::unique_ptr<BackupTarget> broker_;
};

// It takes the last one, because a broker runs one job at a time and the operator prefers the first.
aio::Task<base::Result<Json>> ready_broker_pod(kube::KubeClient& client, Json cluster, std::size_t skipped) {
  const kube::ObjectMeta meta = kube::read_meta(cluster);
  const kube::Selection own{meta.ns, fmt::format("{}={}", resources::kClusterLabel, meta.name)};
  CO_TRY_ASSIGN(const Json pods, co_await client.list(kube::kPodKind, own));
  std::vector<Json> ready;
  for (const Json& broker : kube::list_at(cluster, "/status/brokers")) {
    for (const Json& pod : kube::list_at(pods, "/items")) {
      if (kube::name_of(pod) == kube::text_at(broker, "/pod") && !kube::is_being_deleted(pod) &&
          kube::text_at(kube::find_condition(pod, "Ready"), "/status") == "True")
        ready.push_back(pod);
    }
  }
  if (skipped < ready.size()) co_return ready[ready.size() - 1 - skipped];
  if (skipped > 0) co_return base::fail(base::Errc::kOutOfRange, "no further broker is ready");
  co_return base::fail(base::Errc::kUnavailable,
                       fmt::format("no broker of KafkaCluster {} is ready. To work without the cluster, pass "
                                   "--store with its bucket and prefix",
                                   meta.key()));
}

}  // namespace

aio::Task<OpenedTarget> open_pod_target(Runtime runtime, KubeAccess access, Json cluster,
                                        const Following& following, std::size_t skipped) {
  CO_TRY(require_object_storage(cluster));
  CO_TRY_ASSIGN(Json pod, co_await ready_broker_pod(access.client, cluster, skipped));
  if (!is_directly_reachable(access.credentials, pod))
    co_return std::make_unique<ExecTarget>(std::move(access.kubectl), std::move(pod), following);
  resources::KafkaCluster named;
  named.meta = kube::read_meta(cluster);
  CO_TRY_ASSIGN(const Json secret, co_await access.client.get(kube::kSecretKind, named.meta.ns,
                                                              resources::admin_secret_name(named)));
  BrokerAddress address;
  CO_TRY_ASSIGN(address.url, net::parse_http_url(admin_url_of(pod)));
  CO_TRY_ASSIGN(const std::string token, resources::read_admin_token(secret));
  CO_TRY_ASSIGN(address.token, checked_token(token));
  if (node_keys_directory(pod).empty()) co_return make_broker_target(runtime, std::move(address), following);
  co_return std::make_unique<DirectTarget>(runtime, access.client, named.meta.key(), std::move(address),
                                           following);
}

std::vector<std::string> exec_arguments(const Json& pod, const std::vector<std::string>& words) {
  std::vector<std::string> arguments = {
      "--namespace=" + kube::namespace_of(pod),
      "exec",
      kube::name_of(pod),
      "--container=" + kube::text_at(resources::main_container(pod), "/name"),
      "--",
      "penstock",
      "backup"};
  arguments.insert(arguments.end(), words.begin(), words.end());
  arguments.insert(arguments.end(), {"--output=json", "--admin-url=" + admin_url_of(pod),
                                     fmt::format("--token-file={}/{}", resources::kAdminSecretDirectory,
                                                 resources::kAdminTokenKey)});
  if (const std::string keys = node_keys_directory(pod); !keys.empty())
    arguments.push_back("--tls-dir=" + keys);
  return arguments;
}

base::Result<> require_object_storage(const Json& cluster) {
  if (kube::value_at(cluster, "/spec/objectStorage").is_object()) return {};
  return base::fail(base::Errc::kInvalidArgument,
                    fmt::format("KafkaCluster {} has no spec.objectStorage, which backups require",
                                kube::read_meta(cluster).key()));
}

}  // namespace penstock::cli::backups
