#include "cli/decode/json_validator.h"

#include <algorithm>

#include <fmt/format.h>

#include "cli/decode/json_formats.h"
#include "cli/decode/json_scalars.h"

namespace penstock::decode {
namespace {

std::string either_of(std::span<const JsonValue> values) {
  constexpr std::size_t kShownMax = 10;
  std::string text;
  for (const JsonValue& one : values.first(std::min(values.size(), kShownMax)))
    text += (text.empty() ? "" : " or ") + brief_text(one);
  return values.size() > kShownMax ? text + " or ..." : text;
}

Matched<> check_json_type(const JsonRule& rule, const JsonValue& value) {
  constexpr std::string_view kNameByJsonKind[] = {"null", "boolean", "number", "string", "array", "object"};
  for (const JsonValue& type : one_or_many(*rule.argument)) {
    if (type.text == kNameByJsonKind[static_cast<int>(value.kind)]) return {};
    if (type.text != "integer" || !value.is_number()) continue;
    if (value.text.find_first_of(".eE") == std::string::npos) return {};
    if (rule.draft != JsonDraft::k4 && ExactNumber::parse(value.text)->is_integer()) return {};
  }
  return expected_at(value, "the type " + either_of(one_or_many(*rule.argument)));
}

Matched<> check_json_number(const JsonRule& rule, const JsonValue& value) {
  using enum JsonKeyword;
  const ExactNumber number = *ExactNumber::parse(value.text);
  const auto order = number.compare(rule.number);
  const auto expect = [&](const char* what) { return expected_at(value, what + brief_text(*rule.argument)); };
  if (rule.keyword == kMinimum && order < 0) return expect("at least ");
  if (rule.keyword == kMaximum && order > 0) return expect("at most ");
  if (rule.keyword == kExclusiveMinimum && order <= 0) return expect("more than ");
  if (rule.keyword == kExclusiveMaximum && order >= 0) return expect("less than ");
  if (rule.keyword == kMultipleOf && !number.is_multiple_of(rule.number)) return expect("a multiple of ");
  return {};
}

Matched<> check_json_size(const JsonRule& rule, const JsonValue& value) {
  const auto characters = std::ranges::count_if(value.text, [](char c) { return (c & 0xc0) != 0x80; });
  const std::size_t size = value.is_string() ? static_cast<std::size_t>(characters) : value.items.size();
  const std::uint64_t limit = *integer_of<std::uint64_t>(*rule.argument);
  if (rule.keyword == JsonKeyword::kMinSize ? size >= limit : size <= limit) return {};
  return mismatch_at(value, fmt::format("its size is {}, but {} is {}", size, rule.argument->name, limit));
}

class JsonValidator {
 public:
  explicit JsonValidator(const JsonRules& rules) : rules_(rules) {}

  base::Result<> validate(const JsonValue& value) {
    return budget_.finish(value, check(rules_.root(), value, 0));
  }

 private:
  using enum JsonKeyword;

  Matched<> check(const JsonValue& schema, const JsonValue& value, int depth) {
    TRY(budget_.spend(value, depth, 1 + value.items.size() / 4));
    if (schema.is_boolean() && !schema.is_true()) return mismatch_at(value, "the schema does not allow it");
    for (const JsonRule& rule : rules_.of(schema)) {
      if (!rule.applies_to || rule.applies_to == value.kind) TRY(apply(rule, value, depth + 1));
    }
    return {};
  }

  Matched<> apply(const JsonRule& rule, const JsonValue& value, int depth) {
    const JsonValue& argument = *rule.argument;
    switch (rule.keyword) {
      case kRef:
        return check(argument, value, depth);
      case kType:
        return check_json_type(rule, value);
      case kEnum:
        return check_allowed(rule, value);
      case kAllOf:
        for (const JsonValue& schema : argument.items) TRY(check(schema, value, depth));
        return {};
      case kAnyOf:
      case kOneOf:
        return check_alternatives(rule, value, depth);
      case kNot:
        if (!check(argument, value, depth)) return {};
        return mismatch_at(value, "it matches the schema under \"not\"");
      case kIf: {
        const JsonValue* branch = rule.schema->find(check(argument, value, depth) ? "then" : "else");
        return branch == nullptr ? Matched<>() : check(*branch, value, depth);
      }
      case kMinimum:
      case kMaximum:
      case kExclusiveMinimum:
      case kExclusiveMaximum:
      case kMultipleOf:
        return check_json_number(rule, value);
      case kMinSize:
      case kMaxSize:
        return check_json_size(rule, value);
      case kPattern:
      case kFormat:
        if (rule.keyword == kPattern ? matches(argument.text, value.text)
                                     : find_format_check(argument.text)(std::string(value.text)))
          return {};
        return expected_at(value, fmt::format("the {} {}", argument.name, brief_text(argument)));
      case kItems:
      case kAdditionalItems:
        return check_items(rule, value, depth);
      case kContains:
        return check_contains(rule, value, depth);
      case kUniqueItems:
        return argument.is_true() ? check_unique(value) : Matched<>();
      case kRequired:
        return check_required(argument, value);
      case kProperties:
      case kPatternProperties:
      case kAdditionalProperties:
      case kPropertyNames:
      case kDependencies:
        for (const JsonValue& field : value.items) TRY(check_field(rule, value, field, depth));
        return {};
      case kModifier:
        break;
    }
    return {};
  }

