// Translates the type of a Strimzi listener, and the Services or routes of its bootstrap and its brokers.
#include <algorithm>
#include <map>

#include <fmt/format.h>

#include "base/config_text.h"
#include "base/text.h"
#include "cli/import/strimzi/translators.h"
#include "operator/kube/object/object.h"

namespace penstock::importer::strimzi {
namespace {

// Evaluates a formula such as "9000 + 2 * 3". Returns nothing unless it is valid and its result is a port.
std::optional<std::int64_t> evaluate_port(const std::string& formula) {
  double sum = 0;
  const std::string terms = base::replace_all(base::replace_all(formula, " ", ""), "-", "+-");
  for (const std::string_view term : base::split(terms, '+')) {
    double product = 1;
    for (const std::string_view factor : base::split(term, '*')) {
      const auto number = base::parse_config_integer(base::ConfigType::kInt, factor);
      if (!number) return std::nullopt;
      product *= static_cast<double>(*number);
    }
    sum += product;
  }
  return sum >= 1 && sum <= 65535 ? std::optional(static_cast<std::int64_t>(sum)) : std::nullopt;
}

// Returns the reason why the listener cannot be exposed, or nothing.
std::string_view add_gateways(const Field& configuration, Json& exposed) {
  if (!configuration["bootstrap"]["host"] || (!configuration["hostTemplate"] && !configuration["brokers"]))
    return "a TLSRoute needs hosts for the bootstrap and the brokers";
  for (const Field& field : configuration["parentRefs"].items()) {
    // Without its port, the reference would attach to more listeners of the Gateway.
    if (field["port"] && !field["sectionName"])
      return "a parentRef selects a Gateway's listener only by sectionName";
    Json parent = Json::object();
    for (const char* key : {"name", "namespace", "sectionName"}) {
      if (const auto value = field[key].text()) parent[key] = *value;
    }
    if (field["kind"].peek() == "Gateway") field["kind"].take();
    if (field["group"].peek() == "gateway.networking.k8s.io") field["group"].take();
    exposed["parentRefs"].push_back(std::move(parent));
  }
  return {};
}

// The operator falls back in Strimzi's order, so ExternalDNS is equivalent to Strimzi's default.
void add_node_address_type(const Field& preferred, Json& result) {
  if (!advertises_node_addresses(result)) {
    preferred.drop(Severity::kNote, "The listener does not advertise the addresses of nodes.", kNoAction);
    return;
  }
  result["preferredNodePortAddressType"] = preferred.text().value_or("ExternalDNS");
}

class Exposure {
 public:
  Exposure(const Migration& migration, const Field& configuration, std::string type)
      : migration_(migration),
        configuration_(configuration),
        templates_(migration.kafka->spec()["kafka"]["template"]),
        type_(std::move(type)) {}

  void add_to(Json& result) const {
    if (type_ == "LoadBalancer") {
      if (const auto name = configuration_["class"].text()) result["loadBalancerClass"] = *name;
      for (const char* key : {"loadBalancerSourceRanges", "allocateLoadBalancerNodePorts"}) {
        if (const Field field = configuration_[key].unless_empty()) result[key] = field.take();
      }
    }
    if (const Field policy = configuration_["externalTrafficPolicy"]; policy && has_node_ports())
      result["externalTrafficPolicy"] = policy.take();
    add_bootstrap(result["bootstrap"]);
    std::map<std::int64_t, Field> overrides;
    for (const Field& item : configuration_["brokers"].items()) {
      if (const auto id = item["broker"].integer()) overrides.emplace(*id, item);
    }
    for (const NodeGroup& group : migration_.groups) {
      if (!group.has_brokers) continue;
      std::int64_t id = group.first_id;
      for (const std::int64_t old_id : group.old_ids) {
        const auto own = overrides.extract(old_id);
        add_broker(group, old_id, id++, own ? own.mapped() : configuration_.with_value(nullptr), result);
      }
    }
    for (const auto& [id, item] : overrides) {
      item.drop(type_ == "LoadBalancer" && item["annotations"] ? Severity::kSecurity : Severity::kWarning,
                "No broker has this node ID, so its settings are not carried over.", kUseStatus);
    }
  }

