#include <algorithm>
#include <filesystem>
#include <set>

#include <fmt/format.h>

#include "base/config_text.h"
#include "cli/client/answer.h"
#include "cli/framework/output.h"
#include "cli/framework/refuse.h"
#include "cli/framework/yaml_text.h"
#include "cli/import/bitnami/bitnami.h"
#include "cli/import/strimzi/strimzi.h"
#include "cli/kube/kube_command.h"
#include "cli/kube/manifests.h"
#include "operator/kube/document/reader.h"

namespace penstock::cli {

namespace {

using aio::Task;
using base::Errc;
using base::Result;
using kube::Json;

constexpr OptionSpec kImportOutputOption = {
    "output", "yaml|json",
    "yaml prints manifests; json prints the resources and the findings (default yaml).", 'o'};
constexpr OptionSpec kImportAddressesOption = {
    "addresses", "keep|new",
    "Whether external listeners keep their hostnames, IP addresses and node ports (default keep with -f and "
    "without --mirror, otherwise new)."};

constexpr OptionSpec kImportBitnamiOptions[] = {
    {"filename", "PATH",
     "Values file, or '-' for standard input. Repeatable; later files override earlier ones.", 'f', true},
    {"release", "NAME", "Name of the Helm release (default kafka)."},
    {"chart-version", "VERSION",
     "Version of Bitnami's chart, such as 29.3.14 (default: inferred from the values)."},
    {"key", "PATH",
     "Path of the chart's values in the files, such as spec.values (default: kafka, if that key exists)."},
    {"namespace", "NS", "Namespace of the Helm release.", 'n'},
    {"name", "NAME",
     "Name of the new KafkaCluster (default: that of the chart's Service, followed by -penstock)."},
    {"to-namespace", "NS", "Namespace of the new resources (default: that of the release)."},
    {"mirror", "", "Add a KafkaMirror that copies the old cluster's records and group offsets."},
    kImportAddressesOption,
    kImportOutputOption,
};

constexpr OptionSpec kImportStrimziOptions[] = {
    {"filename", "PATH",
     "Manifest file, directory of manifests, or '-' for standard input. Repeatable. Without it, the "
     "resources are read from Kubernetes.",
     'f', true},
    {"cluster", "NAME", "Import only this Strimzi cluster."},
    {"name", "NAME", "Name of the new KafkaCluster (default: that of the Strimzi cluster)."},
    {"to-namespace", "NS", "Namespace of the new resources (default: that of Strimzi's resources)."},
    {"mirror", "", "Add a KafkaMirror that copies each Strimzi cluster's records and group offsets."},
    kImportAddressesOption,
    {"keep-passwords", "", "Let users read the passwords that Strimzi generated from its Secrets."},
    kImportOutputOption,
    {"namespace", "NS",
     "Namespace to read (default: that of the kubeconfig context). With -f, the namespace of resources that "
     "do not specify one.",
     'n'},
    kKubeconfigOption,
    kContextOption,
};

struct StrimziKind {
  std::string_view kind;
  std::string_view plural;
  bool is_translated = false;  // The import continues if one of the others cannot be listed.
};

constexpr StrimziKind kStrimziKafka = {"Kafka", "kafkas", true};
constexpr StrimziKind kStrimziTopic = {"KafkaTopic", "kafkatopics", true};
constexpr StrimziKind kStrimziUser = {"KafkaUser", "kafkausers", true};
constexpr StrimziKind kOtherStrimziKinds[] = {
    {"KafkaNodePool", "kafkanodepools", true},   {"KafkaConnect", "kafkaconnects"},
    {"KafkaConnector", "kafkaconnectors"},       {"KafkaMirrorMaker", "kafkamirrormakers"},
    {"KafkaMirrorMaker2", "kafkamirrormaker2s"}, {"KafkaBridge", "kafkabridges"},
    {"KafkaRebalance", "kafkarebalances"}};

// A kind that is not installed has no resources. Where both versions are served, v1 hides the fields that it
// removed, so v1beta2 is tried first.
Task<Result<>> list_strimzi_kind(InKube kube, StrimziKind kind, std::string ns,
                                 std::vector<importer::Input>& inputs) {
  for (const char* version : {"v1beta2", "v1"}) {
    const kube::Kind served{importer::strimzi::kApiGroup, version, kind.kind, kind.plural};
    const auto list = co_await kube.client.list(served, {.ns = ns});
    if (!list && list.error().code() == Errc::kNotFound) continue;
    if (!list) {
      const std::string what = fmt::format("failed to list {}.{} in namespace {}: {}", kind.plural,
                                           importer::strimzi::kApiGroup, ns, list.error().what());
      if (kind.is_translated) co_return base::fail(list.error().code(), what);
      fmt::print(stderr, "warning: {}\n", what);
      break;
    }
    for (const Json& item : kube::list_at(*list, "/items"))
      inputs.emplace_back().document.object = std::make_shared<Json>(item);
    break;
  }
  co_return Result<>{};
}

Task<Result<>> read_live_strimzi(InKube kube, std::string cluster, std::vector<importer::Input>& inputs) {
  CO_TRY(co_await list_strimzi_kind(kube, kStrimziKafka, kube.ns, inputs));
  std::set<std::string> namespaces = {kube.ns};
  for (const importer::Input& kafka : inputs) {
    if (!cluster.empty() && kube::name_of(*kafka.document.object) != cluster) continue;
    for (std::string& ns : importer::strimzi::watched_namespaces(*kafka.document.object))
      namespaces.insert(std::move(ns));
  }
  for (const std::string& ns : namespaces) {
    CO_TRY(co_await list_strimzi_kind(kube, kStrimziTopic, ns, inputs));
    CO_TRY(co_await list_strimzi_kind(kube, kStrimziUser, ns, inputs));
  }
  for (const StrimziKind& kind : kOtherStrimziKinds)
    CO_TRY(co_await list_strimzi_kind(kube, kind, kube.ns, inputs));
  co_return Result<>{};
}

struct ImportInputs {
  std::vector<importer::Input> documents;
  std::vector<importer::Finding> findings;
};

Result<> read_import_file(const std::string& path, decltype(importer::bitnami::read_values)& parse,
                          ImportInputs& inputs) {
  const std::string name = path == "-" ? "standard input" : path;
  TRY_ASSIGN(const std::string text,
             path == "-" ? document::read_file(stdin, name) : document::read_file(path));
  const Result<> parsed = parse(name, text, inputs.documents, inputs.findings);
  if (!parsed) return refuse(fmt::format("{}: {}", name, parsed.error().what()));
  return {};
}

Result<> read_strimzi_files(const std::vector<std::string>& paths, ImportInputs& inputs) {
  for (const std::string& path : paths) {
    std::vector<std::string> files = {path};
    if (std::error_code ignored; path != "-" && std::filesystem::is_directory(path, ignored)) {
      TRY_ASSIGN(files, files_in(path));
    }
    for (const std::string& file : files)
      TRY(read_import_file(file, importer::strimzi::read_manifests, inputs));
  }
  return {};
}

std::string import_summary(const importer::Translation& translation) {
  using importer::Severity;
  const auto findings = [&](Severity severity) {
    return std::ranges::count(translation.findings, severity, &importer::Finding::severity);
  };
  const auto translated = [&](std::string_view kind) {
    return std::ranges::count_if(translation.resources,
                                 [kind](const Json& one) { return kube::text_at(one, "/kind") == kind; });
  };
  if (findings(Severity::kError) > 0)
    return fmt::format("Nothing was translated. Errors: {}.\n", findings(Severity::kError));
  const std::string connect = translated("KafkaConnect") == 0
                                  ? ""
                                  : fmt::format(", Connect clusters: {}, connectors: {}",
                                                translated("KafkaConnect"), translated("KafkaConnector"));
  return fmt::format(
      "Translated clusters: {}, topics: {}, users: {}{}. Security findings: {}, warnings: {}, notes: {}.\n",
      translated("KafkaCluster"), translated("KafkaTopic"), translated("KafkaUser"), connect,
      findings(Severity::kSecurity), findings(Severity::kWarning), findings(Severity::kNote));
}

void print_translation(const importer::Translation& translation, bool is_json) {
  if (is_json) {
    const Json all = {{"resources", translation.resources},
                      {"findings", importer::findings_json(translation.findings)}};
    write_output(formatted(all, Format::kJson));
    return;
  }
  for (const Json& resource : translation.resources) write_output("---\n" + yaml_text(resource));
  (void)flush_output();
  fmt::print(stderr, "{}\n{}", importer::findings_text(translation.findings), import_summary(translation));
}

// `own_names` are the verb's other options that must not be empty.
Result<importer::ImportOptions> import_options(const Options& options, std::vector<const char*> own_names) {
  const std::string format = options.value_or("output", "yaml");
  if (format != "yaml" && format != "json") return refuse("--output must be yaml or json");
  own_names.insert(own_names.end(), {"name", "to-namespace", "namespace"});
  for (const char* name : own_names) {
    if (options.value(name) == "") return refuse(fmt::format("--{} must not be empty", name));
  }
  // A cluster that is mirrored or read from Kubernetes still uses its addresses.
  const std::string addresses =
      options.value_or("addresses", options.has("filename") && !options.has("mirror") ? "keep" : "new");
  if (addresses != "keep" && addresses != "new") return refuse("--addresses must be keep or new");
  return importer::ImportOptions{.default_namespace = options.value_or("namespace", ""),
                                 .new_name = options.value_or("name", ""),
                                 .new_namespace = options.value_or("to-namespace", ""),
                                 .adds_mirror = options.has("mirror"),
                                 .keeps_addresses = addresses == "keep"};
}

Result<int> run_import_strimzi(const Options& options) {
  TRY_ASSIGN(importer::ImportOptions wanted, import_options(options, {"cluster"}));
  wanted.cluster = options.value_or("cluster", "");
  wanted.keeps_passwords = options.has("keep-passwords");
  ImportInputs inputs;
  if (!options.has("filename")) {
    if (!run_in_kube(options,
                     [&](InKube kube) { return read_live_strimzi(kube, wanted.cluster, inputs.documents); }))
      return 1;
  } else if (const auto read = read_strimzi_files(options.values("filename"), inputs); !read) {
    fmt::print(stderr, "error: {}\n", read.error().what());
    return 1;
  }
  const auto translation = importer::strimzi::translate(inputs.documents, wanted, inputs.findings);
  print_translation(translation, options.value("output") == "json");
  return importer::exit_status(translation.findings);
}

Result<int> run_import_bitnami(const Options& options) {
  namespace bitnami = importer::bitnami;
  TRY_ASSIGN(const importer::ImportOptions wanted, import_options(options, {"release", "key"}));
  if (!options.has("filename")) return refuse("pass the chart's values with -f");
  bitnami::ChartOptions chart = {options.value_or("release", ""), options.value_or("key", "")};
  if (options.has("chart-version")) {
    std::string text = options.value_or("chart-version", "");
    if (text.starts_with("kafka-")) text.erase(0, text.find('-') + 1);
    chart.version = static_cast<int>(
        base::parse_config_integer(base::ConfigType::kInt, text.substr(0, text.find('.'))).value_or(0));
    if (chart.version < bitnami::kChartVersionMin || chart.version > bitnami::kChartVersionMax)
      return refuse(
          fmt::format("--chart-version must be a version of the chart from {} to {}, not a version of Kafka",
                      bitnami::kChartVersionMin, bitnami::kChartVersionMax));
  }
  ImportInputs inputs;
  for (const std::string& path : options.values("filename")) {
    if (const auto read = read_import_file(path, bitnami::read_values, inputs); !read) {
      fmt::print(stderr, "error: {}\n", read.error().what());
      return 1;
    }
  }
  const auto translation = bitnami::translate(inputs.documents, wanted, chart, inputs.findings);
  print_translation(translation, options.value("output") == "json");
  return importer::exit_status(translation.findings);
}

constexpr Verb kImportVerbs[] = {
    {"strimzi", "", "Translate Strimzi's clusters, topics, users, Connect workers and connectors.",
     "The manifests go to standard output. Each setting that is not carried over, or that changes its "
     "meaning, is\n"
     "listed on standard error. This command changes nothing, and reads no Secrets.\n\n"
     "exit status:\n"
     "  0  The result is complete, apart from notes.\n"
     "  1  An error occurred, and no manifests were printed.\n"
     "  2  There are warnings: clients or operators would notice a difference.\n"
     "  3  There are security findings. Review them before you apply the result.\n\n"
     "examples:\n"
     "  penstock import strimzi -n kafka --name main >penstock.yaml\n"
     "  penstock import strimzi -f strimzi/ --to-namespace streaming",
     kImportStrimziOptions, run_import_strimzi},
    {"bitnami", "", "Translate the values of Bitnami's Kafka chart.",
     "The manifests go to standard output, and the values that are not carried over are listed on\n"
     "standard error. This command changes nothing, and prints no passwords. Its exit status is 1\n"
     "for errors, 3 for security findings, 2 for warnings, and otherwise 0.\n\n"
     "examples:\n"
     "  penstock import bitnami -f values.yaml --release shop --chart-version 29.3.14 --mirror\n"
     "  helm get values --all shop -o yaml | penstock import bitnami -f - --release shop",
     kImportBitnamiOptions, run_import_bitnami},
};

}  // namespace

extern const Command import_command;
const Command import_command = {
    .name = "import",
    .tool_name = "",
    .summary = "Translate Strimzi's resources or Bitnami's chart values into Penstock's resources.",
    .synopsis = "VERB [options]",
    .details = "",
    .options = {},
    .run = nullptr,
    .verbs = kImportVerbs,
};

}  // namespace penstock::cli
