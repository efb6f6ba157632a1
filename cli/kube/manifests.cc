#include "cli/kube/manifests.h"

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <set>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "operator/api/kinds.h"
#include "operator/kube/document/reader.h"
#include "operator/kube/object/object.h"
#include "operator/resources/schema/validation.h"

namespace penstock::cli {

using base::Errc;
using base::fail;
using base::Result;
using resources::FieldError;
using resources::ManifestDocument;
using Json = nlohmann::json;

namespace fs = std::filesystem;

namespace {

std::string text_at(const Json& object, const char* outer, const char* inner) {
  const auto found = object.find(outer);
  if (found == object.end() || !found->is_object()) return {};
  const auto value = found->find(inner);
  return value != found->end() && value->is_string() ? value->get<std::string>() : std::string();
}

std::string text_at(const Json& object, const char* name) {
  const auto found = object.find(name);
  return found != object.end() && found->is_string() ? found->get<std::string>() : std::string();
}

const kube::Kind* kind_of(const Json& object) {
  if (const api::ResourceKind* own = api::find_kind(text_at(object, "kind")))
    return own->kind.api_version() == text_at(object, "apiVersion") ? &own->kind : nullptr;
  for (const kube::Kind& kind : kube::built_in_kinds()) {
    if (kind.kind == text_at(object, "kind") && kind.api_version() == text_at(object, "apiVersion"))
      return &kind;
  }
  return nullptr;
}

// Everything that can be said of a document without asking the server.
std::vector<FieldError> check_document(const ManifestDocument& document) {
  const Json& object = *document.object;
  if (!object.is_object()) return {{"", "is not an object"}};
  for (const char* field : {"apiVersion", "kind"}) {
    if (text_at(object, field).empty()) return {{field, "is missing"}};
  }
  if (text_at(object, "metadata", "name").empty()) return {{"metadata.name", "is missing"}};
  if (kind_of(object) == nullptr) {
    return {{"kind", fmt::format("{} {} is not a kind that penstock can apply", text_at(object, "apiVersion"),
                                 text_at(object, "kind"))}};
  }
  std::vector<FieldError> errors = resources::validate(object);
  Json copy = object;
  for (const std::string& unknown : resources::normalize(copy)) errors.push_back({unknown, "unknown field"});
  return errors;
}

}  // namespace

Result<std::vector<std::string>> files_in(const std::string& directory) {
  std::vector<std::string> files;
  std::error_code error;
  for (fs::directory_iterator entry(directory, error), end; !error && entry != end; entry.increment(error)) {
    const std::string extension = entry->path().extension();
    if (extension == ".yaml" || extension == ".yml" || extension == ".json") files.push_back(entry->path());
  }
  if (error) return fail(Errc::kIo, fmt::format("{}: {}", directory, error.message()));
  std::ranges::sort(files);
  return files;
}

std::string LoadedObject::name() const { return text_at(*document.object, "metadata", "name"); }
std::string LoadedObject::ns() const { return text_at(*document.object, "metadata", "namespace"); }
std::string LoadedObject::title() const {
  return fmt::format("{}{}{}/{}", kind.plural, kind.group.empty() ? "" : ".", kind.group, name());
}

std::set<std::string> namespaces_of(const std::vector<LoadedObject>& objects, const std::string& ns) {
  std::set<std::string> all{ns};
  for (const LoadedObject& object : objects) all.insert(object.ns().empty() ? ns : object.ns());
  return all;
}

bool is_left_over(const kube::Kind& kind, const nlohmann::json& live,
                  const std::vector<LoadedObject>& objects, const std::set<std::string>& directories,
                  const std::string& ns) {
  if (kube::is_being_deleted(live) || !directories.contains(kube::annotation_of(live, kDirectoryAnnotation)))
    return false;
  if (kube::namespace_of(live) == ns) return true;
  const auto is_for_anywhere = [&, name = kube::name_of(live)](const LoadedObject& object) {
    return object.kind == kind && object.name() == name && object.ns().empty();
  };
  return kube::annotation_of(live, kOwnNamespaceAnnotation) == "true" &&
         std::ranges::none_of(objects, is_for_anywhere);
}

void add_manifest(const std::string& file, const std::string& text, Manifests& manifests,
                  resources::ManifestMode mode) {
  std::vector<std::string> warnings;
  auto documents = resources::parse_manifest(text, mode, &warnings);
  for (const std::string& warning : warnings)
    manifests.warnings.push_back(fmt::format("{}: {}", file, warning));
  if (!documents) {
    manifests.errors.push_back(fmt::format("{}: {}", file, documents.error().what()));
    return;
  }
  for (ManifestDocument& document : *documents) {
    const std::vector<FieldError> errors = check_document(document);
    for (const FieldError& error : errors) {
      manifests.errors.push_back(fmt::format("{}: {}", file, resources::describe(document, error)));
    }
    if (errors.empty())
      manifests.objects.push_back({file, "", *kind_of(*document.object), std::move(document)});
  }
}

Result<Manifests> load_manifests(const std::vector<std::string>& paths, bool prunes) {
  Manifests manifests;
  const auto mode = prunes ? resources::ManifestMode::kStrict : resources::ManifestMode::kKubectl;
  for (const std::string& path : paths) {
    if (path == "-") {
      TRY_ASSIGN(const std::string text, document::read_file(stdin, "standard input"));
      add_manifest("standard input", text, manifests, mode);
      continue;
    }
    std::error_code ignored;
    const bool is_directory = fs::is_directory(path, ignored);
    std::vector<std::string> files{path};
    if (is_directory) {
      TRY_ASSIGN(files, files_in(path));
    }
    const std::size_t first = manifests.objects.size();
    for (const std::string& file : files) {
      TRY_ASSIGN(const std::string text, document::read_file(file));
      const std::size_t known = manifests.objects.size() + manifests.errors.size();
      add_manifest(file, text, manifests, mode);
      if (prunes && manifests.objects.size() + manifests.errors.size() == known)
        manifests.errors.push_back(
            file + ": the file has no documents; to prune the resources that it defined, delete the file");
    }
    if (!is_directory) continue;
    const std::string directory = fs::weakly_canonical(path, ignored);
    for (std::size_t i = first; i < manifests.objects.size(); ++i) manifests.objects[i].directory = directory;
  }
  if (manifests.objects.empty() && manifests.errors.empty() && !prunes)
    manifests.warnings.emplace_back("the input has no resources; check the command or path that produced it");
  // The same object twice would be applied twice, each undoing the other.
  std::set<std::string> seen;
  for (const LoadedObject& object : manifests.objects) {
    if (!seen.insert(object.ns() + " " + object.title()).second) {
      manifests.errors.push_back(fmt::format("{}: document {}, line {}: {} is defined more than once",
                                             object.file, object.document.index, object.document.line,
                                             object.title()));
    }
  }
  return manifests;
}

}  // namespace penstock::cli
