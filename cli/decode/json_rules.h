// Compiles a JSON schema into the rules that validate_json() applies.
//
// No keyword is ignored silently. A standard assertion that cannot be checked is an error. A keyword or
// format that the standard lets a validator ignore is listed, unless it is known to be an annotation.
//
// Source:   JSON Schema Validation, draft 4 to 2020-12.
// Bounds:   1,000 different patterns, each of up to 1 MiB when compiled.
// Lifetime: the source outlives it.
// Threads:  any, after compile().
#pragma once

#include <set>
#include <unordered_map>
#include <unordered_set>

#include <re2/re2.h>

#include "cli/decode/exact_number.h"
#include "cli/decode/json_references.h"

namespace penstock::decode {

enum class JsonKeyword {
  kRef,
  kType,
  kEnum,
  kAllOf,
  kAnyOf,
  kOneOf,
  kNot,
  kIf,
  kMinimum,
  kMaximum,
  kExclusiveMinimum,
  kExclusiveMaximum,
  kMultipleOf,
  kMinSize,
  kMaxSize,
  kPattern,
  kFormat,
  kItems,
  kAdditionalItems,
  kContains,
  kUniqueItems,
  kProperties,
  kPatternProperties,
  kAdditionalProperties,
  kPropertyNames,
  kRequired,
  kDependencies,
  kModifier,  // Another keyword reads this one, as "if" reads "then".
};

struct JsonRule {
  JsonKeyword keyword;
  std::optional<JsonKind> applies_to;
  const JsonValue* schema;    // This object has the keyword.
  const JsonValue* argument;  // This is the keyword's value, or the target of a $ref.
  JsonDraft draft;
  ExactNumber number{};
  std::unordered_set<std::string> allowed{};  // These are the canonical texts of an enum or a const.
};

// Returns whether the name is a standard keyword that constrains a value.
bool is_json_assertion(std::string_view name);

// Two values have the same text exactly if JSON Schema considers them equal.
std::string canonical_text(const JsonValue& value);

// Returns the items of an array, or else the value itself.
inline std::span<const JsonValue> one_or_many(const JsonValue& value) {
  return value.is_array() ? value.items : std::span(&value, 1);
}

class JsonRules {
 public:
  explicit JsonRules(const SchemaSource& source) : references_(source) {}

  // ERRORS: kInvalidArgument, kUnsupported.
  base::Result<> compile();

  const JsonValue& root() const { return *root_; }
  const std::vector<JsonRule>& of(const JsonValue& schema) const { return rules_.at(&schema); }
  const RE2& pattern(std::string_view text) const { return patterns_.at(text); }
  const std::set<std::string>& unchecked() const { return unchecked_; }

 private:
  base::Result<> add_keyword(const JsonValue& schema, const JsonValue& argument);
  base::Result<> complete(JsonRule& rule);
  base::Result<> add_pattern(std::string_view text);

  JsonReferences references_;
  const JsonValue* root_ = nullptr;
  std::vector<const JsonValue*> pending_;
  std::unordered_map<const JsonValue*, std::vector<JsonRule>> rules_;
  std::map<std::string_view, RE2> patterns_;
  std::set<std::string> unchecked_;
};

}  // namespace penstock::decode
