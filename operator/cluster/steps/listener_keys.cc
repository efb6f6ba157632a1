// The certificates that listeners show: of the clients' CA, of the user, or of cert-manager.
#include <algorithm>

#include <nlohmann/json.hpp>

#include "operator/cluster/former_listeners.h"
#include "operator/cluster/key_secrets.h"
#include "operator/controller/ownership.h"
#include "operator/resources/desired/listener_objects.h"
#include "operator/resources/desired/pod_security.h"
#include "operator/resources/schema/diff.h"
#include "operator/resources/schema/pod_template.h"

namespace penstock::reconcile {
namespace {

using base::Errc;
using base::Result;

constexpr kube::Kind kCertificateKind{"cert-manager.io", "v1", "Certificate", "certificates"};
// Secrets are not watched.
constexpr auto kKeysLookInterval = base::seconds(3);
// Of the authorities in the status of one listener.
constexpr std::size_t kTrustedBytesMax = 32 << 10;

// Under penstock-local: the pods, and the proxy that stands for the bootstrap Service.
std::set<std::string> local_hosts(const ClusterContext& context) {
  std::set<std::string> hosts = loopback_addresses(context);
  if (hosts.empty()) return hosts;
  hosts.insert({"localhost", "127.0.0.1", "::1"});
  const Json& service = context.deps.store.services.find(context.cluster.meta.ns,
                                                         resources::bootstrap_service_name(context.cluster));
  for (const Json& ingress : kube::list_at(service, "/status/loadBalancer/ingress"))
    hosts.insert(kube::text_at(ingress, "/hostname", "localhost"));
  return hosts;
}

// Returns whether a broker may still advertise an earlier address, which it read when it started.
bool has_former_addresses(const ClusterContext& context) {
  return std::ranges::any_of(context.pods(), [&context](const Json* pod) {
    const std::string arguments = kube::list_at(resources::main_container(*pod), "/args").dump();
    const auto loses_host = [&arguments](const resources::Listener& listener) {
      return listener.is_external() && arguments.contains("{" + listener.name + ".port}") &&
             !arguments.contains(resources::advertised_address(listener, ""));
    };
    return arguments.contains("--addresses") &&
           (resources::address_changes(*pod) != context.plan.address_changes ||
            std::ranges::any_of(context.cluster.security.listeners, loses_host));
  });
}

// One certificate for all listeners that have none of their own.
aio::Task<Result<>> keep_own(ClusterContext& context, StepOutcome& outcome) {
  CO_TRY_ASSIGN(const pki::Authority authority, co_await find_clients_authority(context, outcome));
  std::set<std::string> hosts = local_hosts(context);
  for (ServedListener& served : context.security.listeners) {
    if (served.listener.has_tls && served.listener.secures_port_forward) {
      hosts.insert("localhost");
      context.security.port_forward_ca = authority.trusted;
    }
    if (!served.listener.has_tls || !served.listener.secret.empty()) continue;
    hosts.insert(served.hosts.begin(), served.hosts.end());
    served.trusted = authority.trusted;
  }
  CO_TRY_ASSIGN(const KeySecret secret,
                co_await read_keys(context, resources::listener_keys_name(context.cluster.meta.name)));
  // Not all that is served is known then.
  const auto shown = secret.entries.find(pki::kCertificateEntry);
  if (shown != secret.entries.end() &&
      (context.security.lacks || !former_ports(context).empty() || has_former_addresses(context)))
    hosts.merge(pki::describe(shown->second).value_or(pki::Description{}).hosts);
  auto entries = pki::renew_listener_keys(secret.entries, authority, hosts, terms_of(context, "brokers"));
  if (!entries)
    co_return base::fail(entries.error().context(
        "failed to issue the listener certificate with the CA in Secret " + context.security.clients_ca));
  co_return co_await write_keys(context, secret, std::move(*entries));
}

// Any change of a Certificate's spec makes cert-manager reissue it. One from a release that set no subject
// therefore gets its subject only when it is unhealthy or changes anyway.
Json wanted_certificate(const ClusterContext& context, const ServedListener& served, const Json& live) {
  std::set<std::string> names, addresses;
  for (const std::string& host : served.hosts) (pki::is_address(host) ? addresses : names).insert(host);
  const auto build = [&](const std::string& common_name) {
    return build_certificate(context.cluster, served.listener, names, addresses, common_name);
  };
  if (live.is_object() && kube::text_at(live, "/spec/commonName").empty() &&
      !resources::check_certificate(live, context.wall_ms)) {
    Json unchanged = build("");
    if (resources::is_covered(unchanged["spec"], kube::value_at(live, "/spec"))) return unchanged;
  }
  const std::string bootstrap_host = served.bootstrap.substr(0, served.bootstrap.rfind(':'));
  return build(resources::choose_common_name(names, bootstrap_host));
}

// Returns the Certificate with its status.
aio::Task<Result<Json>> order(ClusterContext& context, const ServedListener& served) {
  const auto live =
      co_await context.deps.kube.get(kCertificateKind, context.cluster.meta.ns, served.listener.secret);
  if (!live && live.error().code() != Errc::kNotFound) co_return live;
  auto applied = co_await apply_unwatched(context.deps, kCertificateKind,
                                          wanted_certificate(context, served, live.value_or(Json())));
  if (applied) co_return applied;
  if (applied.error().code() != Errc::kNotFound) co_return base::fail(applied.error());
  co_return base::fail(Errc::kInvalidArgument, "spec.listeners." + served.listener.name +
                                                   ".tls.issuerRef: cert-manager is not installed");
}

// Those that the status has, and no listener any more. Their Secrets are cert-manager's to keep or delete.
aio::Task<Result<>> cancel_orders(ClusterContext& context) {
  const auto& meta = context.cluster.meta;
  for (const auto& [name, end] :
       kube::text_map(kube::object_at(*context.object, "/status/certificates/notAfter"))) {
    if (!name.ends_with(resources::kIssuedSuffix) || context.security.ends_ms.contains(name)) continue;
    const auto live = co_await context.deps.kube.get(kCertificateKind, meta.ns, name);
    if (!live && live.error().code() != Errc::kNotFound) co_return base::fail(live.error());
    if (!live || kube::text_at(controller_of(*live), "/uid") != meta.uid) continue;
    CO_TRY(co_await context.deps.kube.remove(kCertificateKind, meta.ns, name, {.uid = kube::uid_of(*live)}));
  }
  co_return Result<>();
}

// A host that brokers send clients to, and that is not among `names`; empty for none.
std::string find_unnamed(const ClusterContext& context, const ServedListener& served,
                         const std::set<std::string>& names) {
  std::set<std::string> hosts = served.hosts;
  if (!served.listener.is_external()) {
    hosts = loopback_addresses(context);
    if (hosts.empty())
      for (const Json* pod : context.pods())
        hosts.insert(kube::name_of(*pod) + any_advertised_host(context).substr(1));
  }
  for (const std::string& host : hosts) {
    const std::string wildcard = "*" + host.substr(std::min(host.find('.'), host.size()));
    if (!names.contains(host) && !names.contains(wildcard)) return host;
  }
  return {};
}

aio::Task<Result<>> look_at_given(ClusterContext& context, ServedListener& served, StepOutcome& outcome) {
  const std::string& name = served.listener.secret;
  const auto secret = co_await context.deps.kube.get(kube::kSecretKind, context.cluster.meta.ns, name);
  if (!secret && secret.error().code() != Errc::kNotFound) co_return base::fail(secret.error());
  const auto told =
      secret ? pki::check_pair(pki::pair_of(*secret)) : base::fail(Errc::kNotFound, "not found");
  const bool is_issued = !served.listener.issuer_json.empty();
  const bool is_reissued =
      is_issued && told && served.listener.is_external() && has_former_addresses(context);
  std::optional<resources::ListenerProblem> problem;
  if (is_issued) {
    ServedListener ordered = served;
    if (is_reissued) ordered.hosts.insert(told->hosts.begin(), told->hosts.end());
    CO_TRY_ASSIGN(const Json certificate, co_await order(context, ordered));
    problem = resources::check_certificate(certificate, context.wall_ms);
    if (problem) note_problem(context, *problem, outcome);
  }
  if (!told) {
    context.security.lacks =
        progressing("Listener " + served.listener.name + " is waiting for a valid certificate in Secret " +
                    name + ": " + told.error().what());
    if (problem && problem->is_failure) context.security.lacks = waiting(problem->reason, problem->message);
    if (served.is_everywhere && !context.pods().empty()) {
      outcome.findings.push_back({Severity::kDegraded, "CertificateUnusable",
                                  "Brokers cannot restart until Secret " + name +
                                      " contains a valid certificate and key: " + told.error().what()});
    }
    co_return Result<>();
  }
  const std::string host = find_unnamed(context, served, told->hosts);
  if (!host.empty() && is_reissued) {
    context.security.lacks = problem && problem->is_failure
                                 ? waiting(problem->reason, problem->message)
                                 : progressing("Waiting for cert-manager to add " + host +
                                               " to the certificate in Secret " + name);
  } else if (!host.empty()) {
    outcome.findings.push_back({Severity::kDegraded, "CertificateLacksName",
                                "Clients of listener " + served.listener.name +
                                    " will fail hostname verification for " + host +
                                    ": the certificate in Secret " + name +
                                    " does not include this name in its subject alternative names"});
  }
  context.security.ends_ms[name] = told->ends_ms;
  // Certificates alone: whatever else somebody has put there must not come into the status.
  for (const std::string& one : pki::split(pki::entry_of(*secret, pki::kTrustedEntry)))
    if (served.trusted.size() + one.size() <= kTrustedBytesMax) served.trusted += one;
  co_return Result<>();
}

// A broker cannot start without the CA of its token issuer.
aio::Task<Result<>> check_issuer_ca(ClusterContext& context, const resources::Listener& listener) {
  if (listener.oauth_json.empty()) co_return Result<>();
  const Json oauth = Json::parse(listener.oauth_json);
  const std::string name = kube::text_at(oauth, "/caSecretRef/name");
  if (name.empty()) co_return Result<>();
  const std::string key = kube::text_at(oauth, "/caSecretRef/key", pki::kTrustedEntry);
  const auto secret = co_await context.deps.kube.get(kube::kSecretKind, context.cluster.meta.ns, name);
  if (!secret && secret.error().code() != Errc::kNotFound) co_return base::fail(secret.error());
  if (!secret || pki::split(pki::entry_of(*secret, key)).empty())
    context.security.lacks = progressing("Listener " + listener.name +
                                         " is waiting for the token issuer's CA: a PEM certificate in key " +
                                         key + " of Secret " + name);
  co_return Result<>();
}

}  // namespace

StepResult reconcile_listener_keys(ClusterContext& context) {
  StepOutcome outcome = StepOutcome::go_on();
  SecurityState& state = context.security;
  const bool has_addresses = !state.lacks;
  if (context.cluster.security.is_asked) note_lack(context, co_await keep_own(context, outcome));
  for (ServedListener& served : state.listeners) {
    if (has_addresses) note_lack(context, co_await check_issuer_ca(context, served.listener));
    if (has_addresses && !served.listener.secret.empty())
      note_lack(context, co_await look_at_given(context, served, outcome));
  }
  for (const auto& [name, ends_ms] : state.ends_ms) tell_of_end(context, name, outcome);
  // No broker is stopped for a listener that it could not start with.
  if (state.lacks) {
    outcome.is_last = true;
    co_return std::move(outcome).again_in(kKeysLookInterval).with(*state.lacks);
  }
  CO_TRY(co_await cancel_orders(context));
  state.is_whole = true;
  co_return outcome;
}

}  // namespace penstock::reconcile
