#include "cli/decode/json_rules.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/json_string.h"
#include "cli/decode/json_formats.h"
#include "cli/decode/json_scalars.h"

namespace penstock::decode {
namespace {

enum class ArgumentShape {
  kAny,
  kArray,
  kBoolean,
  kString,
  kStrings,
  kTypes,
  kNumber,
  kBound,
  kCount,
  kSchema,
  kSchemas,
  kSchemaOrSchemas,
  kSchemasByName,
  kDependencies
};

struct KeywordSpec {
  std::string_view name;
  JsonKeyword keyword;
  ArgumentShape shape;
  std::optional<JsonKind> applies_to{};
};

constexpr KeywordSpec kKeywordSpecs[] = {
    {"$ref", JsonKeyword::kRef, ArgumentShape::kString},
    {"type", JsonKeyword::kType, ArgumentShape::kTypes},
    {"enum", JsonKeyword::kEnum, ArgumentShape::kArray},
    {"const", JsonKeyword::kEnum, ArgumentShape::kAny},
    {"allOf", JsonKeyword::kAllOf, ArgumentShape::kSchemas},
    {"anyOf", JsonKeyword::kAnyOf, ArgumentShape::kSchemas},
    {"oneOf", JsonKeyword::kOneOf, ArgumentShape::kSchemas},
    {"not", JsonKeyword::kNot, ArgumentShape::kSchema},
    {"if", JsonKeyword::kIf, ArgumentShape::kSchema},
    {"then", JsonKeyword::kModifier, ArgumentShape::kSchema},
    {"else", JsonKeyword::kModifier, ArgumentShape::kSchema},
    {"minimum", JsonKeyword::kMinimum, ArgumentShape::kNumber, JsonKind::kNumber},
    {"maximum", JsonKeyword::kMaximum, ArgumentShape::kNumber, JsonKind::kNumber},
    {"exclusiveMinimum", JsonKeyword::kExclusiveMinimum, ArgumentShape::kBound, JsonKind::kNumber},
    {"exclusiveMaximum", JsonKeyword::kExclusiveMaximum, ArgumentShape::kBound, JsonKind::kNumber},
    {"multipleOf", JsonKeyword::kMultipleOf, ArgumentShape::kNumber, JsonKind::kNumber},
    {"minLength", JsonKeyword::kMinSize, ArgumentShape::kCount, JsonKind::kString},
    {"maxLength", JsonKeyword::kMaxSize, ArgumentShape::kCount, JsonKind::kString},
    {"pattern", JsonKeyword::kPattern, ArgumentShape::kString, JsonKind::kString},
    {"format", JsonKeyword::kFormat, ArgumentShape::kString, JsonKind::kString},
    {"minItems", JsonKeyword::kMinSize, ArgumentShape::kCount, JsonKind::kArray},
    {"maxItems", JsonKeyword::kMaxSize, ArgumentShape::kCount, JsonKind::kArray},
    {"items", JsonKeyword::kItems, ArgumentShape::kSchemaOrSchemas, JsonKind::kArray},
    {"prefixItems", JsonKeyword::kItems, ArgumentShape::kSchemas, JsonKind::kArray},
    {"additionalItems", JsonKeyword::kAdditionalItems, ArgumentShape::kSchema, JsonKind::kArray},
    {"contains", JsonKeyword::kContains, ArgumentShape::kSchema, JsonKind::kArray},
    {"minContains", JsonKeyword::kModifier, ArgumentShape::kCount},
    {"maxContains", JsonKeyword::kModifier, ArgumentShape::kCount},
    {"uniqueItems", JsonKeyword::kUniqueItems, ArgumentShape::kBoolean, JsonKind::kArray},
    {"minProperties", JsonKeyword::kMinSize, ArgumentShape::kCount, JsonKind::kObject},
    {"maxProperties", JsonKeyword::kMaxSize, ArgumentShape::kCount, JsonKind::kObject},
    {"properties", JsonKeyword::kProperties, ArgumentShape::kSchemasByName, JsonKind::kObject},
    {"patternProperties", JsonKeyword::kPatternProperties, ArgumentShape::kSchemasByName, JsonKind::kObject},
    {"additionalProperties", JsonKeyword::kAdditionalProperties, ArgumentShape::kSchema, JsonKind::kObject},
    {"propertyNames", JsonKeyword::kPropertyNames, ArgumentShape::kSchema, JsonKind::kObject},
    {"required", JsonKeyword::kRequired, ArgumentShape::kStrings, JsonKind::kObject},
    {"dependencies", JsonKeyword::kDependencies, ArgumentShape::kDependencies, JsonKind::kObject},
    {"dependentRequired", JsonKeyword::kDependencies, ArgumentShape::kDependencies, JsonKind::kObject},
    {"dependentSchemas", JsonKeyword::kDependencies, ArgumentShape::kSchemasByName, JsonKind::kObject},
};

bool is_among(std::string_view name, std::initializer_list<std::string_view> names) {
  return std::ranges::find(names, name) != names.end();
}

bool is_unsupported_assertion(std::string_view name) {
  return is_among(name, {"unevaluatedProperties", "unevaluatedItems", "$dynamicRef", "$recursiveRef"});
}

bool is_annotation(std::string_view name) {
  return name.starts_with("connect.") || name.starts_with("confluent:") ||
         is_among(name, {"$schema", "$id", "id", "$anchor", "$dynamicAnchor", "$recursiveAnchor", "$comment",
                         "$defs", "definitions", "title", "description", "default", "examples", "deprecated",
                         "readOnly", "writeOnly", "javaType"});
}

// Adds the schemas within the argument to `schemas`.
bool has_argument_shape(const JsonValue& argument, ArgumentShape shape,
                        std::vector<const JsonValue*>& schemas) {
  using enum ArgumentShape;
  const auto all_have = [&](ArgumentShape of_items) {
    return std::ranges::all_of(argument.items, [&](const JsonValue& item) {
      return has_argument_shape(item, shape == kDependencies && item.is_array() ? kStrings : of_items,
                                schemas);
    });
  };
  switch (shape) {
    case kAny:
      return true;
    case kArray:
      return argument.is_array();
    case kBoolean:
      return argument.is_boolean();
    case kString:
      return argument.is_string();
    case kStrings:
      return argument.is_array() && all_have(kString);
    case kTypes:
      return std::ranges::all_of(one_or_many(argument), [](const JsonValue& type) {
        return type.is_string() &&
               is_among(type.text, {"null", "boolean", "number", "integer", "string", "array", "object"});
      });
    case kNumber:
      return argument.is_number();
    case kBound:
      return argument.is_number() || argument.is_boolean();
    case kCount:
      return argument.is_number() && integer_of<std::uint64_t>(argument).has_value();
    case kSchema:
      schemas.push_back(&argument);
      return argument.is_object() || argument.is_boolean();
    case kSchemas:
      return argument.is_array() && all_have(kSchema);
    case kSchemaOrSchemas:
      return has_argument_shape(argument, argument.is_array() ? kSchemas : kSchema, schemas);
    case kSchemasByName:
    case kDependencies:
      return argument.is_object() && all_have(kSchema);
  }
  return false;
}

std::unexpected<base::Error> uncheckable(std::string_view what) {
  return base::fail(base::Errc::kUnsupported, fmt::format("cannot check the JSON Schema keyword {}", what));
}

// RE2 has another syntax for a code point.
std::string re2_syntax_of(std::string_view pattern) {
  std::string converted;
  for (std::size_t at = 0; at < pattern.size();) {
    if (pattern.substr(at).starts_with("\\u")) {
      converted += fmt::format("\\x{{{}}}", pattern.substr(at + 2, 4));
      at += 6;
      continue;
    }
    const std::size_t size = pattern[at] == '\\' ? 2 : 1;
    converted += pattern.substr(at, size);
    at += size;
  }
  return converted;
}

}  // namespace

bool is_json_assertion(std::string_view name) {
  return is_unsupported_assertion(name) ||
         std::ranges::find(kKeywordSpecs, name, &KeywordSpec::name) != std::end(kKeywordSpecs);
}

std::string canonical_text(const JsonValue& value) {
  if (value.is_string()) return base::json_string(value.text);
  if (const auto number = ExactNumber::parse(value.text))
    return fmt::format("{}0{}e{}", number->is_negative ? "-" : "", number->digits, number->exponent);
  if (!value.is_array() && !value.is_object()) return std::string(value.text);
  std::vector<std::string> items;
  for (const JsonValue& item : value.items)
    items.push_back(base::json_string(item.name) + canonical_text(item));
  if (value.is_array()) return fmt::format("[{}]", fmt::join(items, ","));
  std::ranges::sort(items);
  return fmt::format("{{{}}}", fmt::join(items, ","));
}

base::Result<> JsonRules::compile() {
  TRY_ASSIGN(root_, references_.load());
  for (pending_ = {root_}; !pending_.empty();) {
    const JsonValue& schema = *pending_.back();
    pending_.pop_back();
    if (!rules_.try_emplace(&schema).second) continue;
    if (!schema.is_object() && !schema.is_boolean())
      return base::fail(base::Errc::kInvalidArgument,
                        "invalid JSON schema: expected an object, but got " + brief_text(schema));
    for (const JsonValue& argument : schema.items) TRY(add_keyword(schema, argument));
  }
  return {};
}

base::Result<> JsonRules::add_keyword(const JsonValue& schema, const JsonValue& argument) {
  const std::string_view name = argument.name;
  if (is_annotation(name)) return {};
  if (is_unsupported_assertion(name)) return argument.is_true() ? base::Result<>() : uncheckable(name);
  const JsonDraft draft = references_.draft_of(schema);
  const auto* spec = std::ranges::find(kKeywordSpecs, name, &KeywordSpec::name);
  if (spec == std::end(kKeywordSpecs)) {
    unchecked_.insert(base::json_string(name.substr(0, 80)));
  } else if (draft != JsonDraft::kLater && name != "$ref" && schema.find("$ref") != nullptr) {
    // These drafts require a validator to ignore it.
    unchecked_.insert(fmt::format("\"{}\" next to $ref", name));
  } else if (!has_argument_shape(argument, spec->shape, pending_)) {
    return base::fail(base::Errc::kInvalidArgument,
                      fmt::format("invalid JSON schema: the keyword {} has an invalid value: {}", name,
                                  brief_text(argument)));
  } else if (spec->keyword == JsonKeyword::kFormat && find_format_check(argument.text) == nullptr) {
    unchecked_.insert("format " + brief_text(argument));
  } else {
    JsonRule rule{spec->keyword, spec->applies_to, &schema, &argument, draft};
    TRY(complete(rule));
    rules_[&schema].push_back(std::move(rule));
  }
  return {};
}

base::Result<> JsonRules::complete(JsonRule& rule) {
  using enum JsonKeyword;
  const JsonValue& argument = *rule.argument;
  if (argument.is_number()) rule.number = *ExactNumber::parse(argument.text);
  switch (rule.keyword) {
    case kRef: {
      TRY_ASSIGN(rule.argument, references_.resolve(*rule.schema, argument.text));
      pending_.push_back(rule.argument);
      return {};
    }
    case kEnum:
      for (const JsonValue& one : argument.name == "enum" ? one_or_many(argument) : std::span(&argument, 1))
        rule.allowed.insert(canonical_text(one));
      return {};
    case kExclusiveMinimum:
    case kExclusiveMaximum:
      // In draft 4, this is a boolean that modifies the inclusive bound.
      if (argument.is_boolean()) rule.keyword = kModifier;
      return {};
    case kMinimum:
    case kMaximum: {
      const JsonValue* exclusive =
          rule.schema->find(rule.keyword == kMinimum ? "exclusiveMinimum" : "exclusiveMaximum");
      if (exclusive != nullptr && exclusive->is_true())
        rule.keyword = rule.keyword == kMinimum ? kExclusiveMinimum : kExclusiveMaximum;
      return {};
    }
    case kMultipleOf:
      if (!rule.number.digits.empty() && rule.number.digits.size() <= ExactNumber::kDivisorDigitsMax)
        return {};
      return uncheckable("multipleOf with the value " + brief_text(argument));
    case kPattern:
      return add_pattern(argument.text);
    case kPatternProperties:
      for (const JsonValue& one : argument.items) TRY(add_pattern(one.name));
      return {};
    default:
      return {};
  }
}

base::Result<> JsonRules::add_pattern(std::string_view text) {
  constexpr std::size_t kPatternsMax = 1000;
  RE2::Options options(RE2::Quiet);
  options.set_max_mem(1 << 20);
  const RE2& compiled = patterns_.try_emplace(text, re2_syntax_of(text), options).first->second;
  if (!compiled.ok())
    return uncheckable(
        fmt::format("pattern, because RE2 rejects \"{:.200}\": {:.200}", text, compiled.error()));
  if (patterns_.size() > kPatternsMax)
    return uncheckable(fmt::format("pattern with more than {} different values", kPatternsMax));
  return {};
}

}  // namespace penstock::decode
