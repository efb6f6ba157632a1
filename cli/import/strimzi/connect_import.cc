#include "cli/import/strimzi/connect_import.h"

#include "operator/kube/object/object.h"

namespace penstock::importer::strimzi {
namespace {

// A file without a namespace is assumed to be applied to that of the other files.
bool may_be_same_namespace(const std::string& one, const std::string& other) {
  return one == other || one.empty() || other.empty();
}

bool is_connector_of(const Source& connect, const Source& connector) {
  return may_be_same_namespace(connector.ns(), connect.ns()) &&
         kube::label_of(connector.object(), kStrimziClusterLabel) == connect.name();
}

const Migration* migration_of_connect(std::span<const Migration> migrations, const Source& connect) {
  const auto [name, ns] = cluster_of_connect(connect);
  const Migration* found = nullptr;
  for (const Migration& one : migrations) {
    if (one.old_name != name || !may_be_same_namespace(one.old_namespace, ns)) continue;
    if (found == nullptr || one.old_namespace == ns) found = &one;
  }
  return found;
}

}  // namespace

bool ConnectImport::accept(Source& source) {
  const bool is_connect = source.kind() == "KafkaConnect";
  if (!kube::text_at(source.object(), "/apiVersion").starts_with(kApiGroup) ||
      (!is_connect && source.kind() != "KafkaConnector"))
    return false;
  if (kube::is_being_deleted(source.object())) {
    source.root().report(Severity::kWarning, "The resource is being deleted, so it is omitted.", kNoAction);
  } else {
    (is_connect ? connects_ : connectors_).push_back(&source);
  }
  return true;
}

std::pair<std::string, std::string> ConnectImport::first_cluster() const {
  if (connects_.empty()) return {};
  return cluster_of_connect(*connects_.front());
}

void ConnectImport::translate(std::span<const Migration> migrations) {
  for (Source* connect : connects_) {
    const Migration* migration = migration_of_connect(migrations, *connect);
    if (migration == nullptr) {
      connect->root().report(Severity::kWarning,
                             "Its bootstrapServers is no Service of an imported cluster, so it is omitted.",
                             "To import it, set that field to CLUSTER-kafka-bootstrap:9092 in the input.");
      continue;
    }
    const std::size_t first_finding = findings_.size();
    Json translated = translate_connect(*migration, *connect);
    for (const Source* connector : connectors_) {
      if (is_connector_of(*connect, *connector)) add_builtin_providers(*connector, translated["spec"]);
    }
    if (add_unless_flawed(*connect, translated, first_finding) &&
        kube::annotation_of(connect->object(), kUseConnectorsAnnotation) == "true")
      translate_connectors(*connect, translated);
  }
  for (Source* connector : connectors_) {
    connector->root().report(
        Severity::kWarning,
        "Its KafkaConnect is not imported, or does not use connector resources, so it is omitted.",
        "Import the KafkaConnect too, with the annotation strimzi.io/use-connector-resources set to true.");
  }
}

void ConnectImport::translate_connectors(const Source& connect, const Json& translated) {
  std::vector<Source*> others;
  for (Source* connector : connectors_) {
    if (!is_connector_of(connect, *connector)) {
      others.push_back(connector);
      continue;
    }
    const std::size_t first_finding = findings_.size();
    add_unless_flawed(*connector, translate_connector(translated, *connector), first_finding);
  }
  connectors_ = std::move(others);
}

bool ConnectImport::add_unless_flawed(Source& source, const Json& resource, std::size_t first_finding) {
  report_unconsumed(source);
  Results(findings_).add(source.root(), resource);  // This only reports the resource's faults.
  if (!added_.emplace(source.kind(), kube::namespace_of(resource), source.name()).second)
    source.root().report(Severity::kError, "Another resource has the same name.", "Import one of them.");
  bool is_flawed = false;
  for (Finding& finding : std::span(findings_).subspan(first_finding)) {
    if (finding.severity != Severity::kError) continue;
    finding.severity = Severity::kWarning;
    finding.reason += " The resource is omitted.";
    is_flawed = true;
  }
  if (!is_flawed) results_.add(source.root(), resource);
  return !is_flawed;
}

}  // namespace penstock::importer::strimzi
