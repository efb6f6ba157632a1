#include <algorithm>

#include "cli/import/strimzi/translators.h"
#include "operator/kube/object/object.h"

namespace penstock::importer::strimzi {
namespace {

struct Explanation {
  std::string_view name;  // This is the end of a path, or a kind.
  Severity severity;
  std::string_view reason;
  std::string_view action;
};

constexpr std::string_view kNoJvm = "The broker is a native program without a JVM.";
constexpr std::string_view kOwnProbes = "The operator sets the probes.";
constexpr std::string_view kOwnImage = "The brokers run Penstock's image, without an init container.";
constexpr std::string_view kOwnMetrics = "The brokers export Prometheus metrics, including consumer lag.";
constexpr std::string_view kScrape = "Scrape port 9404 of the new pods.";
constexpr std::string_view kNoMounts =
    "The broker loads no Java plugins, so their volumes are not carried over.";
constexpr std::string_view kAddMounts =
    "If the pods need a volume for another purpose, add it to spec.podTemplate.";
constexpr std::string_view kNoConnectionLimit =
    "Connection limits apply to a whole broker, not to a listener.";
constexpr std::string_view kNewAddresses = "The new Services get addresses of their own.";
constexpr std::string_view kReadAddresses = "Read them from status.listeners, and update DNS and firewalls.";
constexpr std::string_view kOwnIds = "The operator assigns node IDs, so they differ from Strimzi's.";
constexpr std::string_view kUpdateIds = "Update everything that refers to a node ID.";

constexpr Explanation kFields[] = {
    {".jvmOptions", Severity::kNote, kNoJvm, kNoAction},
    {".tmpDirSizeLimit", Severity::kNote, kNoJvm, kNoAction},
    {".jmxSecret", Severity::kNote, kNoJvm, kNoAction},
    {".jmxOptions", Severity::kWarning, "The broker has no JMX.", kScrape},
    {".jmxTrans", Severity::kWarning, "The broker has no JMX.", kScrape},
    {".livenessProbe", Severity::kNote, kOwnProbes, kNoAction},
    {".readinessProbe", Severity::kNote, kOwnProbes, kNoAction},
    {"kafka.image", Severity::kNote, kOwnImage, "To use another registry, set spec.image."},
    {".brokerRackInitImage", Severity::kNote, kOwnImage, kNoAction},
    {".initContainer", Severity::kNote, kOwnImage, kNoAction},
    {".metadataVersion", Severity::kNote, "A new cluster starts with its latest metadata version.",
     kNoAction},
    {".metricsConfig", Severity::kNote, kOwnMetrics, kScrape},
    {".kafkaExporter", Severity::kNote, kOwnMetrics, kScrape},
    {"kafka.logging", Severity::kNote, "The broker does not use Log4j.",
     "To change the log, set penstock.log.level or penstock.log.format in spec.config."},
    {"spec.zookeeper", Severity::kNote, "Penstock keeps its metadata in a KRaft quorum, without ZooKeeper.",
     kNoAction},
    {"spec.entityOperator", Severity::kNote, "Penstock's operator manages topics and users itself.",
     kNoAction},
    {".maintenanceTimeWindows", Severity::kNote, "Brokers load renewed certificates without a restart.",
     kNoAction},
    {"kafka.quotas", Severity::kWarning,
     "The broker loads no quota plugin, so clients without their own quotas are unlimited.",
     "Set spec.defaultQuotas, which limits each user instead of all users together."},
    {".tieredStorage", Severity::kWarning,
     "Tiered storage is built in, so the plugin and its settings are not carried over.",
     "Set spec.objectStorage, with a prefix that the old cluster does not use."},
    {".podDisruptionBudget", Severity::kWarning,
     "The operator manages the PodDisruptionBudget, and allows an eviction only while it is safe.",
     "If you used the Drain Cleaner, the new cluster does not need it."},
    {"pod.volumes", Severity::kWarning, kNoMounts, kAddMounts},
    {"pod.templatedVolumes", Severity::kWarning, kNoMounts, kAddMounts},
    {".volumeMounts", Severity::kWarning, kNoMounts, kAddMounts},
    {"template.serviceAccount", Severity::kWarning, "The operator creates its own ServiceAccount.",
     "If the pods need a cloud identity, set serviceAccountName in spec.podTemplate.spec."},
    {".maxConnections", Severity::kSecurity, kNoConnectionLimit, "Set max.connections in spec.config."},
    {".maxConnectionCreationRate", Severity::kSecurity, kNoConnectionLimit,
     "Set max.connection.creation.rate in spec.config."},
    {".externalIPs", Severity::kWarning, kNewAddresses, kReadAddresses},
    {"configuration.brokers", Severity::kWarning, "An Internal listener has no settings for single brokers.",
     "To advertise other addresses, use the type ClusterIP."},
    {".useServiceDnsDomain", Severity::kWarning,
     "The operator, not a listener, decides whether hostnames include the cluster domain.",
     "If clients need fully qualified names, set clusterDomain in the operator's chart, or "
     "--cluster-domain."},
    {".overrides", Severity::kWarning, "The nodes of a pool share one storage class.",
     "Use a storage class with volumeBindingMode WaitForFirstConsumer, or one pool for each class."},
    {".selector", Severity::kWarning, "The PVCs cannot select volumes by label.",
     "Give those volumes a storage class of their own."},
    {".strimzi.io/next-node-ids", Severity::kNote, kOwnIds, kUpdateIds},
    {".strimzi.io/remove-node-ids", Severity::kNote, kOwnIds, kUpdateIds},
    {".strimzi.io/pause-reconciliation", Severity::kWarning,
     "The new resource is not paused, so the operator applies this spec even if Strimzi never did.",
     "Check that the spec is the one that you want."},
    {"metadata.ownerReferences", Severity::kWarning,
     "Another object owns this resource, but not the new one.",
     "Configure the program that created it to create Penstock's resource instead."},
};

constexpr std::string_view kKeepRunning =
    "Keep running it with Strimzi, and give it the new cluster's address, CA and credentials.";

constexpr Explanation kKinds[] = {
    {"KafkaMirrorMaker", Severity::kWarning, "Penstock does not run MirrorMaker.", kKeepRunning},
    {"KafkaMirrorMaker2", Severity::kWarning, "Penstock does not run MirrorMaker.", kKeepRunning},
    {"KafkaBridge", Severity::kWarning, "Penstock has no HTTP bridge.", kKeepRunning},
    {"KafkaRebalance", Severity::kWarning, "Penstock rebalances without Cruise Control and its goals.",
     "Use spec.balancing of the KafkaCluster."},
    {"KafkaAccess", Severity::kWarning, "The Access Operator reads only Strimzi's resources.",
     "Mount the Secret of the new KafkaUser, which has the address, the CA and the credentials."},
    {"StrimziPodSet", Severity::kNote, "Strimzi derives this resource from the Kafka resource.", kNoAction},
};

bool sets_oauth_property(const Json& jvm_options) {
  return std::ranges::any_of(kube::list_at(jvm_options, "/javaSystemProperties"), [](const Json& property) {
    return kube::text_at(property, "/name").starts_with("oauth.");
  });
}

bool concerns_security(std::string_view path) {
  static constexpr std::string_view kWords[] = {".auth",      ".tls",       ".networkPolic", "Context",
                                                ".clientsCa", ".clusterCa", "SourceRange"};
  return std::ranges::any_of(kWords, [path](std::string_view word) { return path.contains(word); });
}

}  // namespace

void report_unconsumed(Source& source) {
  for (const Field& field : source.unconsumed()) {
    const auto* const known = std::ranges::find_if(
        kFields, [&](const Explanation& one) { return field.path().ends_with(one.name); });
    if (field.path().ends_with(".jvmOptions") && sets_oauth_property(field.peek())) {
      field.drop(Severity::kSecurity,
                 "Strimzi's OAuth library reads oauth.* system properties in preference to a listener's "
                 "settings. The broker does not, so it may accept more tokens.",
                 "Move these settings into the listener's authentication, and import it again.");
    } else if (known != std::end(kFields)) {
      field.drop(known->severity, known->reason, known->action);
    } else if (concerns_security(field.path())) {
      field.drop(Severity::kSecurity, "This security setting is unknown or has no counterpart in Penstock.",
                 "Check its spelling, and whether the result is still restrictive enough without it.");
    } else {
      field.drop(Severity::kWarning, "This setting is unknown or has no counterpart in Penstock.",
                 "Check its spelling, and whether you depend on it.");
    }
  }
}

void report_other_kind(Source& source) {
  const Field root = source.root();
  const std::string version = kube::text_at(source.object(), "/apiVersion");
  const auto* const known = std::ranges::find(kKinds, source.kind(), &Explanation::name);
  if (version.contains("strimzi.io/") && known != std::end(kKinds)) {
    root.drop(known->severity, known->reason, known->action);
  } else if (version.contains("strimzi.io/") && !source.kind().empty()) {
    root.drop(Severity::kWarning, "This kind is unknown, so the resource is not imported.",
              "Check its spelling.");
  } else if (version.empty() || source.kind().empty()) {
    root.drop(Severity::kWarning, "The document lacks apiVersion or kind, so it is not imported.",
              "If it belongs to a Helm chart or a Kustomization, import the rendered manifests.");
  } else {
    root.drop(Severity::kNote, "This is not a Strimzi resource, so it is not part of the output.",
              "If the new cluster needs it, apply it yourself.");
  }
}

}  // namespace penstock::importer::strimzi
