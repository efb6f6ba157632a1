#include "operator/resources/cluster/listener_health.h"

#include <algorithm>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "operator/kube/object/conditions.h"
#include "operator/kube/object/rfc3339.h"

namespace penstock::resources {
namespace {

using kube::Json;

constexpr std::size_t kQuotedBytesMax = 500;
// A request to an issuer that is missing or unreachable stays pending and never fails. ACME needs minutes.
constexpr std::int64_t kIssuanceTimeoutMinutes = 15;
constexpr const char* kIssuanceFailed = "CertificateIssuanceFailed";
constexpr const char* kCertificatePending = "CertificatePending";

std::string quote_condition(const Json& condition) {
  const std::string reason = kube::text_at(condition, "/reason");
  const std::string message = kube::text_at(condition, "/message");
  return kube::up_to(reason + (reason.empty() || message.empty() ? "" : ": ") + message, kQuotedBytesMax);
}

// Returns null if the condition is missing or describes an earlier generation of `object`. A condition that
// names no generation counts as current, because the field is optional.
const Json& current_condition(const Json& conditions, std::string_view type, const Json& object) {
  static const Json kMissing;
  const std::int64_t generation = kube::number_at(object, "/metadata/generation", 0);
  for (const Json& one : conditions) {
    if (kube::text_at(one, "/type") == type &&
        kube::number_at(one, "/observedGeneration", generation) >= generation)
      return one;
  }
  return kMissing;
}

bool has_status(const Json& condition, const char* status) {
  return kube::text_at(condition, "/status") == status;
}

bool is_same_parent(const Json& one, const Json& other, const std::string& route_ns) {
  return kube::text_at(one, "/name") == kube::text_at(other, "/name") &&
         kube::text_at(one, "/namespace", route_ns) == kube::text_at(other, "/namespace", route_ns) &&
         kube::text_at(one, "/sectionName") == kube::text_at(other, "/sectionName");
}

// The status may still list Gateways that were removed from the spec, so the spec says which entries count.
std::optional<ListenerProblem> check_route_parent(const Json& route, const Json& parent) {
  const std::string name = kube::name_of(route);
  const std::string ns = kube::namespace_of(route);
  const std::string gateway = kube::text_at(parent, "/name");
  bool is_listed = false;
  bool is_healthy = false;
  for (const Json& entry : kube::list_at(route, "/status/parents")) {
    if (!is_same_parent(parent, kube::value_at(entry, "/parentRef"), ns)) continue;
    is_listed = true;
    const Json& accepted = current_condition(kube::list_at(entry, "/conditions"), "Accepted", route);
    const Json& resolved = current_condition(kube::list_at(entry, "/conditions"), "ResolvedRefs", route);
    if (has_status(accepted, "False")) {
      return ListenerProblem{"RouteRefused",
                             fmt::format("TLSRoute {} was not accepted by Gateway {}: {}", name, gateway,
                                         quote_condition(accepted)),
                             true};
    }
    if (has_status(resolved, "False")) {
      return ListenerProblem{"RouteRefsUnresolved",
                             fmt::format("Gateway {} failed to resolve the references of TLSRoute {}: {}",
                                         gateway, name, quote_condition(resolved)),
                             true};
    }
    is_healthy = is_healthy || (has_status(accepted, "True") && has_status(resolved, "True"));
  }
  if (is_healthy) return std::nullopt;
  const std::string qualified = kube::text_at(parent, "/namespace", ns) + "/" + gateway;
  if (is_listed) {
    return ListenerProblem{"RoutePending",
                           fmt::format("Waiting for the controller of Gateway {} to report Accepted and "
                                       "ResolvedRefs for the current generation of TLSRoute {}",
                                       qualified, name)};
  }
  return ListenerProblem{
      "RoutePending", fmt::format("TLSRoute {} has no status from Gateway {}. Check that the Gateway exists, "
                                  "and that its controller is running and supports TLSRoutes.",
                                  name, qualified)};
}

bool is_issuance_overdue(const Json& object, std::string_view time_path, std::int64_t wall_ms) {
  const auto since_ms = kube::parse_rfc3339(kube::text_at(object, time_path));
  return since_ms && wall_ms - *since_ms > kIssuanceTimeoutMinutes * 60'000;
}

// Returns why cert-manager cannot issue the certificate, or an empty string.
std::string find_issuance_failure(const Json& certificate, std::int64_t wall_ms) {
  const Json& conditions = kube::list_at(certificate, "/status/conditions");
  if (conditions.empty() && is_issuance_overdue(certificate, "/metadata/creationTimestamp", wall_ms))
    return "it has no status, so cert-manager may not be running";
  if (const Json& failed = current_condition(conditions, "Issuing", certificate); has_status(failed, "False"))
    return quote_condition(failed);
  // cert-manager does not update this condition when the spec changes during an issuance.
  const Json& issuing = kube::find_condition(certificate, "Issuing");
  const bool is_issuing = has_status(issuing, "True");
  if (is_issuing && !kube::text_at(certificate, "/status/lastFailureTime").empty())
    return "the last attempt failed, and cert-manager is retrying";
  const Json& waiting = is_issuing ? issuing : current_condition(conditions, "Ready", certificate);
  if ((is_issuing || has_status(waiting, "False")) &&
      is_issuance_overdue(waiting, "/lastTransitionTime", wall_ms))
    return fmt::format("it has been pending for more than {} minutes ({})", kIssuanceTimeoutMinutes,
                       quote_condition(waiting));
  return {};
}

}  // namespace

std::optional<ListenerProblem> check_route(const Json& route) {
  std::optional<ListenerProblem> first;
  for (const Json& parent : kube::list_at(route, "/spec/parentRefs")) {
    auto problem = check_route_parent(route, parent);
    if (problem && problem->is_failure) return problem;
    if (!first) first = std::move(problem);
  }
  return first;
}

// Each router shard reports separately, and one that admits the Route is enough.
std::optional<ListenerProblem> check_openshift_route(const Json& route) {
  const std::string name = kube::name_of(route);
  ListenerProblem problem{"RoutePending", fmt::format("No router has admitted Route {}. Check that an "
                                                      "IngressController selects its labels and namespace.",
                                                      name)};
  for (const Json& ingress : kube::list_at(route, "/status/ingress")) {
    const Json& admitted = current_condition(kube::list_at(ingress, "/conditions"), "Admitted", route);
    if (has_status(admitted, "True")) return std::nullopt;
    if (!has_status(admitted, "False")) continue;
    problem = {"RouteRefused",
               fmt::format("Route {} was not admitted by router {}: {}", name,
                           kube::text_at(ingress, "/routerName"), quote_condition(admitted)),
               true};
  }
  return problem;
}

std::optional<ListenerProblem> check_load_balancer(const Json& service) {
  const std::string name = kube::name_of(service);
  const Json& ingresses = kube::list_at(service, "/status/loadBalancer/ingress");
  if (ingresses.empty()) {
    return ListenerProblem{
        "LoadBalancerPending",
        fmt::format("The load balancer of Service {} has not been provisioned. Check the Service's events.",
                    name)};
  }
  for (const Json& ingress : ingresses) {
    for (const Json& port : kube::list_at(ingress, "/ports")) {
      const std::string error = kube::up_to(kube::text_at(port, "/error"), kQuotedBytesMax);
      if (error.empty()) continue;
      return ListenerProblem{"LoadBalancerFailed",
                             fmt::format("The load balancer of Service {} failed to open port {}: {}", name,
                                         kube::number_at(port, "/port", 0), error),
                             true};
    }
  }
  return std::nullopt;
}

std::optional<ListenerProblem> check_certificate(const Json& certificate, std::int64_t wall_ms) {
  const std::string name = kube::name_of(certificate);
  const Json& ready =
      current_condition(kube::list_at(certificate, "/status/conditions"), "Ready", certificate);
  const bool is_ready = has_status(ready, "True");
  if (const std::string failure = find_issuance_failure(certificate, wall_ms); !failure.empty()) {
    return ListenerProblem{kIssuanceFailed,
                           fmt::format("cert-manager failed to {} Certificate {}: {}. Check its "
                                       "CertificateRequests and its issuer.",
                                       is_ready ? "renew" : "issue", name, failure),
                           true, !is_ready};
  }
  if (is_ready) return std::nullopt;
  return ListenerProblem{kCertificatePending, "Waiting for cert-manager to issue Certificate " + name +
                                                  (ready.is_null() ? "" : ": " + quote_condition(ready))};
}

}  // namespace penstock::resources
