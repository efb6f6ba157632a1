// Where clients find each listener: Services and routes for those from outside, and what brokers advertise.
#include <algorithm>

#include <nlohmann/json.hpp>

#include "operator/cluster/balancing.h"
#include "operator/cluster/former_listeners.h"
#include "operator/cluster/key_secrets.h"
#include "operator/cluster/node_addresses.h"
#include "operator/controller/ownership.h"
#include "operator/resources/cluster/listener_checks.h"
#include "operator/resources/desired/listener_objects.h"
#include "operator/resources/schema/diff.h"

namespace penstock::reconcile {
namespace {

using base::Errc;
using base::Result;
using resources::Entrance;
using resources::Listener;

// Of the machines that a listener's bootstrap servers name.
constexpr std::size_t kMachinesMax = 3;

// Also to brokers that are still stopping.
std::vector<Entrance> entrances_of(const ClusterContext& context, const Listener& listener) {
  if (!listener.is_external()) return {};
  std::vector<Entrance> entrances = {{listener, std::nullopt}};
  for (const resources::PoolPlan& pool : context.plan.pools) {
    if (!pool.has_brokers) continue;
    for (auto& node :
         nodes_between(context.cluster.meta, context.identity.node_id_base, pool, 0, pool.replicas))
      entrances.push_back({listener, std::move(node)});
  }
  for (const Json* pod : context.pods())
    if (auto node = context.node_of(*pod); !context.plan.has_place(node))
      entrances.push_back({listener, node});
  return entrances;
}

const Json& live_service_of(const ClusterContext& context, const Entrance& entrance) {
  return context.deps.store.services.find(context.cluster.meta.ns, entrance_name(context.cluster, entrance));
}

// One commit usually scales down and removes the brokers' entries. They still serve clients until their
// partitions have moved, so they keep their Services and addresses.
std::optional<resources::Address> address_while_leaving(const ClusterContext& context,
                                                        const Entrance& entrance) {
  if (!entrance.node || entrance.listener.brokers.contains(entrance.node->id)) return std::nullopt;
  const bool had_entry =
      !kube::annotation_of(live_service_of(context, entrance), resources::kBrokerSettingsAnnotation).empty();
  if (!had_entry || requested_brokers(context).contains(entrance.node->id)) return std::nullopt;
  auto address = resources::recorded_address(
      context.deps.store.config_maps.find(context.cluster.meta.ns, addresses_name(context.cluster)),
      entrance.node->pod, entrance.listener.name);
  if (address && address->host.empty() && !entrance.listener.is_at_host_address()) return std::nullopt;
  return address;
}

std::optional<Finding> find_invalid_address(const ClusterContext& context, const Listener& listener) {
  std::set<std::int32_t> ids;
  for (const Entrance& entrance : entrances_of(context, listener))
    if (entrance.node && !address_while_leaving(context, entrance)) ids.insert(entrance.node->id);
  const auto fault = resources::find_listener_fault({listener}, ids);
  return fault ? std::optional(blocked("InvalidSpec", fault->to_string())) : std::nullopt;
}

// Its Services would change under the clients of brokers that have not restarted.
std::optional<Finding> find_changed(const ClusterContext& context, const Listener& listener) {
  const Json& live = live_service_of(context, {listener, std::nullopt});
  const bool is_same = kube::label_of(live, resources::kListenerTypeLabel) == listener.type_name() &&
                       kube::int_at(live, "/spec/ports/0/port") == listener.port;
  // A class that provisioned nothing, such as a misspelled one, can be corrected.
  const auto loses_load_balancer = [&](const Entrance& entrance) {
    const Json& service = live_service_of(context, entrance);
    return needs_new_class(listener, service) &&
           !kube::list_at(service, "/status/loadBalancer/ingress").empty();
  };
  const bool keeps_type = !live.is_object() || is_same;
  if ((keeps_type && std::ranges::none_of(entrances_of(context, listener), loses_load_balancer)) ||
      !advertised_outside(context).contains(listener.name))
    return std::nullopt;
  return blocked("InvalidSpec", "spec.listeners." + listener.name +
                                    (keeps_type ? ": the loadBalancerClass" : ": the type and port") +
                                    " of an external listener cannot be changed. Add a "
                                    "listener with a different name instead.");
}

// A load balancer that is given back does not come again with its address: decided on a live read.
aio::Task<Result<>> close_others(ClusterContext& context, const std::vector<Listener>& listeners) {
  const auto& meta = context.cluster.meta;
  std::set<std::string> kept = advertised_outside(context);
  std::map<std::string, std::string> types;
  for (const Listener& listener : listeners) {
    if (!find_changed(context, listener)) kept.erase(listener.name);
    for (const Entrance& entrance : entrances_of(context, listener))
      if (!needs_new_class(listener, live_service_of(context, entrance)))
        types[entrance_name(context.cluster, entrance)] = listener.type_name();
  }
  std::vector<Json> others;
  for (const Json* one :
       context.deps.store.services.with_label(meta.ns, resources::kClusterLabel, meta.name)) {
    if (kept.contains(kube::label_of(*one, resources::kListenerLabel))) continue;
    const std::string type = kube::label_of(*one, resources::kListenerTypeLabel);
    const bool is_ours = !type.empty() && kube::text_at(controller_of(*one), "/uid") == meta.uid;
    if (is_ours && types[kube::name_of(*one)] != type && !kube::is_being_deleted(*one))
      others.push_back(*one);
  }
  if (others.empty()) co_return Result<>();
  CO_TRY(co_await check_is_as_asked(context.deps, *context.object));
  for (const Json& service : others) {
    CO_TRY(co_await context.deps.kube.remove(kube::kServiceKind, meta.ns, kube::name_of(service),
                                             {.uid = kube::uid_of(service)}));
    context.deps.store.services.remove(service);
  }
  co_return Result<>();
}

// Returns the route with its status. TLSRoute is in v1 since Gateway API 1.5.
aio::Task<Result<Json>> apply_route(ClusterContext& context, Json route) {
  for (const char* version : {"v1", "v1alpha2"}) {
    const kube::Kind kind{"gateway.networking.k8s.io", version, "TLSRoute", "tlsroutes"};
    route["apiVersion"] = kind.api_version();
    auto live = co_await apply_unwatched(context.deps, kind, route);
    if (live || live.error().code() != Errc::kNotFound) co_return live;
  }
  co_return base::fail(Errc::kInvalidArgument,
                       "the TLSRoute CRD is not installed. Install the Gateway API CRDs.");
}

// Changing a Route's host needs a permission that project administrators cannot grant, and clearing it has no
// effect. The Route is therefore recreated.
aio::Task<Result<Json>> apply_openshift_route(ClusterContext& context, Json route) {
  static constexpr kube::Kind kRoutes{"route.openshift.io", "v1", "Route", "routes"};
  route["apiVersion"] = kRoutes.api_version();
  const std::string& ns = context.cluster.meta.ns;
  auto live = co_await context.deps.kube.get(kRoutes, ns, kube::name_of(route));
  if (!live && live.error().code() != Errc::kNotFound) co_return live;
  if (live) CO_TRY(check_owner(kRoutes, route, *live));
  if (live && resources::is_covered(route, *live)) co_return live;
  if (live && resources::needs_new_host(route, *live)) {
    CO_TRY(co_await check_is_as_asked(context.deps, *context.object));
    CO_TRY(
        co_await context.deps.kube.remove(kRoutes, ns, kube::name_of(route), {.uid = kube::uid_of(*live)}));
  }
  live = co_await apply_unwatched(context.deps, kRoutes, std::move(route));
  if (live || live.error().code() != Errc::kNotFound) co_return live;
  co_return base::fail(Errc::kInvalidArgument,
                       "type Route requires OpenShift, but the API route.openshift.io/v1 does not exist. Use "
                       "another listener type.");
}

ServedListener within(const ClusterContext& context, const Listener& listener) {
  const auto names =
      resources::service_hosts(context.cluster, resources::bootstrap_service_name(context.cluster));
  std::set<std::string> hosts(names.begin(), names.end());
  // Both forms are needed while the brokers restart for a new cluster domain.
  hosts.insert({any_pod_host(context), any_advertised_host(context)});
  return {listener, resources::bootstrap_servers(context.cluster, listener.port), std::move(hosts)};
}

// A node port is open on every machine; those of the brokers are known, and in the certificate.
std::string at_machines(const std::set<std::string>& hosts, std::int32_t port) {
  std::string servers;
  std::size_t count = 0;
  for (auto host = hosts.begin(); host != hosts.end() && count < kMachinesMax; ++host, ++count)
    servers += (servers.empty() ? "" : ",") + resources::Address{*host, port}.to_string();
  return servers;
}

bool is_everywhere(const ClusterContext& context, const Listener& listener) {
  return std::ranges::all_of(context.pods(), [&listener](const Json* pod) {
    return std::ranges::any_of(resources::listeners_of(*pod),
                               [&listener](const auto& one) { return one.serves(listener); });
  });
}

struct Opened {
  resources::Addresses addresses;
  NodeAddresses nodes;
  std::string pending;  // This names a Service or Route that has no address yet.
  // One problem stands for all, because the routes or load balancers of all brokers usually fail alike.
  std::optional<resources::ListenerProblem> problem;

