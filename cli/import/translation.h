// The input, the options and the result of an import from any source.
//
// Threads: values.
#pragma once

#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "cli/import/findings.h"
#include "operator/resources/schema/manifest.h"

namespace penstock::importer {

struct Input {
  std::string file;  // This is empty for a resource from a live cluster.
  resources::ManifestDocument document;
};

// An empty member means that the option is not set.
struct ImportOptions {
  std::string default_namespace{};  // Resources that name no namespace are in this one.
  std::string cluster{};            // Only this Strimzi cluster is imported.
  std::string new_name{};
  std::string new_namespace{};
  bool adds_mirror = false;      // Each cluster gets a KafkaMirror of the old cluster.
  bool keeps_addresses = true;   // External listeners keep their hostnames, IP addresses and node ports.
  bool keeps_passwords = false;  // Users read the passwords that Strimzi generated from Strimzi's Secrets.
};

struct Translation {
  std::vector<nlohmann::json> resources;  // Clusters come first. It is empty if a finding is an error.
  std::vector<Finding> findings;          // The most severe come first.
};

}  // namespace penstock::importer