  bool matches(std::string_view pattern, std::string_view text) const {
    return RE2::PartialMatch({text.data(), text.size()}, rules_.pattern(pattern));
  }

  Matched<> check_allowed(const JsonRule& rule, const JsonValue& value) {
    const std::string text = canonical_text(value);
    TRY(budget_.spend(value, 0, text.size() / 8));
    if (rule.allowed.contains(text)) return {};
    if (value.is_array() || value.is_object())
      return mismatch_at(value, fmt::format("it differs from the schema's {}", rule.argument->name));
    return expected_at(
        value, rule.argument->name == "enum" ? either_of(rule.argument->items) : brief_text(*rule.argument));
  }

  Matched<> check_alternatives(const JsonRule& rule, const JsonValue& value, int depth) {
    bool has_match = false;
    std::optional<Mismatch> deepest;
    for (const JsonValue& schema : rule.argument->items) {
      Matched<> one = check(schema, value, depth);
      if (one && rule.keyword == kAnyOf) return {};
      if (one && std::exchange(has_match, true))
        return mismatch_at(value, "it matches more than one schema of oneOf");
      if (one) continue;
      if (!deepest || one.error().depth() > deepest->depth()) {
        deepest = std::move(one.error());
      } else if (deepest->depth() == value.depth && deepest->why.size() < 300) {
        deepest->why += "; or " + one.error().why;
      }
    }
    if (has_match) return {};
    return std::unexpected(deepest.value_or(Mismatch{&value, "the schema does not allow it"}));
  }

  Matched<> check_items(const JsonRule& rule, const JsonValue& array, int depth) {
    const JsonValue& argument = *rule.argument;
    if (argument.is_array()) {
      for (std::size_t i = 0; i < std::min(argument.items.size(), array.items.size()); ++i)
        TRY(check(argument.items[i], array.items[i], depth));
      return {};
    }
    const JsonValue* tuple = rule.schema->find(rule.keyword == kItems ? "prefixItems" : "items");
    const bool has_tuple = tuple != nullptr && tuple->is_array();
    if (!has_tuple && rule.keyword == kAdditionalItems) return {};
    for (std::size_t i = has_tuple ? tuple->items.size() : 0; i < array.items.size(); ++i)
      TRY(check(argument, array.items[i], depth));
    return {};
  }

  Matched<> check_contains(const JsonRule& rule, const JsonValue& array, int depth) {
    const auto limit = [&](const char* name, std::uint64_t fallback) {
      const JsonValue* given = rule.schema->find(name);
      return given == nullptr ? fallback : *integer_of<std::uint64_t>(*given);
    };
    std::uint64_t count = 0;
    for (const JsonValue& item : array.items) count += check(*rule.argument, item, depth) ? 1U : 0U;
    const bool has_enough = count >= limit("minContains", 1);
    if (has_enough && count <= limit("maxContains", UINT64_MAX)) return {};
    return mismatch_at(
        array, fmt::format("too {} items match \"contains\": {}", has_enough ? "many" : "few", count));
  }

  Matched<> check_unique(const JsonValue& array) {
    std::unordered_set<std::string> seen;
    for (const JsonValue& item : array.items) {
      const auto [text, is_new] = seen.insert(canonical_text(item));
      TRY(budget_.spend(item, 0, 1 + text->size() / 8));
      if (!is_new) return mismatch_at(item, "it repeats an earlier item, but uniqueItems is set");
    }
    return {};
  }

  Matched<> check_required(const JsonValue& names, const JsonValue& object) {
    TRY(budget_.spend(object, 0, names.items.size() / 4));
    for (const JsonValue& name : names.items) {
      if (object.find(name.text) == nullptr) return missing_at(object, name.text);
    }
    return {};
  }

  Matched<> check_field(const JsonRule& rule, const JsonValue& object, const JsonValue& field, int depth) {
    const JsonValue& argument = *rule.argument;
    if (rule.keyword == kProperties || rule.keyword == kDependencies) {
      const JsonValue* schema = argument.find(field.name);
      if (schema == nullptr) return {};
      if (schema->is_array()) return check_required(*schema, object);
      return check(*schema, rule.keyword == kProperties ? field : object, depth);
    }
    if (rule.keyword == kPropertyNames) {
      const JsonValue name{.kind = JsonKind::kString, .text = field.name};
      const Matched<> done = check(argument, name, depth);
      return done ? done : mismatch_at(field, "invalid name: " + done.error().why);
    }
    const JsonValue* patterns = rule.schema->find("patternProperties");
    for (std::size_t i = 0; patterns != nullptr && i < patterns->items.size(); ++i) {
      TRY(budget_.spend(object, 0, 1 + field.name.size() / 32));
      if (!matches(patterns->items[i].name, field.name)) continue;
      if (rule.keyword == kAdditionalProperties) return {};
      TRY(check(patterns->items[i], field, depth));
    }
    const JsonValue* declared = rule.schema->find("properties");
    if (rule.keyword == kPatternProperties || (declared != nullptr && declared->find(field.name) != nullptr))
      return {};
    return check(argument, field, depth);
  }

  const JsonRules& rules_;
  MatchBudget budget_;
};

}  // namespace

base::Result<> validate_json(const JsonRules& rules, const JsonValue& value) {
  return JsonValidator(rules).validate(value);
}

}  // namespace penstock::decode
