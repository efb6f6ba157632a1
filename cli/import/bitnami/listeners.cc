// Translates the chart's client, external and extra listeners, and its NetworkPolicy.
#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"
#include "cli/import/bitnami/release.h"
#include "cli/import/listeners.h"
#include "operator/kube/object/object.h"

namespace penstock::importer::bitnami {
namespace {

struct ChartListener {
  Field origin;
  std::string name;
  std::string protocol;       // This is one of Kafka's security protocols.
  std::string client_auth{};  // This is the listener's own ssl.client.auth.
};

class ListenerTranslator {
 public:
  explicit ListenerTranslator(Release& release)
      : release_(release),
        mechanisms_(either(
            release.take_config("sasl.enabled.mechanisms"),
            release.has_roles() ? release["sasl.enabledMechanisms"] : release["auth.sasl.mechanisms"])),
        protocols_(either(
            release.take_config("listener.security.protocol.map"),
            release[release.has_roles() ? "listeners.securityProtocolMap" : "listenerSecurityProtocolMap"])),
        issuer_(release.take_config("sasl.oauthbearer.expected.issuer")) {}

  Json run() {
    Json listeners = Json::array();
    listeners.push_back(internal(standard("client"), client_port(release_)));
    if (release_["externalAccess.enabled"].flag().value_or(false)) {
      const ChartListener external = standard("external");
      Json result = secured(external);
      if (release_.version < 28)
        add_peers(release_,
                  has_policy() ? release_["networkPolicy.externalAccess.from"]
                               : release_.values.with_value(nullptr),
                  result);
      if (release_.version >= 28) restrict_clients(result);
      translate_external_access(release_, result);
      result["name"] = listener_name_for(external.origin, external.name, kube::number_at(result, "/port", 0));
      listeners.push_back(std::move(result));
    }
    if (!release_.has_roles()) return listeners;
    for (const Field& extra : release_["listeners.extraListeners"].items()) {
      extra["protocol"].required();
      listeners.push_back(
          internal(described(extra, "extra"), config_count(extra["containerPort"].required()).value_or(0)));
    }
    return listeners;
  }

 private:
  static ChartListener described(const Field& field, const std::string& name) {
    return {field, base::to_lower(literal_text(at(field, "name"), name)),
            base::to_upper(literal_text(at(field, "protocol"), "SASL_PLAINTEXT")),
            literal_text(at(field, "sslClientAuth"))};
  }

  ChartListener standard(const std::string& name) const {
    if (release_.has_roles()) return described(release_["listeners." + name], name);
    const Field client = release_["auth.clientProtocol"];
    const Field field = name == "external" ? either(release_["auth.externalClientProtocol"], client) : client;
    return {field, name,
            field
                .choice({{"plaintext", "PLAINTEXT"},
                         {"tls", "SSL"},
                         {"mtls", "SSL"},
                         {"sasl", "SASL_PLAINTEXT"},
                         {"sasl_tls", "SASL_SSL"}})
                .value_or("PLAINTEXT")};
  }

  Json internal(const ChartListener& listener, std::int64_t port) {
    Json result = secured(listener);
    result["name"] = listener_name_for(listener.origin, listener.name, port);
    result["port"] = port;
    restrict_clients(result);
    keep_reachable(listener.origin, result);
    return result;
  }

  Json secured(const ChartListener& listener) {
    std::string protocol = listener.protocol;
    for (const std::string& pair : base::split_list(literal_text(protocols_))) {
      if (base::to_lower(pair).starts_with(listener.name + ":"))
        protocol = base::to_upper(pair.substr(listener.name.size() + 1));
    }
    Json result = Json::object();
    if (!listener.origin.with_value(protocol).choice(
            {{"PLAINTEXT", ""}, {"SSL", ""}, {"SASL_PLAINTEXT", ""}, {"SASL_SSL", ""}}))
      return result;
    if (protocol.starts_with("SASL")) add_sasl(result);
    if (protocol.ends_with("SSL")) add_chart_tls(listener, result);
    return result;
  }

  void add_sasl(Json& result) {
    release_.password_mechanisms.clear();
    for (const std::string& name :
         base::split_list(base::to_upper(literal_text(mechanisms_, "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512")))) {
      if (name == "PLAIN" || name == "SCRAM-SHA-256" || name == "SCRAM-SHA-512") {
        add_method(name == "PLAIN" ? "Plain" : "ScramSha512", result);
        release_.password_mechanisms.push_back(name);
      } else if (Json method = name == "OAUTHBEARER" ? oauth() : Json(); !method.is_null()) {
        result["authentication"].push_back(std::move(method));
      } else {
        mechanisms_.report(
            Severity::kSecurity,
            fmt::format(
                "The mechanism {} is omitted. The broker has PLAIN, SCRAM, and OAUTHBEARER with a JWKS.",
                name),
            "Move its clients to another mechanism.");
      }
    }
    if (!result.contains("authentication"))
      mechanisms_.report(Severity::kError, "No SASL mechanism can be translated.", kCorrectInput);
  }

