// Reads the definitions of mirrors from the cluster's metadata.
//
// Threads: pure functions. parse_definition() may read the machine's CA certificates and the environment.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "broker/metadata/image.h"
#include "broker/mirror/config.h"
#include "kafka/mirror/source_settings.h"
#include "kafka/mirror/spec.h"

namespace penstock::mirror {

struct StoredDefinition {
  std::string spec;
  std::string source;
  bool is_over_limit = false;
  friend bool operator==(const StoredDefinition&, const StoredDefinition&) = default;
};

bool has_mirrors(const metadata::MetadataImage& image);
std::map<std::string, StoredDefinition> stored_definitions(const metadata::MetadataImage& image);
// Returns false once the mirror is deleted, or has another spec.
bool has_revision(const metadata::MetadataImage& image, const std::string& name, const std::string& revision);

struct Definition {
  std::string name;
  std::string revision;
  std::optional<Spec> spec{};              // It is absent if it is invalid.
  std::optional<SourceSettings> source{};  // It is absent if the mirror is paused or has an error.
  std::string error{};

  bool is_dry_run() const { return spec && !spec->dry_run_of.empty(); }
};

// A mirror whose source is missing or invalid still has its spec, so that it can fail over.
Definition parse_definition(const std::string& name, const StoredDefinition& stored,
                            const MirrorConfig& config);

}  // namespace penstock::mirror
