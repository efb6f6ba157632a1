#include "operator/resources/schema/manifest.h"

#include <optional>

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include "operator/kube/document/node.h"
#include "operator/kube/document/reader.h"
#include "operator/kube/object/object.h"

namespace penstock::resources {
namespace {

using base::Errc;
using base::fail;
using base::Result;

void erase_nulls(Json& value, bool is_pod_template) {
  if (!value.is_structured()) return;
  for (auto child = value.begin(); child != value.end();) {
    const std::string_view key = value.is_object() ? std::string_view(child.key()) : std::string_view();
    // An API server keeps the nulls in podTemplate.spec, which has no schema, and validation reports them.
    if (!is_pod_template || key != "spec") erase_nulls(*child, key == "podTemplate");
    child = value.is_object() && child->is_null() ? value.erase(child) : std::next(child);
  }
}

void replace_nulls_with_empty_strings(Json& parent, const char* name) {
  const auto strings = parent.find(name);
  if (strings == parent.end() || !strings->is_object()) return;
  for (Json& value : *strings) {
    if (value.is_null()) value = "";
  }
}

std::optional<FieldError> check_is_string(const std::string& path, const Json& value) {
  if (value.is_null() || value.is_string()) return std::nullopt;
  return FieldError{path, fmt::format("must be a string, but is {}{}", value.type_name(),
                                      value.is_primitive() ? ": put it in quotes" : "")};
}

// kubectl rejects these too. A namespace that is a number would otherwise be read as no namespace.
std::optional<FieldError> check_metadata_types(const Json& object) {
  const Json& metadata = kube::value_at(object, "/metadata");
  if (metadata.is_null()) return std::nullopt;
  if (!metadata.is_object()) return FieldError{"metadata", "must be a mapping"};
  for (const auto& [name, value] : metadata.items()) {
    const std::string path = "metadata." + name;
    if (name == "name" || name == "namespace") {
      if (auto error = check_is_string(path, value)) return error;
    } else if (name == "labels" || name == "annotations") {
      if (!value.is_object()) return FieldError{path, "must be a mapping"};
      for (const auto& [key, text] : value.items()) {
        if (auto error = check_is_string(path + "." + key, text)) return error;
      }
    }
  }
  return std::nullopt;
}

// Returns the kind or the apiVersion. The length is bounded because every item of a List may get a copy.
std::string_view type_member(const document::Node& node, std::string_view key) {
  constexpr std::size_t kTypeBytesMax = 512;
  const auto member = node.find(key);
  if (!member || !member->scalar.is_string()) return {};
  return std::string_view(member->scalar.get_ref<const std::string&>()).substr(0, kTypeBytesMax);
}

struct ManifestCollector {
  // `list` is the List that contains the node, if any.
  Result<> add(int index, const document::NodePtr& node, const document::Node* list) {
    ManifestDocument found{index, node->line, nullptr, node};
    const auto reject = [&found](const FieldError& error) {
      return fail(Errc::kInvalidArgument, describe(found, error));
    };
    if (node->type != document::Node::Type::kMapping)
      return reject({"", "expected a Kubernetes object with apiVersion, kind and metadata"});
    if (type_member(*node, "kind").ends_with("List") && node->members.contains("items")) {
      const auto items = node->find("items");
      if (!items) return {};
      if (items->type != document::Node::Type::kSequence) return reject({"items", "must be a list"});
      for (const auto& item : items->items) TRY(add(index, item, node.get()));
      return {};
    }
    if (documents.size() == document::kDocumentsMax) {
      return fail(Errc::kLimitExceeded, fmt::format("line {}: the number of objects exceeds the limit of {}",
                                                    node->line, document::kDocumentsMax));
    }
    found.object = std::make_shared<Json>(node->to_json());
    drop_null_fields(*found.object);
    if (const auto error = check_empty_config(*node)) return reject(*error);
    if (const auto error = check_metadata_types(*found.object)) return reject(*error);
    if (list != nullptr && !node->find("kind") && !node->find("apiVersion"))
      inherit_type(*list, *found.object);
    documents.push_back(std::move(found));
    return {};
  }

  // The items of a KafkaTopicList may omit their kind and apiVersion.
  static void inherit_type(const document::Node& list, Json& item) {
    const std::string_view kind = type_member(list, "kind");
    item["kind"] = kind.substr(0, kind.rfind("List"));
    item["apiVersion"] = type_member(list, "apiVersion");
  }

  std::optional<FieldError> check_empty_config(const document::Node& object) {
    const auto spec = object.find("spec");
    const auto config = spec ? spec->find("config") : nullptr;
    if (!config) return std::nullopt;
    for (const auto& [key, member] : config->members) {
      if (!member.value->is_null()) continue;
      if (mode == ManifestMode::kStrict) return FieldError{"spec.config." + key, "has no value"};
      if (warnings.size() < document::kWarningsMax)
        warnings.push_back(
            fmt::format("line {}: spec.config.{} has no value and is ignored", member.line, key));
    }
    return std::nullopt;
  }

  ManifestMode mode;
  std::vector<std::string> warnings;
  std::vector<ManifestDocument> documents{};
};

}  // namespace

int ManifestDocument::line_of(std::string_view path) const { return source ? source->line_of(path) : line; }

Result<std::vector<ManifestDocument>> parse_manifest(std::string_view text, ManifestMode mode,
                                                     std::vector<std::string>* warnings) {
  using document::DuplicateKeys;
  const auto duplicates = mode == ManifestMode::kStrict ? DuplicateKeys::kReject : DuplicateKeys::kLastWins;
  TRY_ASSIGN(document::Stream stream, document::read_stream(text, duplicates));
  ManifestCollector collector{mode, std::move(stream.warnings)};
  for (const document::Document& one : stream.documents) TRY(collector.add(one.index, one.root, nullptr));
  if (warnings != nullptr) *warnings = std::move(collector.warnings);
  return std::move(collector.documents);
}

std::string describe(const ManifestDocument& document, const FieldError& error) {
  return "document " + std::to_string(document.index) + ", line " +
         std::to_string(document.line_of(error.path)) + ", " + error.to_string();
}

void drop_null_fields(Json& object) {
  if (!object.is_object()) return;
  if (const auto metadata = object.find("metadata"); metadata != object.end()) {
    for (const char* name : {"labels", "annotations"}) replace_nulls_with_empty_strings(*metadata, name);
  }
  for (const char* name : {"data", "stringData", "binaryData"})
    replace_nulls_with_empty_strings(object, name);
  erase_nulls(object, false);
}

Result<Json> yaml_to_json(std::string_view text) {
  TRY_ASSIGN(const document::Stream stream, document::read_stream(text, document::DuplicateKeys::kReject));
  if (stream.documents.size() != 1) return fail(Errc::kInvalidArgument, "expected one YAML document");
  return stream.documents.front().root->to_json();
}

}  // namespace penstock::resources