  Json oauth() const {
    const Field values = release_["sasl.oauthbearer"];
    return translate_kafka_oauth(at(values, "jwksEndpointUrl"), issuer_, at(values, "expectedAudience"),
                                 at(values, "subClaimName"));
  }

  std::string default_client_auth() const {
    if (const Field config = field_in(release_.configs, "ssl.client.auth", release_.values))
      return config_string(config);
    if (release_.has_roles()) return literal_text(release_["tls.sslClientAuth"], "required");
    return release_["auth.clientProtocol"].peek() == "mtls" ||
                   release_["auth.externalClientProtocol"].peek() == "mtls"
               ? "required"
               : "none";
  }

  // Kafka applies only a listener's own ssl.client.auth to SASL_SSL (KIP-684).
  void add_chart_tls(const ChartListener& listener, Json& result) {
    result["tls"] = Json::object();
    listener.origin.report(
        Severity::kWarning,
        "The listener gets a certificate from the new cluster's CA, because the brokers have new hostnames.",
        "Give the clients the caCertificate in status.listeners, or set tls.certificateRef or "
        "tls.issuerRef.");
    const bool has_sasl = result.contains("authentication");
    std::string mode = literal_text(
        release_.take_config("listener.name." + listener.name + ".ssl.client.auth"), listener.client_auth);
    if (mode.empty()) mode = has_sasl ? "none" : default_client_auth();
    mode = base::to_lower(mode);
    if (mode == "none" || (has_sasl && mode == "requested")) return;
    if (has_sasl) {
      listener.origin.report(Severity::kError,
                             "A listener cannot require both SASL and a client certificate.",
                             "In the input, either set its sslClientAuth to none, or its protocol to SSL.");
      return;
    }
    add_method("MutualTLS", result);
    listener.origin.report(
        Severity::kSecurity,
        "The listener requires a client certificate, and does not trust the CA of the old certificates.",
        "Set spec.certificates.caSecretRef to that CA, or create KafkaUsers of type MutualTLS.");
  }

  bool has_policy() const {
    return release_["networkPolicy.enabled"].flag().value_or(release_.version >= 28);
  }

  void restrict_clients(Json& result) const {
    const Field policy = release_["networkPolicy"];
    if (policy["allowExternal"].flag().value_or(true) || !has_policy()) return;
    const auto selecting = [](const char* kind, const Json& labels) {
      return Json{{kind, {{"matchLabels", labels}}}};
    };
    Json peers = Json::array();
    if (policy["addExternalClientAccess"].flag().value_or(true)) {
      Json& peer = peers.emplace_back(selecting("podSelector", {{release_.old_name + "-client", "true"}}));
      if (const Field namespaces = at(policy, "explicitNamespacesSelector");
          namespaces && release_.version < 28)
        peer["namespaceSelector"] = namespaces.take();
    }
    if (const Field pods = at(policy, "ingressPodMatchLabels"))
      peers.push_back(selecting("podSelector", pods.take()));
    if (const Field namespaces = at(policy, "ingressNSMatchLabels")) {
      Json& peer = peers.emplace_back(selecting("namespaceSelector", namespaces.take()));
      if (const Field pods = at(policy, "ingressNSPodMatchLabels"))
        peer.update(selecting("podSelector", pods.take()));
    }
    // An empty list would allow every client.
    if (peers.empty()) peers.push_back(selecting("podSelector", {{"penstock.dev/cluster", release_.name}}));
    add_peers(release_, policy.with_value(std::move(peers)), result);
    if (release_.options.adds_mirror)
      policy.report(Severity::kWarning, "The chart's NetworkPolicy may block the mirror.",
                    "Allow the new brokers in it.");
  }

  Release& release_;
  Field mechanisms_;
  Field protocols_;
  Field issuer_;
};

}  // namespace

std::int64_t client_port(const Release& release) {
  return config_count(release[release.version < 15 ? "service.port" : "service.ports.client"]).value_or(9092);
}

Json translate_listeners(Release& release) { return ListenerTranslator(release).run(); }

}  // namespace penstock::importer::bitnami
