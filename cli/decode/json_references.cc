#include "cli/decode/json_references.h"

#include <charconv>
#include <filesystem>

#include <fmt/format.h>

#include "base/percent_decode.h"
#include "base/text.h"

namespace penstock::decode {
namespace {

bool has_uri_scheme(std::string_view uri) { return uri.find(':') < uri.find('/'); }

std::string resolve_uri(std::string_view base_uri, std::string_view relative) {
  if (has_uri_scheme(relative)) return std::string(relative);
  const std::size_t host = base_uri.find("://");
  const std::string origin(
      base_uri.substr(0, host == std::string_view::npos ? 0 : base_uri.find('/', host + 3)));
  const std::filesystem::path path =
      !origin.empty() && origin == base_uri ? "/" : base_uri.substr(origin.size());
  return origin + (path.parent_path() / relative).lexically_normal().string();
}

const JsonValue* follow_pointer(const JsonValue* value, std::string_view pointer) {
  for (const std::string_view step : base::split(pointer.substr(1), '/')) {
    const std::string name = base::replace_all(base::replace_all(std::string(step), "~1", "/"), "~0", "~");
    std::size_t index = SIZE_MAX;
    std::from_chars(name.data(), name.data() + name.size(), index);
    const bool is_item = value->is_array() && index < value->items.size() && name == std::to_string(index);
    value = is_item ? &value->items[index] : value->find(name);
    if (value == nullptr) break;
  }
  return value;
}

}  // namespace

base::Result<const JsonValue*> JsonReferences::load() {
  TRY_ASSIGN(const JsonValue* root, add_document("", source_.texts.back().text));
  if (root->is_object()) root_draft_ = draft_of(*root);
  for (std::size_t i = 0; i + 1 < source_.texts.size(); ++i)
    TRY(add_document(source_.texts[i].name, source_.texts[i].text));
  return root;
}

base::Result<const JsonValue*> JsonReferences::add_document(const std::string& uri, const std::string& text) {
  auto parsed = parse_json_leniently(text);
  if (!parsed) return base::fail(parsed.error().context(uri.empty() ? source_.texts.back().name : uri));
  const JsonValue& document = documents_.emplace_back(std::move(*parsed)).root();
  const auto entry = by_uri_.emplace(uri.substr(0, uri.find('#')), &document).first;
  TRY(index(document, {entry->first, &document, root_draft_}, Role::kSchema));
  return &document;
}

base::Result<> JsonReferences::declare(const JsonValue& schema, Scope& scope) {
  if (const std::string_view draft = schema.string_at("$schema"); !draft.empty()) {
    if (draft.contains("draft-03"))
      return base::fail(base::Errc::kInvalidArgument, "JSON Schema draft 3 is not supported");
    scope.draft = draft.contains("draft-0") ? JsonDraft::k6Or7 : JsonDraft::kLater;
    if (draft.contains("draft-04")) scope.draft = JsonDraft::k4;
  }
  const std::string_view id = schema.string_at(scope.draft == JsonDraft::k4 ? "id" : "$id");
  const std::size_t hash = id.find('#');
  const bool is_ignored =
      scope.draft != JsonDraft::kLater && schema.depth > 0 && schema.find("$ref") != nullptr;
  if (!id.empty() && hash != 0 && !is_ignored) {
    const std::string uri = resolve_uri(scope.uri, id.substr(0, hash));
    if (uri.size() > kSchemaNameBytesMax)
      return base::fail(base::Errc::kInvalidArgument,
                        fmt::format("an $id of the JSON schema exceeds {} bytes", kSchemaNameBytesMax));
    scope.uri = by_uri_.emplace(uri, &schema).first->first;
    scope.resource = &schema;
  }
  const std::string_view fragment = hash == std::string_view::npos ? "" : id.substr(hash + 1);
  for (const std::string_view anchor :
       {fragment, schema.string_at("$anchor"), schema.string_at("$dynamicAnchor")}) {
    if (!anchor.empty()) anchors_[{scope.resource, anchor}] = &schema;
  }
  return {};
}

base::Result<> JsonReferences::index(const JsonValue& value, Scope scope, Role role) {
  if (value.is_object() && role == Role::kSchema) TRY(declare(value, scope));
  if (value.is_object()) scopes_[&value] = scope;
  for (const JsonValue& item : value.items) {
    const std::string_view name = role == Role::kSchema ? item.name : "";
    const bool is_data =
        role == Role::kData || name == "enum" || name == "const" || name == "default" || name == "examples";
    const bool is_map = name == "properties" || name == "patternProperties" || name == "definitions" ||
                        name == "$defs" || name.starts_with("dependen");
    const Role of_schemas = is_map ? Role::kSchemasByName : Role::kSchema;
    TRY(index(item, scope, is_data ? Role::kData : of_schemas));
  }
  return {};
}

base::Result<const JsonValue*> JsonReferences::find_document(std::string_view base_uri,
                                                             const std::string& name) {
  // A registry names a reference as the $ref spells it, whatever the schema's $id is.
  for (const std::string& uri : {resolve_uri(base_uri, name), name}) {
    if (const auto found = by_uri_.find(uri); found != by_uri_.end()) return found->second;
    const auto text = source_.find_import && !has_uri_scheme(uri) ? source_.find_import(uri) : std::nullopt;
    if (!text) continue;
    if (documents_.size() < kSchemaTextsMax && (bytes_ += text->size()) <= kSchemaBytesMax)
      return add_document(uri, *text);
    return base::fail(base::Errc::kInvalidArgument,
                      fmt::format("the schema and its references exceed {} files or {} MiB", kSchemaTextsMax,
                                  kSchemaBytesMax >> 20));
  }
  return nullptr;
}

base::Result<const JsonValue*> JsonReferences::resolve(const JsonValue& schema, std::string_view reference) {
  const Scope scope = scopes_.at(&schema);
  const std::string name(reference.substr(0, reference.find('#')));
  const JsonValue* target = scope.resource;
  if (!name.empty()) {
    TRY_ASSIGN(target, find_document(scope.uri, name));
  }
  if (target != nullptr && reference.size() > name.size() + 1) {
    const std::string_view written = reference.substr(name.size() + 1);
    const std::string fragment = base::percent_decode(written).value_or(std::string(written));
    if (fragment.starts_with('/')) {
      target = follow_pointer(target, fragment);
    } else {
      const auto anchor = anchors_.find({target, fragment});
      target = anchor == anchors_.end() ? nullptr : anchor->second;
    }
  }
  if (target != nullptr) return target;
  return base::fail(
      base::Errc::kInvalidArgument,
      fmt::format("the $ref \"{:.200}\" is not in the JSON schema or its references", reference));
}

}  // namespace penstock::decode
