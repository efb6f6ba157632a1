// Translates a KafkaConnect.
#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"
#include "cli/import/strimzi/translators.h"
#include "operator/kube/object/object.h"
#include "operator/resources/connect/kafka_connect.h"
#include "operator/resources/schema/pod_template.h"

namespace penstock::importer::strimzi {
namespace {

struct StorageName {
  const char* field;
  const char* config;
  const char* strimzi_default;
};

constexpr StorageName kStorageNames[] = {
    {"groupId", "group.id", "connect-cluster"},
    {"configStorageTopic", "config.storage.topic", "connect-cluster-configs"},
    {"offsetStorageTopic", "offset.storage.topic", "connect-cluster-offsets"},
    {"statusStorageTopic", "status.storage.topic", "connect-cluster-status"},
};

// Source: FORBIDDEN_PREFIXES of Strimzi's KafkaConnectSpec.
bool is_ignored_worker_config(std::string_view name) {
  static constexpr std::string_view kPrefixes[] = {"plugin.path",
                                                   "rest.",
                                                   "listeners",
                                                   "security.",
                                                   "consumer.interceptor.classes",
                                                   "producer.interceptor.classes",
                                                   "prometheus.metrics.reporter."};
  return std::ranges::any_of(kPrefixes, [name](std::string_view prefix) { return name.starts_with(prefix); });
}

void add_worker_config(const Field& old, Json& spec) {
  Fields config = fields_of(old["config"]);
  for (const StorageName& name : kStorageNames) {
    const std::string legacy = field_in(config, name.config, old).text().value_or(name.strimzi_default);
    spec[name.field] = old[name.field].text().value_or(legacy);
    config.erase(name.config);
  }
  for (const auto& [name, value] : config) {
    if (name == "listeners" || name == "bootstrap.servers" || name.starts_with("rest.advertised.") ||
        resources::is_client_security_config(name)) {
      value.drop(Severity::kWarning, "The operator sets the workers' addresses, TLS and authentication.",
                 "Check whether you depend on this config.");
      continue;
    }
    if (is_ignored_worker_config(name)) {
      value.drop(Severity::kNote, "Strimzi ignores this config, so it is omitted.", kNoAction);
      continue;
    }
    spec["config"][name] = value.take();
  }
}

void add_worker_user(const Migration& migration, const Field& old, const std::string& ns, Json& spec) {
  const Field authentication = old["authentication"];
  old["tls"].take();  // The CA comes from the KafkaUser's Secret, or from the listener.
  if (!authentication) return;
  const std::string name =
      kube::text_at(authentication.peek(), "/username",
                    kube::text_at(authentication.peek(), "/certificateAndKey/secretName"));
  const auto is_user = [&](const Source* user) {
    return user->name() == name && (migration.is_watched(*user) ? user->ns() : migration.ns) == ns;
  };
  if (name.empty() || !is_dns_label(base::replace_all(name, ".", "-"))) {
    authentication.drop(Severity::kSecurity, "No KafkaUser corresponds to this authentication.",
                        "Set spec.userRef, or bootstrap.servers and the SASL configs in spec.config.");
    return;
  }
  spec["userRef"]["name"] = name;
  authentication.take();
  if (std::ranges::none_of(migration.users, is_user)) {
    authentication.report(
        Severity::kWarning,
        "The workers authenticate as a KafkaUser in their namespace, which the result lacks.",
        "Create the KafkaUser that spec.userRef names.");
  }
}

void note_worker_secret(const std::string& name, Json& spec) {
  if (name.empty()) return;
  const Json reference = {{"name", name}};
  Json& secrets = spec["secrets"];
  if (std::find(secrets.begin(), secrets.end(), reference) == secrets.end()) secrets.push_back(reference);
}

// The volumes keep their paths, because the connectors' configs refer to them.
void add_worker_mounts(const Field& old, Json& spec, Json& pod, Json& container) {
  for (const Field& volume : old["externalConfiguration"]["volumes"].items()) {
    Json copy = volume.take();
    const std::string name = kube::text_at(copy, "/name");
    if (!copy.is_object()) continue;
    copy["name"] = "ext-" + base::replace_all(base::replace_all(base::to_lower(name), ".", "-"), "_", "-");
    container["volumeMounts"].push_back(
        {{"name", copy["name"]}, {"mountPath", "/opt/kafka/external-configuration/" + name}});
    pod["volumes"].push_back(std::move(copy));
  }
  for (const Field& volume : old["template"]["pod"]["volumes"].items())
    pod["volumes"].push_back(volume.take());
  const Field own = old["template"]["connectContainer"];
  for (const Field& mount : own["volumeMounts"].items()) container["volumeMounts"].push_back(mount.take());
  for (const Field& list : {old["externalConfiguration"]["env"], own["env"]}) {
    for (const Field& variable : list.items()) container["env"].push_back(variable.take());
  }
  // Listing a Secret makes the workers restart when it changes.
  for (const Json& volume : kube::list_at(pod, "/volumes")) {
    if (!kube::flag_at(volume, "/secret/optional"))
      note_worker_secret(kube::text_at(volume, "/secret/secretName"), spec);
  }
  for (const Json& variable : kube::list_at(container, "/env")) {
    if (!kube::flag_at(variable, "/valueFrom/secretKeyRef/optional"))
      note_worker_secret(kube::text_at(variable, "/valueFrom/secretKeyRef/name"), spec);
  }
}

void add_worker_template(const Field& old, Json& spec) {
  const Field settings = old["template"]["pod"];
  Json metadata = Json::object();
  for (const char* group : {"labels", "annotations"})
    copy_template_keys(settings["metadata"][group], group, metadata);
  Json pod = Json::object();
  for (const char* key : {"tolerations", "imagePullSecrets", "priorityClassName", "schedulerName",
                          "hostAliases", "dnsPolicy", "dnsConfig", "terminationGracePeriodSeconds",
                          "securityContext", "affinity", "topologySpreadConstraints"}) {
    if (!settings[key]) continue;
    pod[key] = settings[key].take();
    if (pod[key].dump().contains("strimzi.io/"))
      settings[key].report(Severity::kWarning, "The new pods do not have Strimzi's labels.",
                           "Select the workers with the label penstock.dev/connect.");
  }
  Json container = Json::object();
  add_worker_mounts(old, spec, pod, container);
  if (const Field context = old["template"]["connectContainer"]["securityContext"])
    container["securityContext"] = context.take();
  std::string heap;
  for (const char* option : {"-Xms", "-Xmx"}) {
    if (const auto size = old["jvmOptions"][option].text())
      heap += (heap.empty() ? "" : " ") + (option + *size);
  }
  if (!heap.empty()) container["env"].push_back({{"name", "KAFKA_HEAP_OPTS"}, {"value", heap}});
  if (!container.empty()) {
    container["name"] = resources::kWorkerContainer;
    pod["containers"].push_back(std::move(container));
  }
  if (!metadata.empty()) spec["podTemplate"]["metadata"] = std::move(metadata);
  if (!pod.empty()) spec["podTemplate"]["spec"] = std::move(pod);
}

// The operator recognizes Strimzi's own images by name, but not those that are built from them.
void keep_worker_user_id(const Field& old, Json& spec) {
  constexpr int kStrimziUserId = 1001;
  const std::string image = "/" + kube::text_at(spec, "/image");
  const Json& context = kube::value_at(spec, "/podTemplate/spec/securityContext");
  if (image.contains("/strimzi/") || context.contains("runAsUser") ||
      !(context.is_null() || context.is_object()))
    return;
  spec["podTemplate"]["spec"]["securityContext"]["runAsUser"] = kStrimziUserId;
  old["image"].report(Severity::kWarning, "The workers run as user 1001, which Strimzi's base image has.",
                      "On OpenShift, which assigns user IDs, remove runAsUser from spec.podTemplate.");
}

}  // namespace

std::pair<std::string, std::string> cluster_of_connect(const Source& connect) {
  const std::string servers = kube::text_at(connect.object(), "/spec/bootstrapServers");
  const std::string host = servers.substr(0, servers.find_first_of(":,"));
  const std::vector<std::string_view> labels = base::split(host, '.');
  const std::size_t end = labels.empty() ? std::string_view::npos : labels[0].rfind("-kafka-");
  if (end == std::string_view::npos || (labels.size() > 2 && labels[2] != "svc")) return {};
  return {std::string(labels[0].substr(0, end)), labels.size() > 1 ? std::string(labels[1]) : connect.ns()};
}

Json translate_connect(const Migration& migration, Source& connect) {
  const Field old = connect.spec();
  connect.root()["metadata"]["annotations"][kUseConnectorsAnnotation].take();
  const bool moves = connect.ns() == migration.old_namespace || connect.ns().empty();
  const std::string ns = moves ? migration.ns : connect.ns();
  Json result = new_resource(connect, "KafkaConnect", connect.name(), ns);
  Json& spec = result["spec"];
  spec["clusterRef"]["name"] = migration.name;
  if (!migration.ns.empty() && ns != migration.ns) spec["clusterRef"]["namespace"] = migration.ns;
  old["bootstrapServers"].take();
  spec["replicas"] = 0;
  old["replicas"].report(
      Severity::kWarning,
      "The workers start with 0 replicas, because two copies of a connector would write twice.",
      fmt::format("Stop the old workers and promote their three topics. Then set spec.replicas to {}.",
                  old["replicas"].integer().value_or(3)));
  const bool keeps_image = translate_worker_image(migration, old, spec);
  add_worker_config(old, spec);
  translate_config_providers(old["config"], keeps_image, spec);
  add_builtin_providers(connect, spec);
  check_provider_variables(old["config"], spec);
  add_worker_user(migration, old, ns, spec);
  if (old["resources"]) spec["resources"] = old["resources"].take();
  add_worker_template(old, spec);
  if (keeps_image) keep_worker_user_id(old, spec);
  if (spec.contains("secrets") && ns != connect.ns())
    old.report(Severity::kWarning, "The workers read the Secrets of spec.secrets from their namespace.",
               "Copy them to the new namespace before you apply the result.");
  for (const char* key : {"livenessProbe", "readinessProbe"})
    old[key].drop(Severity::kNote, "The operator sets the probes.", "To change one, use spec.podTemplate.");
  for (const char* key : {"logging", "metricsConfig", "jmxOptions", "tracing", "rack"}) {
    old[key].drop(Severity::kWarning, "The operator does not configure this for workers.",
                  "If you need it, set its variables and volumes in spec.podTemplate.");
  }
  return result;
}

}  // namespace penstock::importer::strimzi
