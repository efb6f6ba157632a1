// Reports the chart's values that no translator has consumed.
#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"
#include "cli/import/bitnami/release.h"
#include "operator/kube/object/object.h"

namespace penstock::importer::bitnami {
namespace {

// The first row that matches applies.
struct DroppedValues {
  std::string_view paths;  // They are separated by spaces, and also match below controller and broker.
  Severity severity;
  std::string_view reason;
  std::string_view action = kNoAction;
};

constexpr DroppedValues kDroppedValues[] = {
    {"existingConfigmap secretConfig existingSecretConfig extraEnvVars extraEnvVarsCM extraEnvVarsSecret",
     Severity::kSecurity,
     "The import does not read these settings, which may configure authentication, authorization or "
     "retention.",
     "Compare them with the result, and add what you need."},
    {"advertisedListeners listeners.overrideListeners listeners.advertisedListeners", Severity::kSecurity,
     "The operator derives the listener configs from spec.listeners, so this override is not carried over.",
     "Check that spec.listeners has each listener, with its address and authentication."},
    {"provisioning.extraProvisioningCommands provisioning.preScript provisioning.postScript",
     Severity::kSecurity,
     "These commands are not run, so the topics, users and ACLs that they create are missing.",
     "Express them as KafkaTopics and KafkaUsers."},
    {"provisioning", Severity::kNote, "The operator creates topics without a Job."},
    {"zookeeper externalZookeeper zookeeperChrootPath zookeeperConnectionTimeoutMs zookeeperMigrationMode "
     "auth.zookeeper sasl.zookeeper kraft.enabled kraft.processRoles kraft.controllerListenerNames "
     "kraft.controllerQuorumVoters kraft.clusterId kraft.existingClusterIdSecret kraftVersion clusterId "
     "existingKraftSecret quorumBootstrapServers "
     "minId minBrokerId interBrokerProtocolVersion",
     Severity::kNote, "The new cluster has its own KRaft quorum, cluster ID and node IDs."},
    {"sasl.client.passwords auth.sasl.jaas.clientPasswords auth.jaas.clientPasswords", Severity::kNote,
     "Passwords are not copied into the result. KafkaUsers read them from the chart's Secret."},
    {"listeners.controller listeners.interbroker sasl.interbroker sasl.controller sasl.interBrokerMechanism "
     "sasl.controllerMechanism auth.interBrokerProtocol auth.controllerProtocol "
     "auth.sasl.interBrokerMechanism auth.sasl.jaas.interBrokerUser auth.sasl.jaas.interBrokerPassword "
     "interBrokerListenerName auth.jaas.interBrokerUser auth.saslInterBrokerMechanism",
     Severity::kNote, "The nodes authenticate each other with the operator's certificates.",
     "If a client uses the nodes' listener or user, give it a KafkaUser."},
    {"tls auth.tls auth.tlsEndpointIdentificationAlgorithm", Severity::kNote,
     "The operator issues the certificates of TLS listeners.",
     "To use your own, set a listener's tls.certificateRef or tls.issuerRef."},
    {"sasl.client.users sasl.enabledMechanisms sasl.existingSecret sasl.oauthbearer auth.sasl.mechanisms "
     "auth.sasl.jaas.clientUsers auth.sasl.jaas.existingSecret listeners.external.protocol "
     "listeners.external.name",
     Severity::kNote, "No translated listener uses this value."},
    {"image global.imageRegistry global.security volumePermissions defaultInitContainers "
     "initContainerResources externalAccess.autoDiscovery brokerRackAssignmentApiVersion "
     "brokerRackAwareness.azureApiVersion",
     Severity::kNote, "The brokers run Penstock's image, without init containers.",
     "To use another registry, set spec.image."},
    {"heapOpts log4j log4j2 existingLog4jConfigMap existingLog4j2ConfigMap logPersistence", Severity::kNote,
     "The broker is a native program without a JVM or Log4j."},
    {"metrics", Severity::kNote, "The brokers export Prometheus metrics, including consumer lag.",
     "Scrape port 9404 of the new pods."},
    {"livenessProbe readinessProbe startupProbe customLivenessProbe customReadinessProbe customStartupProbe "
     "pdb updateStrategy podManagementPolicy minReadySeconds rbac serviceAccount.create "
     "serviceAccount.automountServiceAccountToken automountServiceAccountToken enableServiceLinks "
     "usePasswordFiles allowPlaintextListener logsDirs persistence.mountPath persistence.accessModes "
     "containerPorts listeners.client.containerPort listeners.external.containerPort service.ports "
     "service.internalPort service.externalPort global.compatibility",
     Severity::kNote, "The operator manages this part of the StatefulSets, Services and RBAC."},
    {"persistence.existingClaim persistence.selector", Severity::kWarning,
     "The new cluster has its own PVCs.", "Copy the records with --mirror."},
    {"sidecars initContainers extraVolumes extraVolumeMounts serviceAccount hostNetwork lifecycleHooks",
     Severity::kWarning,
     "This addition to the pods is not carried over, because it may depend on Bitnami's image.",
     "If you need it, add it to spec.podTemplate."},
    {"clusterDomain", Severity::kWarning,
     "The operator decides whether hostnames include the cluster domain.",
     "Set clusterDomain in the operator's chart."},
    {"auth sasl listeners networkPolicy service.loadBalancerSourceRanges service.loadBalancerClass "
     "authorizerClassName",
     Severity::kSecurity,
     "This version of the chart ignores this security setting, or it has no counterpart in Penstock.",
     "Check --chart-version, and whether the result is still restrictive enough without it."},
};

// The new cluster behaves as these values say, or they are defaults that have no effect.
constexpr std::string_view kValuesThatHold =
    "clusterDomain=cluster.local service.type=ClusterIP service.sessionAffinity=None "
    "service.externalTrafficPolicy=Cluster service.allocateLoadBalancerNodePorts=true "
    "service.headless.publishNotReadyAddresses=false hostNetwork=false hostIPC=false "
    "networkPolicy.allowExternalEgress=true networkPolicy.addExternalClientAccess=true "
    "networkPolicy.enabled=true networkPolicy.enabled=false "
    "externalAccess.controller.forceExpose=false "
    "command=/scripts/setup.sh auth.jaas.clientUsers=user "
    "auth.saslMechanisms=plain,scram-sha-256,scram-sha-512";

bool is_switched_off(const Json& value) {
  if (value.is_structured())
    return kube::value_at(value, "/enabled") == false || std::ranges::all_of(value, is_switched_off);
  return value.is_null() || value == "";
}

bool is_below(std::string_view path, std::string_view parent) {
  return path.size() > parent.size() && path.starts_with(parent) &&
         (path[parent.size()] == '.' || path[parent.size()] == '[');
}

bool value_holds(std::string_view path, const Json& value) {
  if (is_switched_off(value)) return true;
  if (value.is_array()) return value.size() == 1 && value_holds(path, value.front());
  if (value.is_object()) {
    for (const auto& [key, member] : value.items())
      if (!value_holds(fmt::format("{}.{}", path, key), member)) return false;
    return true;
  }
  const std::string text = value.is_string() ? value.get<std::string>() : value.dump();
  return std::ranges::count(base::split(kValuesThatHold, ' '), fmt::format("{}={}", path, text)) > 0;
}

void report_value(const Release& release, const Field& field) {
  std::string_view path = field.path();
  if (is_below(path, release.values.path())) path.remove_prefix(release.values.path().size() + 1);
  for (const std::string_view role : {"controller", "broker"}) {
    if (is_below(path, role)) path.remove_prefix(role.size() + 1);
  }
  if (value_holds(path, field.peek())) return;
  for (const DroppedValues& row : kDroppedValues) {
    for (const std::string_view known : base::split(row.paths, ' ')) {
      if (path == known || is_below(path, known)) return field.drop(row.severity, row.reason, row.action);
      if (!is_below(known, path) || !field.peek().is_object()) continue;
      for (const auto& [key, member] : field.members()) report_value(release, member);
      return;
    }
  }
  field.drop(Severity::kWarning,
             "This version of the chart ignores this value, or it has no counterpart in Penstock.",
             "Check its spelling and --chart-version, and whether you depend on it.");
}

}  // namespace

void report_unconsumed(const Release& release, Source& source) {
  const bool is_exposed = release["externalAccess.enabled"].peek() == true;
  if (!is_exposed)
    release["externalAccess"].drop(
        Severity::kNote, "External access is disabled, so the chart ignores these values.", kNoAction);
  for (const std::string role : {"controller", "broker"}) {
    const auto serves = [&role](const NodeGroup& group) { return group.name == role && group.has_brokers; };
    if (is_exposed && std::ranges::none_of(release.groups, serves))
      release["externalAccess." + role].drop(Severity::kNote,
                                             "No such node serves clients, so none is exposed.", kNoAction);
  }
  for (const Field& field : source.unconsumed()) report_value(release, field);
}

}  // namespace penstock::importer::bitnami
