#include "cli/kube/cluster_login.h"

#include <algorithm>

#include <fmt/format.h>
#include <re2/re2.h>
#include <nlohmann/json.hpp>

#include "cli/client/kubeconfig.h"
#include "cli/framework/refuse.h"
#include "operator/resources/desired/user_secret.h"

namespace penstock::cli {

using base::Errc;
using base::fail;
using base::Result;
using kube::Json;

namespace {

bool listener_accepts_user(const Json& listener, const resources::KafkaUser& user) {
  using resources::accepts_authentication;
  if (!user.identity.has_password()) return accepts_authentication(listener, "MutualTLS");
  return accepts_authentication(listener, "ScramSha512") || accepts_authentication(listener, "Plain");
}

// Returns a row of status.listeners. A direct connection prefers TLS, and then an Internal listener.
Result<Json> login_listener(const Json& cluster, const resources::KafkaUser& user, BrokerRoute route) {
  const std::string named = kube::text_at(cluster, "/spec/portForward/listener");
  const bool is_forwarded = route == BrokerRoute::kForwarded;
  const auto rank = [](const Json& row) {
    return std::pair(kube::flag_at(row, "/tls", true), kube::text_at(row, "/type") == "Internal");
  };
  Json best;
  for (const Json& row : kube::list_at(cluster, "/status/listeners")) {
    if (is_forwarded && kube::text_at(row, "/name") != named) continue;
    if (listener_accepts_user(row, user) && (best.is_null() || rank(row) > rank(best))) best = row;
  }
  if (best.is_null()) {
    return refuse(
        fmt::format("status.listeners has no listener{} that accepts the authentication type of KafkaUser {}",
                    is_forwarded ? " named " + named : "", user.meta.key()));
  }
  if (!is_forwarded || !kube::flag_at(best, "/tls", true)) return best;
  const std::string trusted = kube::text_at(cluster, "/status/portForward/caCertificate");
  if (trusted.empty())
    return fail(Errc::kUnavailable,
                "status.portForward has no CA certificate yet; wait until the cluster is Ready");
  best["caCertificate"] = trusted;
  return best;
}

aio::Task<Result<Json>> get_for_login(InKube kube, kube::Kind kind, std::string name) {
  auto object = co_await kube.client.get(kind, kube.ns, name);
  if (object) co_return object;
  co_return fail(
      object.error().context(object.error().code() == Errc::kPermissionDenied
                                 ? fmt::format("you need the RBAC permission to get {}/{} in namespace {}",
                                               kind.plural, name, kube.ns)
                                 : fmt::format("failed to read {} {}/{}", kind.kind, kube.ns, name)));
}

}  // namespace

bool requires_authentication(const Json& cluster, BrokerRoute route) {
  if (route == BrokerRoute::kForwarded) return !kube::text_at(cluster, "/spec/portForward/listener").empty();
  const Json& listeners = kube::list_at(cluster, "/status/listeners");
  return !listeners.empty() && std::ranges::none_of(listeners, [](const Json& one) {
    return kube::list_at(one, "/authentication").empty();
  });
}

std::string port_forward_advice(const Json& cluster, const Options& options) {
  if (!kube::text_at(cluster, "/spec/portForward/listener").empty())
    return "spec.portForward takes effect when the brokers have restarted. Wait until the cluster is Ready.";
  std::string listener;
  for (const Json& one : kube::list_at(cluster, "/spec/listeners")) {
    if (listener.empty() && one.contains("authentication")) listener = kube::text_at(one, "/name");
  }
  if (listener.empty())
    return "Add a listener with authentication, and name it in spec.portForward.listener.";
  Json patch;
  patch["spec"]["portForward"]["listener"] = listener;
  return fmt::format(
      "Pass an address from status.listeners with --bootstrap-server and --command-config. Or name a "
      "KafkaUser with --kafka-user after this command, which restarts each broker once: "
      "kubectl{} -n {} patch kafkacluster {} --type=merge -p '{}'",
      option_words(options, {"kubeconfig", "context"}), kube::namespace_of(cluster), kube::name_of(cluster),
      patch.dump());
}

Result<ClusterLogin> cluster_login_of(const Json& cluster, const Json& kafka_user, const Json& secret,
                                      BrokerRoute route) {
  TRY_ASSIGN(const auto user, resources::KafkaUser::parse(kafka_user));
  if (user.cluster.ns != kube::namespace_of(cluster) || user.cluster.name != kube::name_of(cluster))
    return refuse(
        fmt::format("KafkaUser {} belongs to KafkaCluster {}", user.meta.key(), user.cluster.key()));
  if (kube::annotation_of(secret, resources::kUserAnnotation) != user.meta.name)
    return refuse(
        fmt::format("Secret {} does not belong to KafkaUser {}", user.secret_name, user.meta.key()));
  const resources::Credentials credentials = resources::read_credentials(&secret);
  if ((user.identity.has_password() ? credentials.password : credentials.key).empty())
    return fail(Errc::kUnavailable,
                fmt::format("the Secret of KafkaUser {} has no credentials", user.meta.key()));
  TRY_ASSIGN(const Json listener, login_listener(cluster, user, route));
  // The stored properties may be for another listener, so they are built again for this one.
  const Json rebuilt = resources::build_user_secret(user, listener, credentials);
  TRY_ASSIGN(auto properties, base::parse_properties(kube::secret_entry(rebuilt, "client.properties")));
  std::erase_if(properties, [](const auto& one) {
    return one.first != "security.protocol" && !one.first.starts_with("sasl.") &&
           !one.first.starts_with("ssl.");
  });
  return ClusterLogin{user.meta.key(), kube::text_at(listener, "/bootstrapServers"), std::move(properties)};
}

aio::Task<Result<ClusterLogin>> read_cluster_login(InKube kube, Json cluster, std::string user,
                                                   BrokerRoute route) {
  std::string name;
  if (!RE2::FullMatch(user, "(?:([-a-z0-9]+)/)?([a-z0-9][-a-z0-9.]*)", &kube.ns, &name))
    co_return refuse(fmt::format("invalid value '{}' for --kafka-user: expected [NAMESPACE/]NAME", user));
  if (kube.ns.empty()) kube.ns = kube::namespace_of(cluster);
  CO_TRY_ASSIGN(const Json resource, co_await get_for_login(kube, kube::kKafkaUserKind, name));
  CO_TRY_ASSIGN(const auto parsed, resources::KafkaUser::parse(resource));
  auto fetched = co_await get_for_login(kube, kube::kSecretKind, parsed.secret_name);
  if (!fetched && fetched.error().code() == Errc::kNotFound)
    co_return refuse(
        fmt::format("Secret {} of KafkaUser {} does not exist. Check the KafkaUser's Ready condition.",
                    parsed.secret_name, parsed.meta.key()));
  CO_TRY_ASSIGN(const Json secret, std::move(fetched));
  co_return cluster_login_of(cluster, resource, secret, route);
}

}  // namespace penstock::cli
