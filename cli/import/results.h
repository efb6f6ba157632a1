// Results validates and collects the resources of an import.
//
// Lifetime: the list of findings outlives it.
// Errors: they are findings with Severity::kError.
// Threads: one.
#pragma once

#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "cli/import/source.h"

namespace penstock::importer {

// Sorting by kind, namespace and name puts clusters first, and makes the order of the input irrelevant.
using ResourceKey = std::tuple<std::string, std::string, std::string>;

bool is_dns_label(std::string_view name);

// Returns a resource with an empty spec. The namespace may be empty.
Json empty_resource(std::string_view kind, const std::string& name, const std::string& ns);

class Results {
 public:
  explicit Results(std::vector<Finding>& findings) : findings_(findings) {}

  void check_namespaces(const ImportOptions& options);
  // Reports the resource's faults at `origin`. A null resource is ignored.
  void add(const Field& origin, const Json& resource);
  bool has(std::string_view kind) const;
  // A finding that was reported several times, as for a template that pools share, is returned once.
  Translation finish();

 private:
  std::vector<Finding>& findings_;
  std::map<ResourceKey, Json> produced_;
};

}  // namespace penstock::importer
