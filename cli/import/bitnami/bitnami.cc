#include "cli/import/bitnami/bitnami.h"

#include <algorithm>
#include <map>

#include <fmt/format.h>

#include "base/text.h"
#include "cli/import/bitnami/release.h"
#include "cli/import/listeners.h"
#include "operator/kube/document/node.h"
#include "operator/kube/document/reader.h"
#include "operator/kube/object/object.h"

namespace penstock::importer::bitnami {
namespace {

// Values that have none of these keys are probably those of another chart.
constexpr std::string_view kChartKeys =
    "networkPolicy service numPartitions existingConfigmap "
    "replicaCount controller broker listeners sasl tls auth persistence resources provisioning "
    "externalAccess kraft zookeeper config extraConfig extraConfigYaml overrideConfiguration extraEnvVars "
    "image metrics enabled nameOverride fullnameOverride logRetentionHours deleteTopicEnable "
    "autoCreateTopicsEnable";

// Sets the release's values. The values around them belong to other charts, and are not reported.
bool locate_values(Source& source, const std::string& option, Release& release) {
  const std::string path =
      option.empty() && kube::value_at(source.object(), "/kafka").is_object() ? "kafka" : option;
  for (const std::string& key : base::split_words(path, ".")) {
    for (const auto& [name, sibling] : release.values.members()) {
      if (name != key) sibling.take();
    }
    release.umbrella = release.values;
    release.values =
        release.values[key].peek().is_string() ? structured(release.values[key]) : release.values[key];
  }
  const Json& values = release.values.peek();
  const auto has = [&values](std::string_view key) { return values.contains(key); };
  if (values.is_object() && (values.empty() || std::ranges::any_of(base::split(kChartKeys, ' '), has)))
    return true;
  release.values.report(Severity::kError, "Found no values of Bitnami's Kafka chart.",
                        "Pass the output of `helm get values --all`, not rendered manifests. If the values "
                        "are nested, name their path with --key.");
  return false;
}

// Without --all, Helm prints only the user's overrides, not the values.yaml of an umbrella chart.
void report_missing_umbrella_values(const Field& values) {
  // Flux and Argo CD nest the values of the chart itself below these keys.
  const std::string& path = values.path();
  const bool is_subchart = !path.empty() && !path.ends_with("values") && !path.ends_with("valuesObject");
  // Only complete values are likely to have all of these defaults.
  const auto has = [&values](std::string_view key) { return values.peek().contains(key); };
  const bool is_complete =
      std::ranges::all_of(base::split("clusterDomain extraDeploy image serviceAccount", ' '), has);
  if (is_complete || (!is_subchart && !values.peek().empty())) return;
  values.report(Severity::kWarning,
                "The values of an umbrella chart may be missing, so the result may have fewer brokers, "
                "smaller volumes or other listeners than the old cluster.",
                "Import the output of `helm get values --all RELEASE -o yaml`, or pass the umbrella's "
                "values.yaml with the first -f.");
}

void name_release(const ChartOptions& chart, Release& release) {
  release.helm_name = chart.release.empty() ? "kafka" : chart.release;
  release.chart_name = literal_text(release["nameOverride"], "kafka");
  const std::string full_name =
      literal_text(release["fullnameOverride"], release.helm_name.contains(release.chart_name)
                                                    ? release.helm_name
                                                    : release.helm_name + "-" + release.chart_name);
  static_cast<Target&>(release) =
      target_for(full_name, literal_text(release["namespaceOverride"], release.options.default_namespace),
                 release.options);
  if (release.options.new_name.empty()) release.name = full_name + "-penstock";
  if (chart.release.empty() && !release["fullnameOverride"])
    release.values.report(
        Severity::kWarning,
        "The names of the chart's Service and Secret assume that the Helm release is named kafka.",
        "Pass its name with --release.");
  for (const char* suffix : {"", "-controller", "-broker", "-zookeeper"}) {
    if (release.changes_namespace() || release.name != full_name + suffix) continue;
    release.values.report(
        Severity::kError,
        fmt::format("A KafkaCluster named {} would use the names of the chart's pods, PVCs or Services.",
                    release.name),
        "Choose another name with --name, or another namespace with --to-namespace.");
  }
}

void translate_release(Source& source, Release& release, const std::vector<Finding>& findings,
                       Results& results) {
  if (!release["enabled"].flag().value_or(true))
    release["enabled"].report(Severity::kWarning,
                              "These values disable the chart, but it is imported as if it were enabled.",
                              "Check that you passed all values files.");
  Json cluster = new_resource(release, "KafkaCluster", release.name);
  Json& spec = cluster["spec"];
  translate_nodes(release, spec);
  if (release.brokers == 0) return;
  collect_configs(release);
  spec["listeners"] = translate_listeners(release);
  translate_configs(release, spec);
  if (exit_status(findings) == 1) return;
  results.add(release.values, cluster);
  translate_topics(release, results);
  translate_users(release, results);
  if (release.options.adds_mirror) {
    const Json& client = spec["listeners"][0];
    results.add(release.values,
                mirror_of(release, release.values, kube::text_at(client, "/name"), release.old_name,
                          client_port(release), client.contains("tls") || client.contains("authentication")));
  }
  release.values.report(Severity::kNote,
                        fmt::format("The bootstrap Service is {}-bootstrap instead of {}. The new cluster "
                                    "behaves like Kafka 4.4, and rejects clients older than Kafka 2.1.",
                                    release.name, release.old_name),
                        "Give the clients the addresses in status.listeners.");
  report_unconsumed(release, source);
}

// Returns how many leading keys of the path the values have.
std::size_t matching_depth(const Json& values, std::string_view path) {
  for (std::size_t end = path.size(); end != 0 && end != std::string_view::npos;
       end = path.find_last_of(".[", end - 1)) {
    if (const auto found = values.find(path.substr(0, end)); found != values.end())
      return 1 + matching_depth(*found, base::trim_start(path.substr(end), "."));
  }
  return 0;
}

// Points a finding at the last file that sets its value.
void place_finding(std::span<const Input> inputs, Finding& finding) {
  std::size_t deepest = 0;
  for (const Input& input : inputs) {
    const std::size_t depth = matching_depth(*input.document.object, finding.path);
    if (depth < deepest) continue;
    deepest = depth;
    finding.file = input.file;
    finding.line = input.document.line_of(finding.path);
  }
}

}  // namespace

base::Result<> read_values(const std::string& file, std::string_view bytes, std::vector<Input>& inputs,
                           std::vector<Finding>& findings) {
  // `helm get values -o yaml` prints null for a release without values. Empty input means that it failed.
  if (base::trim(bytes) == "null") bytes = "{}";
  TRY_ASSIGN(const document::Stream stream, document::read_stream(bytes));
  if (stream.documents.size() != 1 || stream.documents.front().root->type != document::Node::Type::kMapping)
    return base::fail(
        base::Errc::kInvalidArgument,
        "expected one YAML mapping with the chart's values; for the chart's defaults, write {}");
  for (const std::string& warning : stream.warnings)
    findings.push_back({.severity = Severity::kWarning,
                        .reason = file + ", " + warning + ".",
                        .action = "Check that line."});
  const document::NodePtr& root = stream.documents.front().root;
  inputs.push_back({file, {1, root->line, std::make_shared<Json>(root->to_json()), root}});
  return {};
}

Translation translate(std::span<const Input> inputs, const ImportOptions& options, const ChartOptions& chart,
                      std::vector<Finding> findings) {
  Input merged;
  merged.document.object = std::make_shared<Json>(Json::object());
  for (const Input& input : inputs) merged.document.object->merge_patch(*input.document.object);
  Results results(findings);
  results.check_namespaces(options);
  const std::size_t first_finding = findings.size();
  Source source(merged, "", findings);
  Release release{target_for("", "", options), source.root(), source.root().with_value(nullptr)};
  if (locate_values(source, chart.key, release)) {
    release.is_version_assumed = chart.version == 0;
    release.version = release.is_version_assumed ? infer_version(release.values) : chart.version;
    report_missing_umbrella_values(release.values);
    name_release(chart, release);
    if (release.version != 0) translate_release(source, release, findings, results);
  }
  for (Finding& finding : std::span(findings).subspan(first_finding)) place_finding(inputs, finding);
  return results.finish();
}

}  // namespace penstock::importer::bitnami