  // Returns an empty string while the pod's node or its address is unknown.
  std::string node_host(const Listener& listener, const Json& pod) const {
    std::string ip = kube::text_at(pod, "/status/hostIP");
    if (listener.node_address_type.empty()) return ip;
    const auto found = nodes.hosts.by_key.find(resources::node_host_key(listener.name, ip));
    return found == nodes.hosts.by_key.end() ? "" : found->second;
  }

  void note(std::optional<resources::ListenerProblem> found) {
    if (found && (!problem || (found->is_failure && !problem->is_failure))) problem = std::move(found);
  }
};

// Applies the Service and its route. Returns nothing while they have no address.
aio::Task<Result<std::optional<resources::Address>>> expose(ClusterContext& context, const Entrance& entrance,
                                                            Opened& opened) {
  if (auto kept = address_while_leaving(context, entrance)) co_return kept;
  const Listener::Type type = entrance.listener.type;
  CO_TRY(co_await apply_if_needed(context.deps, kube::kServiceKind,
                                  build_entrance_service(context.cluster, entrance)));
  const Json service = live_service_of(context, entrance);
  if (!service.is_object()) co_return std::optional<resources::Address>();
  Json route;
  if (type == Listener::Type::kTlsRoute) {
    CO_TRY_ASSIGN(route, co_await apply_route(context, build_route(context.cluster, entrance, service)));
    opened.note(resources::check_route(route));
  } else if (type == Listener::Type::kRoute) {
    CO_TRY_ASSIGN(route,
                  co_await apply_openshift_route(context, build_route(context.cluster, entrance, service)));
    opened.note(resources::check_openshift_route(route));
  }
  auto address = address_of(context.cluster, entrance, service, route);
  // With hostnames in the spec, the address is known before the load balancer exists.
  if (address && type == Listener::Type::kLoadBalancer) opened.note(resources::check_load_balancer(service));
  co_return address;
}

aio::Task<Result<ServedListener>> open(ClusterContext& context, const Listener& listener, Opened& opened) {
  if (!listener.is_external()) co_return within(context, listener);
  ServedListener served{listener};
  resources::Address bootstrap;
  // The Services must exist before the brokers restart, because the brokers advertise their addresses.
  const bool is_closed = is_port_less_secure(context, listener);
  for (Entrance& entrance : entrances_of(context, listener)) {
    entrance.is_closed = is_closed;
    const std::string name = entrance_name(context.cluster, entrance);
    CO_TRY_ASSIGN(const auto address, co_await expose(context, entrance, opened));
    if (!address) {
      opened.pending = (listener.type == Listener::Type::kRoute ? "Route " : "Service ") + name;
      continue;
    }
    if (listener.type == Listener::Type::kClusterIp && !entrance.node && listener.secret.empty())
      for (std::string& host : resources::service_hosts(context.cluster, name))
        served.hosts.insert(std::move(host));
    (entrance.node ? opened.addresses[entrance.node->pod][listener.name] : bootstrap) = *address;
    served.hosts.insert(address->host);
  }
  if (listener.is_at_host_address()) {
    for (const Json* pod : context.pods()) served.hosts.insert(opened.node_host(listener, *pod));
  }
  served.hosts.erase("");
  served.bootstrap =
      bootstrap.host.empty() ? at_machines(served.hosts, bootstrap.port) : bootstrap.to_string();
  co_return served;
}

}  // namespace

StepResult reconcile_listeners(ClusterContext& context) {
  const std::vector<Listener> listeners = listeners_in(context.cluster.security, context.plan.node_tls);
  std::optional<Finding>& lacks = context.security.lacks;
  note_lack(context, co_await close_others(context, listeners));
  StepOutcome outcome = StepOutcome::go_on();
  Opened opened;
  opened.nodes = resolve_node_addresses(context, listeners, outcome);
  if (!lacks) lacks = opened.nodes.obstacle;
  for (const Listener& listener : listeners) {
    auto invalid = find_changed(context, listener);
    if (!invalid) invalid = find_invalid_address(context, listener);
    if (invalid) {
      lacks = std::move(invalid);
      continue;
    }
    auto served = co_await open(context, listener, opened);
    if (!served) {
      note_lack(context, base::fail(served.error().context("Failed to set up listener " + listener.name)));
      continue;
    }
    served->hosts.insert(listener.alternative_names.begin(), listener.alternative_names.end());
    served->is_everywhere = is_everywhere(context, listener);
    context.security.listeners.push_back(std::move(*served));
  }
  if (opened.problem) note_problem(context, *opened.problem, outcome);
  if (!lacks && !opened.pending.empty())
    lacks = progressing("Waiting for " + opened.pending + " to be assigned an external address or node port");
  const Json& live =
      context.deps.store.config_maps.find(context.cluster.meta.ns, addresses_name(context.cluster));
  if (lacks) {
    // The pods stay as they are, but one that moves to a new node still needs that node's entry to start.
    if (opened.nodes.obstacle) co_return outcome;
    if (Json extended = with_new_nodes(context.cluster, opened.nodes.hosts, live); !extended.is_null())
      CO_TRY(co_await apply_if_needed(context.deps, kube::kConfigMapKind, std::move(extended)));
    co_return outcome;
  }
  if (opened.addresses.empty()) co_return outcome;
  Json addresses = build_addresses(context.cluster, opened.addresses, opened.nodes.hosts, live,
                                   advertised_outside(context));
  context.plan.address_changes = resources::address_changes(addresses);
  CO_TRY(co_await apply_if_needed(context.deps, kube::kConfigMapKind, std::move(addresses)));
  co_return outcome;
}

}  // namespace penstock::reconcile
