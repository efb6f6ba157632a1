#include "cli/import/strimzi/strimzi.h"

#include <algorithm>
#include <deque>
#include <map>
#include <set>
#include <tuple>

#include <fmt/format.h>

#include "cli/import/strimzi/connect_import.h"
#include "cli/import/strimzi/translators.h"
#include "operator/kube/object/object.h"

namespace penstock::importer::strimzi {
namespace {

// The schemas of topics and users did not change between their versions.
bool is_supported_version(const Source& source, const std::string& version) {
  const auto is = [&version](std::string_view name) {
    return version == fmt::format("{}/{}", kApiGroup, name);
  };
  const bool is_member = source.kind() == "KafkaTopic" || source.kind() == "KafkaUser";
  return is("v1") || is("v1beta2") || (is_member && (is("v1beta1") || is("v1alpha1")));
}

class Importer {
 public:
  Importer(const ImportOptions& options, std::vector<Finding> findings)
      : options_(options), findings_(std::move(findings)) {}

  Translation run(std::span<const Input> inputs) {
    for (const Input& input : inputs)
      accept(sources_.emplace_back(input, options_.default_namespace, findings_));
    for (const auto& [key, source] : accepted_) assign(*source);
    assume_cluster_of_connect();
    check_selection();
    for (Migration& migration : migrations_) translate_migration(migration);
    connect_.translate(migrations_);
    add_general_notes();
    return results_.finish();
  }

 private:
  void add_finding(Severity severity, const char* kind, std::string reason, std::string action) {
    findings_.push_back(
        {.severity = severity, .kind = kind, .reason = std::move(reason), .action = std::move(action)});
  }

  bool is_of_other_cluster(const Source& source) const {
    const std::string name =
        source.kind() == "Kafka" ? source.name() : kube::label_of(source.object(), kStrimziClusterLabel);
    return !options_.cluster.empty() && !name.empty() && name != options_.cluster;
  }

  void accept(Source& source) {
    const Field root = source.root();
    const std::string version = kube::text_at(source.object(), "/apiVersion");
    const bool is_of_other_operator = version.contains('/') && !version.contains("strimzi");
    if (connect_.accept(source)) return;
    if (is_of_other_operator ||
        std::ranges::find(kImportedKinds, source.kind()) == std::end(kImportedKinds)) {
      report_other_kind(source);
    } else if (is_of_other_cluster(source)) {
      return;
    } else if (!is_supported_version(source, version)) {
      if (source.kind() == "Kafka") unreadable_clusters_.insert(source.name());
      root["apiVersion"].report(Severity::kError,
                                "The version must be kafka.strimzi.io/v1 or kafka.strimzi.io/v1beta2.",
                                "Convert the resource with Strimzi's API conversion tool.");
    } else if (source.name().empty()) {
      root["metadata"]["name"].report(Severity::kError, "The resource has no name.", "Add one.");
    } else if (kube::is_being_deleted(source.object())) {
      root.report(Severity::kWarning, "The resource is being deleted, so it is omitted.", kNoAction);
    } else if (!accepted_.emplace(ResourceKey(source.kind(), source.ns(), source.name()), &source).second) {
      root.report(Severity::kError, "The input defines this resource more than once.",
                  "Import one of the definitions.");
    }
  }

  Migration& add_migration(const std::string& name, const std::string& ns) {
    return migrations_.emplace_back(Migration{target_for(name, ns, options_)});
  }

  // A cluster in the same namespace takes precedence over one that watches the namespace. A file without a
  // namespace is assumed to be applied to that of the other files.
  Migration* find_migration(const std::string& name, const Source& source) {
    Migration* found = nullptr;
    for (Migration& one : migrations_) {
      if (one.old_name != name) continue;
      if (one.old_namespace == source.ns()) return &one;
      const bool lacks_namespace = one.kafka != nullptr && (one.old_namespace.empty() || source.ns().empty());
      if (one.is_watched(source) || (found == nullptr && lacks_namespace)) found = &one;
    }
    return found;
  }