 private:
  static constexpr std::string_view kUseStatus =
      "To use the real node IDs, import from Kubernetes, or add status.nodeIds to the pools.";

  bool has_node_ports() const { return type_ == "NodePort" || type_ == "LoadBalancer"; }
  bool has_routes() const { return type_ == "Route" || type_ == "TLSRoute"; }

  // A TLSRoute has no generated hosts, so it keeps the old ones in any case.
  void copy_host(const Field& host, const char* key, Json& service) const {
    if (type_ != "TLSRoute" || migration_.options.keeps_addresses) {
      copy_address(migration_, host, key, service);
    } else if (host) {
      service[key] = host.take();
      host.report(Severity::kWarning, "These hostnames still lead to Strimzi's brokers.",
                  "While both clusters run, give the new one other hostnames.");
    }
  }

  // The metadata of an Ingress does not apply to a Service.
  void add_metadata(const Field& annotations, const Field& labels, Json& service) const {
    if (type_ == "Ingress") return;
    copy_service_annotations(migration_, annotations, service);
    copy_template_keys(labels, "labels", service);
  }

  void add_service(const Field& own, Json& service) const {
    add_metadata(own["annotations"], own["labels"], service);
    if (has_node_ports()) copy_address(migration_, own["nodePort"], "nodePort", service);
    if (type_ == "LoadBalancer")
      copy_address(migration_, own["loadBalancerIP"].unless_empty(), "loadBalancerIP", service);
  }

  void add_bootstrap(Json& bootstrap) const {
    const Field own = configuration_["bootstrap"];
    const Field metadata =
        templates_[has_routes() ? "externalBootstrapRoute" : "externalBootstrapService"]["metadata"];
    add_metadata(metadata["annotations"], metadata["labels"], bootstrap);
    add_service(own, bootstrap);
    if (has_routes() || type_ == "Ingress") {
      copy_host(own["host"], "host", bootstrap);
      if (type_ == "Ingress" && bootstrap.contains("host")) bootstrap["advertisedPort"] = 443;
    } else if (const auto names = own["alternativeNames"].items();
               !names.empty() && !kube::text_at(names.front().peek(), "").contains('*')) {
      copy_host(names.front(), "host", bootstrap);
    }
  }

  // Returns a template, or a mapping of templates, as Strimzi renders it for one broker.
  Field rendered(const char* key, const NodeGroup& group, std::int64_t old_id) const {
    const Field field = configuration_[key];
    Json value = field.take();
    const std::string pod = fmt::format("{}-{}-{}", migration_.old_name, group.name, old_id);
    for (Json& one : value) {
      if (one.is_string())
        one = base::replace_all(base::replace_all(one.get<std::string>(), "{nodeId}", std::to_string(old_id)),
                                "{nodePodName}", pod);
    }
    if (value != field.peek()) report_assumed_ids(field, group);
    return field.with_value(std::move(value));
  }

  void report_assumed_ids(const Field& field, const NodeGroup& group) const {
    if (!migration_.assumes_node_ids || migration_.groups.size() == 1) return;
    field.report(Severity::kWarning,
                 fmt::format("The import assumes that pool {} has the node IDs {}. Its new IDs start at {}.",
                             group.name, Json(group.old_ids).dump(), group.first_id),
                 kUseStatus);
  }

  // A template stays one if it gives each broker its old host. Otherwise each broker gets an override.
  bool keeps_template(const char* key) const {
    const std::string text = kube::text_at(configuration_[key].peek(), "");
    if (!text.contains("{nodeId}") || std::ranges::count(text, '{') != 1) return false;
    return std::ranges::all_of(migration_.groups, [](const NodeGroup& group) {
      std::int64_t id = group.first_id;
      return !group.has_brokers ||
             std::ranges::all_of(group.old_ids, [&id](std::int64_t old_id) { return old_id == id++; });
    });
  }

