// Collects the KafkaConnects and KafkaConnectors of an import, and translates them after their clusters.
//
// Errors: A flaw in one of them omits that resource with a warning, and does not refuse the import.
// Lifetime: The findings, the results and the sources outlive it. Threads: one.
#pragma once

#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "cli/import/strimzi/translators.h"

namespace penstock::importer::strimzi {

class ConnectImport {
 public:
  ConnectImport(std::vector<Finding>& findings, Results& results) : findings_(findings), results_(results) {}

  // Returns false unless the source is one of the two kinds.
  bool accept(Source& source);
  // Returns cluster_of_connect() of the first KafkaConnect.
  std::pair<std::string, std::string> first_cluster() const;
  void translate(std::span<const Migration> migrations);

 private:
  void translate_connectors(const Source& connect, const Json& translated);
  // The findings from `first_finding` on are about this resource. Returns whether it is in the result.
  bool add_unless_flawed(Source& source, const Json& resource, std::size_t first_finding);

  std::vector<Finding>& findings_;
  Results& results_;
  std::vector<Source*> connects_;
  std::vector<Source*> connectors_;  // These have not been translated yet.
  std::set<ResourceKey> added_;
};

}  // namespace penstock::importer::strimzi