  void assign(Source& source) {
    if (source.kind() == "Kafka") {
      add_migration(source.name(), source.ns()).kafka = &source;
      return;
    }
    const std::string name = kube::label_of(source.object(), kStrimziClusterLabel);
    if (name.empty()) {
      source.root()["metadata"]["labels"].report(
          Severity::kWarning,
          "Strimzi ignores a resource without the label strimzi.io/cluster, so it is omitted.",
          "Add the label to import it.");
      return;
    }
    Migration* migration = find_migration(name, source);
    if (migration == nullptr) migration = &add_migration(name, source.ns());
    if (source.kind() == "KafkaNodePool" && migration->kafka != nullptr &&
        kube::annotation_of(migration->kafka->object(), "strimzi.io/node-pools") == "disabled") {
      source.root().report(Severity::kWarning,
                           "The Kafka resource disables node pools, so this one is omitted.", kNoAction);
      return;
    }
    if (source.kind() == "KafkaNodePool") migration->pools.push_back(&source);
    if (source.kind() == "KafkaTopic") migration->topics.push_back(&source);
    if (source.kind() == "KafkaUser") migration->users.push_back(&source);
  }

  void check_selection() {
    if (migrations_.empty() && exit_status(findings_) != 1) {
      add_finding(Severity::kError, "",
                  fmt::format("Found no Kafka, KafkaTopic or KafkaUser of {}.",
                              options_.cluster.empty() ? "a Strimzi cluster"
                                                       : "the Strimzi cluster " + options_.cluster),
                  "Check the files or the namespace. Subdirectories are not read.");
    }
    if (migrations_.size() > 1 && !options_.new_name.empty()) {
      std::string names;
      for (const Migration& one : migrations_) {
        names += fmt::format("{}{}{}{}", names.empty() ? "" : ", ", one.old_namespace,
                             one.old_namespace.empty() ? "" : "/", one.old_name);
      }
      add_finding(Severity::kError, "",
                  fmt::format("The input refers to several clusters, so --name is ambiguous: {}.", names),
                  "Check the labels strimzi.io/cluster, or select one cluster with --cluster, one namespace "
                  "at a time.");
      migrations_.clear();
    }
    results_.check_namespaces(options_);
  }

  void translate_migration(Migration& migration) {
    // Findings about a missing Kafka resource would hide the real cause.
    if (migration.kafka == nullptr && unreadable_clusters_.contains(migration.old_name)) return;
    if (migration.kafka != nullptr) {
      const std::size_t first_finding = findings_.size();
      const Json cluster = translate_cluster(migration);
      // Without brokers the translation stopped early, and the remaining fields would only hide the error.
      if (migration.brokers > 0) {
        for (Source* pool : migration.pools) report_unconsumed(*pool);
        finish(*migration.kafka, cluster, first_finding);
        if (options_.adds_mirror) add_result(*migration.kafka, translate_mirror(migration), first_finding);
      }
    } else {
      for (Source* pool : migration.pools)
        pool->root().report(Severity::kError, "The pool's Kafka resource is not in the input.",
                            "Add it, or check the pool's namespace and its label strimzi.io/cluster.");
      add_finding(Severity::kWarning, "Kafka",
                  fmt::format("The Kafka resource {} is not in the input, so the other resources refer to a "
                              "KafkaCluster {} that the result lacks.",
                              migration.old_name, migration.name),
                  options_.new_name.empty() ? "Import it too, or name an existing KafkaCluster with --name."
                                            : "Import it too, unless that KafkaCluster exists.");
    }
    translate_topics(migration);
    for (Source* user : migration.users) {
      const std::size_t first_finding = findings_.size();
      finish(*user, translate_user(migration, *user), first_finding);
    }
  }

