#include <fmt/format.h>

#include "cli/import/strimzi/translators.h"
#include "operator/kube/object/object.h"

namespace penstock::importer::strimzi {
namespace {

void add_tls(const Migration& migration, const Field& listener, Json& result) {
  if (!listener["tls"].required().flag().value_or(false)) return;
  result["tls"] = Json::object();
  const Field certificate = listener["configuration"]["brokerCertChainAndKey"];
  if (!certificate) return;
  result["tls"]["certificateRef"]["name"] = certificate["secretName"].required().text().value_or("");
  certificate.report(
      Severity::kWarning, "The new brokers may have other hostnames than those in this certificate.",
      "Add the new hostnames to the certificate, or let cert-manager issue one with tls.issuerRef.");
  if (migration.changes_namespace())
    certificate["secretName"].report(
        Severity::kWarning, "The operator reads this Secret from its cluster's namespace.", kCopySecret);
  for (const auto& [field, key] : {std::pair("certificate", "tls.crt"), std::pair("key", "tls.key")}) {
    if (certificate[field].text() != key) {
      certificate[field].report(Severity::kWarning,
                                fmt::format("The operator reads the key {} of the Secret.", key),
                                "Add that key to the Secret.");
    }
  }
}

// A reference without a namespace means that of the route, which a new namespace would change.
void keep_gateways(const Migration& migration, const Field& listener, Json& result) {
  if (!migration.changes_namespace() || !result.contains("parentRefs")) return;
  for (Json& parent : result["parentRefs"]) {
    if (!migration.old_namespace.empty()) parent.emplace("namespace", migration.old_namespace);
  }
  listener["configuration"]["parentRefs"].report(
      Severity::kWarning, "The new TLSRoutes are in another namespace than Strimzi's.",
      "Check that each reference names its Gateway's namespace, and that the Gateway allows the new one.");
}

}  // namespace

Json translate_listeners(const Migration& migration, const Field& kafka) {
  Json listeners = Json::array();
  for (const Field& listener : kafka["listeners"].items()) {
    Json result = Json::object();
    if (!translate_authentication(migration, listener["authentication"], result)) {
      listener.drop(
          Severity::kSecurity,
          "The listener is omitted, because the broker cannot enforce its authentication. There are no "
          "custom login modules or token introspection, and a claim check can only require values.",
          "Add a listener with ScramSha512, MutualTLS, or OAuthBearer with a JWKS.");
      continue;
    }
    const std::int64_t port = listener["port"].required().integer().value_or(0);
    result["port"] = port;
    result["name"] =
        listener_name_for(listener["name"], listener["name"].required().text().value_or("unnamed"), port);
    add_tls(migration, listener, result);
    add_peers(migration, listener["networkPolicyPeers"], result);
    translate_exposure(migration, listener, result);
    keep_gateways(migration, listener, result);
    if (listener["type"].peek() == "internal") keep_reachable(listener["networkPolicyPeers"], result);
    listeners.push_back(std::move(result));
  }
  // Without spec.listeners, a KafkaCluster has a plaintext listener.
  if (kafka["listeners"].peek().empty()) {
    kafka["listeners"].report(Severity::kError, "The cluster has no listeners.", "Add one to the input.");
  } else if (listeners.empty() && kafka["listeners"].peek().is_array()) {
    kafka["listeners"].report(
        Severity::kError, "The cluster has no listener that can be translated.",
        "Add a listener with the authentication type tls or scram-sha-512 to the input.");
  }
  return listeners;
}

}  // namespace penstock::importer::strimzi