  void add_broker(const NodeGroup& group, std::int64_t old_id, std::int64_t id, const Field& own,
                  Json& result) const {
    Json broker = {{"id", id}};
    if (own) report_assumed_ids(configuration_["brokers"], group);
    const char* kind = has_routes() ? "perPodRoute" : "perPodService";
    const Field metadata =
        (group.spec["template"][kind] ? group.spec["template"] : templates_)[kind]["metadata"];
    add_metadata(metadata["annotations"], metadata["labels"], broker);
    add_metadata(rendered("perBrokerAnnotationsTemplate", group, old_id),
                 rendered("perBrokerLabelsTemplate", group, old_id), broker);
    add_service(own, broker);
    // Returns the template if the listener keeps it, and otherwise null.
    const auto add_host = [&](const std::string& from, const char* to) -> Json {
      const std::string pattern = from + "Template";
      Json kept = Json::object();
      if (type_ != "Ingress" && keeps_template(pattern.c_str())) {
        copy_host(configuration_[pattern], pattern.c_str(), kept);
      } else {
        copy_host(rendered(pattern.c_str(), group, old_id), to, broker);
      }
      copy_host(own[from].unless_empty(), to, broker);
      return kept[pattern];
    };
    if (has_routes() || type_ == "Ingress") {
      if (const Json kept = add_host("host", has_routes() ? "host" : "advertisedHost"); !kept.is_null())
        result["hostTemplate"] = kept;
    }
    if (const Json kept = add_host("advertisedHost", "advertisedHost"); !kept.is_null())
      result["advertisedHostTemplate"] = kept;
    if (type_ == "Ingress" && broker.contains("advertisedHost")) broker["advertisedPort"] = 443;
    if (const Field formula = rendered("advertisedPortTemplate", group, old_id)) {
      const auto port = evaluate_port(config_string(formula));
      if (!port)
        formula.report(Severity::kError,
                       "The formula must give a port, and use only integers, {nodeId}, +, - and *.",
                       "Remove any parentheses, or set advertisedPort for each broker.");
      copy_host(formula.with_value(port.value_or(1)), "advertisedPort", broker);
    }
    copy_host(own["advertisedPort"], "advertisedPort", broker);
    result["brokers"].push_back(std::move(broker));
  }

  const Migration& migration_;
  const Field& configuration_;
  Field templates_;
  std::string type_;
};

}  // namespace

void translate_exposure(const Migration& migration, const Field& listener, Json& result) {
  const Field configuration = listener["configuration"];
  for (const Field& name : configuration["bootstrap"]["alternativeNames"].items())
    result["bootstrap"]["alternativeNames"].push_back(base::to_lower(name.text().value_or("")));
  const auto type = listener["type"].required().choice({{"internal", "Internal"},
                                                        {"nodeport", "NodePort"},
                                                        {"loadbalancer", "LoadBalancer"},
                                                        {"tlsroute", "TLSRoute"},
                                                        {"cluster-ip", "ClusterIP"},
                                                        {"ingress", "Ingress"},
                                                        {"route", "Route"}});
  if (!type || type == "Internal") return;
  Json exposed = {{"type", type == "Ingress" ? "ClusterIP" : *type}};
  if (const std::string_view obstacle = type == "TLSRoute" ? add_gateways(configuration, exposed) : "";
      !obstacle.empty()) {
    listener["type"].report(Severity::kWarning,
                            fmt::format("The listener becomes Internal, because {}.", obstacle),
                            "To expose it, set its type to LoadBalancer, NodePort or TLSRoute.");
    for (const auto& [key, field] : configuration.members()) {
      if (key != "brokerCertChainAndKey" && !key.starts_with("maxConnection"))
        field.drop(Severity::kWarning, "The listener is not exposed, so this setting is not carried over.",
                   "Consider it when you expose the listener.");
    }
    return;
  }
  result.update(exposed);
  if (type == "Ingress") {
    listener["type"].report(
        Severity::kWarning,
        "The operator creates no Ingress, so the listener gets only its ClusterIP Services.",
        "Create an Ingress with TLS passthrough for each of these Services.");
  } else if (type == "Route" && !configuration["bootstrap"]["host"]) {
    listener["type"].report(
        Severity::kWarning, "OpenShift generates other hostnames for the new Routes.",
        "To keep the clients' address, set the listener's bootstrap.host after you delete the old Route.");
  }
  Exposure(migration, configuration, *type).add_to(result);
  add_node_address_type(configuration["preferredNodePortAddressType"], result);
  finish_external_listener(listener, result);
}

}  // namespace penstock::importer::strimzi