  // Only one resource can manage a topic. As in Strimzi, that is the oldest one that is not unmanaged.
  void translate_topics(Migration& migration) {
    std::ranges::sort(migration.topics, {}, [](const Source* topic) {
      return std::tuple(kube::annotation_of(topic->object(), "strimzi.io/managed") == "false",
                        kube::text_at(topic->object(), "/metadata/creationTimestamp"), topic->ns(),
                        topic->name());
    });
    std::map<std::string, const Source*> managers;
    for (Source* topic : migration.topics) {
      // Kafka treats '.' and '_' in topic names as equal.
      std::string name = kube::text_at(topic->object(), "/spec/topicName", topic->name());
      std::ranges::replace(name, '.', '_');
      if (const auto [manager, is_first] = managers.emplace(name, topic); !is_first) {
        topic->spec()["topicName"].report(
            Severity::kWarning,
            fmt::format("KafkaTopic {} manages the same topic, so this resource is omitted.",
                        manager->second->name()),
            "Check that the remaining KafkaTopic has the settings that you want.");
        continue;
      }
      const std::size_t first_finding = findings_.size();
      finish(*topic, translate_topic(migration, *topic), first_finding);
    }
  }

  // The findings from `first_finding` on are about this resource.
  void finish(Source& source, const Json& resource, std::size_t first_finding) {
    report_unconsumed(source);
    add_result(source, resource, first_finding);
  }

  void add_result(Source& source, const Json& resource, std::size_t first_finding) {
    if (exit_status(std::span(findings_).subspan(first_finding)) != 1) results_.add(source.root(), resource);
  }

  // An input with only Kafka Connect's resources names its cluster in their address.
  void assume_cluster_of_connect() {
    if (!migrations_.empty()) return;
    const auto [name, ns] = connect_.first_cluster();
    if (!name.empty() && (options_.cluster.empty() || name == options_.cluster)) add_migration(name, ns);
  }

  void add_general_notes() {
    if (results_.has("KafkaConnect")) {
      add_finding(Severity::kNote, "KafkaConnect",
                  "Both operators define kafkaconnect and kafkaconnector, so kubectl may choose Strimzi's.",
                  "Use the short names kcw and kcn for Penstock's resources.");
    }
    if (results_.has("KafkaTopic")) {
      add_finding(
          Severity::kNote, "KafkaTopic",
          "Deleting a KafkaTopic keeps the topic, and configs that the resource does not list are kept too.",
          "For Strimzi's behavior, set deletionPolicy to Delete and configPolicy to Exclusive.");
    }
    if (results_.has("KafkaTopic") || results_.has("KafkaUser")) {
      add_finding(Severity::kNote, results_.has("KafkaTopic") ? "KafkaTopic" : "KafkaUser",
                  "Both operators define kafkatopic and kafkauser, so kubectl may choose Strimzi's resource. "
                  "Deleting that one deletes the old topic or user.",
                  "Use the short names ktp and kus for Penstock's resources.");
    }
  }

  const ImportOptions& options_;
  std::vector<Finding> findings_;
  std::deque<Source> sources_;
  std::vector<Migration> migrations_;
  std::set<std::string> unreadable_clusters_;  // These Kafka resources have an unsupported apiVersion.
  std::map<ResourceKey, Source*> accepted_;
  Results results_{findings_};
  ConnectImport connect_{findings_, results_};
};

}  // namespace

bool Migration::is_watched(const Source& source) const {
  if (kafka == nullptr || source.ns().empty() || source.ns() == old_namespace) return false;
  const char* path = source.kind() == "KafkaTopic" ? "/spec/entityOperator/topicOperator/watchedNamespace"
                                                   : "/spec/entityOperator/userOperator/watchedNamespace";
  return source.kind() != "KafkaNodePool" && kube::text_at(kafka->object(), path) == source.ns();
}

Translation translate(std::span<const Input> inputs, const ImportOptions& options,
                      std::vector<Finding> findings) {
  return Importer(options, std::move(findings)).run(inputs);
}

std::vector<std::string> watched_namespaces(const nlohmann::json& kafka) {
  std::vector<std::string> namespaces;
  for (const char* name : {"topicOperator", "userOperator"}) {
    std::string ns = kube::text_at(kafka, fmt::format("/spec/entityOperator/{}/watchedNamespace", name));
    if (!ns.empty() && is_dns_label(ns)) namespaces.push_back(std::move(ns));
  }
  return namespaces;
}

}  // namespace penstock::importer::strimzi
