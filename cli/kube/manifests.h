// Manifests from files, directories and standard input, checked before anything is sent.
//
// Threads: pure, besides reading files.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "base/error.h"
#include "operator/kube/kind.h"
#include "operator/resources/schema/manifest.h"

namespace penstock::cli {

// The directory that an object was applied from, so that --prune knows what was removed from it.
inline constexpr const char* kDirectoryAnnotation = "penstock.dev/applied-from";
// Of an object whose manifest names its namespace. Without it, the namespace was that of one run's -n.
inline constexpr const char* kOwnNamespaceAnnotation = "penstock.dev/names-its-namespace";
// Who owns, in managedFields, what `penstock apply` has sent.
inline constexpr const char* kFieldManager = "penstock";

struct LoadedObject {
  std::string file;
  std::string directory;  // Absolute, when the file was found in one; else empty.
  kube::Kind kind;
  resources::ManifestDocument document;

  std::string name() const;
  std::string ns() const;  // As written; may be empty.
  // "kafkatopics.penstock.dev/orders"
  std::string title() const;
};

struct Manifests {
  std::vector<LoadedObject> objects;
  // "topics.yaml: document 2, line 14, spec.partitions: must be at least 1, but is 0"
  std::vector<std::string> errors;
  // "topics.yaml: line 9: duplicate key ...". A warning does not prevent an apply.
  std::vector<std::string> warnings;
};

// Returns the *.yaml, *.yml and *.json files of a directory, sorted by name. ERRORS: kIo.
base::Result<std::vector<std::string>> files_in(const std::string& directory);

// `paths` are files, directories (their *.yaml, *.yml and *.json, by name) or "-".
// With `prunes` a file without a document is wrong: whatever was to write it may have failed.
// `prunes` also selects resources::ManifestMode::kStrict.
// ERRORS: kNotFound, kIo, kLimitExceeded; what is wrong with a manifest goes to `errors`.
base::Result<Manifests> load_manifests(const std::vector<std::string>& paths, bool prunes);

// Where --prune looks: `ns`, which is for objects that name none, and those that objects name. The same
// directory may have been applied to other namespaces too, and what it has made there is not left over.
std::set<std::string> namespaces_of(const std::vector<LoadedObject>& objects, const std::string& ns);

// Whether a run in `ns` prunes `live`, which none of `objects` is. In another namespace it takes only what a
// manifest has put there by name, and nothing that a run in that namespace would apply again.
bool is_left_over(const kube::Kind& kind, const nlohmann::json& live,
                  const std::vector<LoadedObject>& objects, const std::set<std::string>& directories,
                  const std::string& ns);

// One file's text. Public for tests.
void add_manifest(const std::string& file, const std::string& text, Manifests& manifests,
                  resources::ManifestMode mode = resources::ManifestMode::kKubectl);

}  // namespace penstock::cli
