// Builds the KafkaMirror that copies a Strimzi cluster into its replacement.
#include <fmt/format.h>

#include "base/text.h"
#include "cli/import/strimzi/translators.h"
#include "operator/kube/object/object.h"

namespace penstock::importer::strimzi {
namespace {

// A token also needs a broker config, so it takes more effort than a password or a certificate.
constexpr int kCredentialEffort = 2;
constexpr int kTokenEffort = 3;

// Returns how much a client needs in order to use the listener, or -1 if a mirror cannot use it.
int listener_effort(const Json& listener) {
  const std::string type = kube::text_at(listener, "/type");
  const std::string authentication = kube::text_at(listener, "/authentication/type");
  if (type != "internal" && type != "cluster-ip") return -1;
  if (authentication.empty()) return kube::value_at(listener, "/tls") == true ? 1 : 0;
  if (authentication == "scram-sha-512" || authentication == "tls") return kCredentialEffort;
  if (authentication == "oauth") return kTokenEffort;
  const std::string mechanisms =
      base::to_lower(kube::text_at(listener, "/authentication/listenerConfig/sasl.enabled.mechanisms"));
  if (mechanisms.contains("oauthbearer")) return kTokenEffort;
  return mechanisms.contains("plain") || mechanisms.contains("scram-sha-") ? kCredentialEffort : -1;
}

// With an authorizer, a client without authentication would probably see no topic.
const Json* choose_listener(const Json& kafka) {
  const bool has_authorizer = kube::value_at(kafka, "/spec/kafka/authorization").is_object();
  // The lowest rank wins. With an authorizer, anonymous listeners come last, and the one with TLS first.
  const auto rank = [has_authorizer](int effort) {
    return has_authorizer && effort < kCredentialEffort ? 2 * kTokenEffort - effort : effort;
  };
  const Json* chosen = nullptr;
  for (const Json& listener : kube::list_at(kafka, "/spec/kafka/listeners")) {
    const int effort = listener_effort(listener);
    if (effort < 0) continue;
    if (chosen == nullptr || rank(effort) < rank(listener_effort(*chosen))) chosen = &listener;
  }
  return chosen;
}

}  // namespace

Json translate_mirror(const Migration& migration) {
  const Field listeners = migration.kafka->spec()["kafka"]["listeners"];
  const Json* listener = choose_listener(migration.kafka->object());
  if (listener == nullptr) {
    listeners.report(Severity::kError,
                     "A mirror needs an internal listener without authentication, or with SCRAM, PLAIN, "
                     "OAuth or mutual TLS.",
                     "Add one, or import without --mirror and write the KafkaMirror yourself.");
    return {};
  }
  if (listener_effort(*listener) == kTokenEffort)
    listeners.report(Severity::kWarning,
                     "A mirror gets OAuth tokens only from endpoints that the brokers allow.",
                     "Add the token endpoint's URL to penstock.mirror.oauth.allowed.urls in spec.config.");
  const std::string service = kube::text_at(*listener, "/type") == "internal"
                                  ? "bootstrap"
                                  : kube::text_at(*listener, "/name") + "-bootstrap";
  return mirror_of(migration, listeners, kube::text_at(*listener, "/name"),
                   fmt::format("{}-kafka-{}", migration.old_name, service),
                   kube::number_at(*listener, "/port", 9092), listener_effort(*listener) > 0);
}

}  // namespace penstock::importer::strimzi
