// Manifests: the Kubernetes objects in a YAML or JSON file, each with the source lines of its fields.
//
// operator/kube/document/reader.h defines the syntax and the limits.
// Threads: pure functions.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "operator/resources/schema/schema.h"

namespace penstock::document {
struct Node;
}

namespace penstock::resources {

// A ConfigMap in the namespace "default" that penstock-local has while something is wrong with the manifests
// that it keeps applied: what, under this key, one line each.
inline constexpr const char* kProblemsName = "penstock-manifests";
inline constexpr const char* kProblemsKey = "problems";

// These locate the Lease of an operator that is installed with the defaults, or that runs locally.
inline constexpr const char* kOperatorNamespace = "penstock-system";
inline constexpr const char* kOperatorLease = "penstock-operator";

struct ManifestDocument {
  int index = 0;  // From 1, counting the documents of the file. The items of a List share its index.
  int line = 0;   // Where it starts, from 1.
  std::shared_ptr<Json> object;
  std::shared_ptr<const document::Node> source;

  // The line of a field, or of its nearest parent that is there.
  int line_of(std::string_view path) const;
};

// kubectl silently drops the first of two duplicate keys, and a spec.config entry that has no value. Both are
// usually mistakes: a missing "---" hides a whole object. kKubectl accepts them with a warning. kStrict, for
// callers that delete what a file omits, does not accept them.
enum class ManifestMode { kKubectl, kStrict };

// Returns the objects of a file. Empty documents are omitted, a List is replaced by its items, and null
// fields are dropped. Each warning starts with "line N: ".
// ERRORS: kInvalidArgument and kLimitExceeded, naming the line.
base::Result<std::vector<ManifestDocument>> parse_manifest(std::string_view text,
                                                           ManifestMode mode = ManifestMode::kStrict,
                                                           std::vector<std::string>* warnings = nullptr);

// "document 2, line 14, spec.partitions: must be at least 1, but is 0"
std::string describe(const ManifestDocument& document, const FieldError& error);

// Removes null fields as an API server does. A null label, annotation or data entry becomes "".
void drop_null_fields(Json& object);

// One YAML document as JSON. ERRORS: kInvalidArgument naming the line.
base::Result<Json> yaml_to_json(std::string_view text);

}  // namespace penstock::resources
