// Holds the documents of a JSON schema, and resolves each $ref among them. It never fetches a URL.
//
// Source:   JSON Schema Core, draft 4 to 2020-12.
// Bounds:   those of schema.h.
// Lifetime: the source outlives it, and it owns the values that it returns.
// Threads:  one.
// Errors:   kInvalidArgument.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "cli/decode/json_document.h"
#include "cli/decode/schema.h"

namespace penstock::decode {

enum class JsonDraft { k4, k6Or7, kLater };

class JsonReferences {
 public:
  explicit JsonReferences(const SchemaSource& source) : source_(source), bytes_(source_bytes(source)) {}

  // Parses the source's texts, and returns the root schema.
  base::Result<const JsonValue*> load();
  // In these two functions, `schema` is an object of one of the documents.
  base::Result<const JsonValue*> resolve(const JsonValue& schema, std::string_view reference);
  JsonDraft draft_of(const JsonValue& schema) const { return scopes_.at(&schema).draft; }

 private:
  struct Scope {
    std::string_view uri;  // This is a key of by_uri_.
    const JsonValue* resource = nullptr;
    JsonDraft draft = JsonDraft::kLater;
  };
  // Only a schema can declare an ID. The values of "properties" are schemas, and those of "enum" are data.
  enum class Role { kSchema, kSchemasByName, kData };

  base::Result<const JsonValue*> add_document(const std::string& uri, const std::string& text);
  base::Result<> index(const JsonValue& value, Scope scope, Role role);
  base::Result<> declare(const JsonValue& schema, Scope& scope);
  // Returns null if there is no such document.
  base::Result<const JsonValue*> find_document(std::string_view base_uri, const std::string& name);

  const SchemaSource& source_;
  std::size_t bytes_;
  JsonDraft root_draft_ = JsonDraft::kLater;
  std::vector<JsonDocument> documents_;
  std::map<std::string, const JsonValue*> by_uri_;
  std::map<std::pair<const JsonValue*, std::string_view>, const JsonValue*> anchors_;
  std::map<const JsonValue*, Scope> scopes_;
};

}  // namespace penstock::decode
