// Translates the chart's externalAccess, which has a Service for each broker.
#include <fmt/format.h>

#include "cli/import/bitnami/release.h"
#include "cli/import/listeners.h"
#include "cli/import/pod_template.h"
#include "cli/import/service_annotations.h"
#include "operator/kube/object/object.h"

namespace penstock::importer::bitnami {
namespace {

Field item_of(const Field& service, const char* list, std::int64_t ordinal) {
  const std::vector<Field> items = at(service, list).items();
  return ordinal < std::ssize(items) ? items[static_cast<std::size_t>(ordinal)].unless_empty()
                                     : service.with_value(nullptr);
}

void copy_node_port(const Release& release, const Field& field, Json& service) {
  if (const auto port = config_count(field))
    copy_address(release, field.with_value(*port), "nodePort", service);
}

// An annotation may be what keeps a load balancer private, so a template in one is an error.
void copy_chart_annotations(const Release& release, const Field& annotations, Json& service) {
  if (annotations.drop_placeholder()) return;
  const Field mapping = annotations.peek().is_string() ? structured(annotations) : annotations;
  for (const auto& [key, value] : mapping.members()) {
    value.drop_placeholder();
    if (const Json& earlier = kube::object_at(service, "/annotations");
        earlier.contains(key) && earlier[key] != value.peek())
      value.report(Severity::kSecurity,
                   "The values set this annotation of a Service twice, and the result has this value.",
                   "Compare it with the old Service, because the precedence depends on the chart's version.");
  }
  copy_service_annotations(release, mapping, service);
}

// The chart adds its common metadata to every Service.
void copy_common_metadata(const Release& release, const Json& type, Json& service) {
  const Field annotations = release["commonAnnotations"];
  copy_chart_annotations(release, type == "LoadBalancer" ? annotations : structured(annotations), service);
  copy_template_keys(structured(release["commonLabels"]), "labels", service);
}

bool discovers_addresses(const Release& release) {
  return release[release.version >= 32 ? "defaultInitContainers.autoDiscovery.enabled"
                                       : "externalAccess.autoDiscovery.enabled"]
      .flag()
      .value_or(false);
}

// Returns whether the chart advertises status.hostIP, which is also the operator's default.
bool uses_host_ips(const Release& release, const Field& service) {
  const bool is_requested = service["useHostIPs"].flag().value_or(false);
  // Since version 22.1, a domain takes precedence.
  return (is_requested || discovers_addresses(release)) && (release.version < 22 || !at(service, "domain"));
}

// Returns the settings that all Services of a listener share.
Json shared_settings(const Release& release, const Field& service) {
  Json shared = {
      {"type",
       at(service, "type")
           .choice({{"LoadBalancer", "LoadBalancer"}, {"NodePort", "NodePort"}, {"ClusterIP", "ClusterIP"}})
           .value_or("LoadBalancer")},
      {"port", config_count(at(service, release.version < 15 ? "port" : "ports.external")).value_or(9094)}};
  for (const char* key : {"usePodIPs", "publishNotReadyAddresses"}) {
    if (service[key].peek() == false) service[key].take();
  }
  const bool allocates_node_ports = service["allocateLoadBalancerNodePorts"].flag().value_or(true);
  if (shared["type"] != "LoadBalancer") return shared;
  for (const char* key : {"loadBalancerClass", "loadBalancerSourceRanges"}) {
    if (const Field field = at(service, key)) shared[key] = field.take();
  }
  if (!allocates_node_ports) shared["allocateLoadBalancerNodePorts"] = false;
  return shared;
}

Json chart_broker(const Release& release, const Field& service, const Json& shared, std::int64_t ordinal) {
  Json broker = Json::object();
  if (shared["type"] == "LoadBalancer")
    copy_chart_annotations(release, item_of(service, "loadBalancerAnnotations", ordinal), broker);
  copy_common_metadata(release, shared["type"], broker);
  copy_chart_annotations(release, at(service, "annotations"), broker);
  copy_template_keys(structured(at(service, "labels")), "labels", broker);
  if (shared["type"] == "LoadBalancer") {
    const Field address = item_of(service, "loadBalancerIPs", ordinal);
    copy_address(release, address, "loadBalancerIP", broker);
    if (!discovers_addresses(release))
      copy_address(release, either(item_of(service, "loadBalancerNames", ordinal), address), "advertisedHost",
                   broker);
    return broker;
  }
  const Field domain = at(service, "domain");
  if (shared["type"] == "NodePort" && uses_host_ips(release, service)) {
    domain.drop(Severity::kNote, "The chart advertises host IPs instead of this domain.", kNoAction);
  } else {
    copy_address(release, domain, "advertisedHost", broker);
  }
  if (shared["type"] == "NodePort") {
    copy_node_port(release, item_of(service, "nodePorts", ordinal), broker);
  } else if (broker.contains("advertisedHost")) {
    broker["advertisedPort"] = std::min<std::int64_t>(kube::number_at(shared, "/port", 0), 65536) + ordinal;
  }
  return broker;
}

// The chart's main Service is the external bootstrap if it has the listener's type.
void add_chart_bootstrap(const Release& release, Json& result) {
  const Field service = release["service"];
  copy_common_metadata(release, result["type"], result["bootstrap"]);
  if (result["type"] == "ClusterIP" || service["type"].peek() != result["type"]) {
    if (result["type"] == "LoadBalancer")
      release["externalAccess"].report(
          Severity::kNote, "The listener gets one more load balancer, for its bootstrap address.", kNoAction);
    return;
  }
  service["type"].drop(Severity::kWarning,
                       "The external bootstrap Service has only the port of the brokers' external Services.",
                       "Give the clients the address in status.listeners.");
  copy_chart_annotations(release, at(service, "annotations"), result["bootstrap"]);
  copy_node_port(release, at(service, "nodePorts.external"), result["bootstrap"]);
  if (result["type"] == "LoadBalancer")
    copy_address(release, at(service, "loadBalancerIP"), "loadBalancerIP", result["bootstrap"]);
}

// The bootstrap's load balancer may be new, so it could be public although those of the brokers are private.
void check_bootstrap_annotations(const Field& access, const Json& result) {
  for (const Json& broker : kube::list_at(result, "/brokers")) {
    for (const auto& [key, value] : kube::text_map(kube::object_at(broker, "/annotations"))) {
      if (claims_dns_name(key) || kube::object_at(result, "/bootstrap/annotations").contains(key)) continue;
      access.report(Severity::kSecurity,
                    fmt::format("The bootstrap's load balancer lacks a broker's annotation {}, so it may be "
                                "public even if the broker's is private.",
                                key),
                    "Set the listener's bootstrap.annotations.");
    }
  }
}

}  // namespace

void translate_external_access(const Release& release, Json& result) {
  const Field access = release["externalAccess"];
  Json shared;
  bool has_only_host_ips = true;
  for (const NodeGroup& group : release.groups) {
    if (!group.has_brokers) continue;
    const Field service = at(access, release.has_roles() ? group.name + ".service" : "service");
    const Json own = shared_settings(release, service);
    if (!shared.is_null() && own != shared)
      service.report(
          Severity::kError,
          "All Services of a listener have the same type, port, load balancer class and source ranges.",
          "Give controller and broker the same settings in the input.");
    shared = own;
    if (!uses_host_ips(release, service)) has_only_host_ips = false;
    for (const char* key : {"loadBalancerAnnotations", "loadBalancerIPs"}) {
      if (const Field list = at(service, key); list && release.version >= 15 &&
                                               own["type"] == "LoadBalancer" &&
                                               std::ssize(list.peek()) != group.replicas)
        list.report(Severity::kSecurity,
                    "The chart ignores this list, because its length differs from replicaCount, but the "
                    "import reads it.",
                    "Compare the result with the old Services.");
    }
    for (std::int64_t ordinal = 0; ordinal < group.replicas; ++ordinal)
      result["brokers"].emplace_back(chart_broker(release, service, shared, ordinal))["id"] =
          group.first_id + ordinal;
  }
  result.update(shared);
  if (advertises_node_addresses(result) && !has_only_host_ips) {
    result["preferredNodePortAddressType"] = "ExternalIP";
    access.report(Severity::kWarning,
                  "Each broker advertises the ExternalIP of its node, or an internal address if the node has "
                  "none. This may differ from the chart's address, for example behind NAT.",
                  "Compare status.listeners with the old addresses. If needed, change "
                  "preferredNodePortAddressType or set advertisedHostTemplate.");
  }
  if (const std::int64_t port = kube::number_at(shared, "/port", 0);
      port < 1024 || port == client_port(release)) {
    result["port"] = client_port(release) == 9094 ? 9095 : 9094;
    access.report(
        Severity::kWarning,
        fmt::format(
            "Each listener needs its own port above 1023, so the external Services use {} instead of {}.",
            result["port"].dump(), port),
        "Update the clients and firewalls.");
  }
  add_chart_bootstrap(release, result);
  finish_external_listener(access, result);
  if (result["type"] == "LoadBalancer") check_bootstrap_annotations(access, result);
}

}  // namespace penstock::importer::bitnami
