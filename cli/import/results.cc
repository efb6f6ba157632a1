#include "cli/import/results.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "operator/kube/object/object.h"
#include "operator/resources/schema/validation.h"
#include "operator/resources/spec_checks.h"

namespace penstock::importer {

bool is_dns_label(std::string_view name) {
  constexpr std::size_t kLabelMax = 63;
  return name.size() <= kLabelMax && !name.starts_with('-') && !name.ends_with('-') &&
         name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == std::string_view::npos;
}

Json empty_resource(std::string_view kind, const std::string& name, const std::string& ns) {
  Json resource = {{"apiVersion", "penstock.dev/v1alpha1"}, {"kind", kind}, {"spec", Json::object()}};
  resource["metadata"]["name"] = name;
  if (!ns.empty()) resource["metadata"]["namespace"] = ns;
  return resource;
}

void Results::check_namespaces(const ImportOptions& options) {
  if (is_dns_label(options.new_namespace) && is_dns_label(options.default_namespace)) return;
  findings_.push_back(
      {.severity = Severity::kError,
       .reason = "The name of a namespace has at most 63 lowercase letters, digits and dashes.",
       .action = "Correct --namespace or --to-namespace."});
}

void Results::add(const Field& origin, const Json& resource) {
  if (resource.is_null()) return;
  const std::string kind = kube::text_at(resource, "/kind");
  std::vector<resources::FieldError> errors = resources::check_spec(resource).errors;
  Json pruned = resource;
  for (std::string& path : resources::normalize(pruned)) errors.push_back({std::move(path), "unknown field"});
  if (!produced_.emplace(ResourceKey(kind, kube::namespace_of(resource), kube::name_of(resource)), resource)
           .second)
    errors.push_back({"", "another translated resource has the same name"});
  for (const resources::FieldError& error : errors) {
    origin.report(Severity::kError, fmt::format("The translated {} is invalid: {}.", kind, error.to_string()),
                  kind == "KafkaCluster" && error.path == "metadata.name"
                      ? "Choose another name with --name."
                      : "Correct the corresponding setting in the input, and import it again.");
  }
}

bool Results::has(std::string_view kind) const {
  return std::ranges::any_of(produced_, [kind](const auto& one) { return std::get<0>(one.first) == kind; });
}

Translation Results::finish() {
  Translation result;
  std::set<std::string> seen;
  for (const Severity severity :
       {Severity::kError, Severity::kSecurity, Severity::kWarning, Severity::kNote}) {
    for (const Finding& one : findings_) {
      if (one.severity == severity && seen.insert(findings_text({&one, 1})).second)
        result.findings.push_back(one);
    }
  }
  if (exit_status(findings_) == 1) return result;
  for (auto& [key, resource] : produced_) result.resources.push_back(std::move(resource));
  return result;
}

}  // namespace penstock::importer
