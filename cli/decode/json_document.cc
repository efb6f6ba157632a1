#include "cli/decode/json_document.h"

#include <algorithm>
#include <numeric>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/json_depth.h"
#include "base/json_string.h"
#include "base/text_decoding.h"

namespace penstock::decode {
namespace {

// Indexes a large object, and returns a field whose name occurs twice, if any.
const JsonValue* index_fields(JsonValue& object) {
  constexpr std::size_t kUnindexedMax = 24;
  if (object.items.size() <= kUnindexedMax) {
    for (const JsonValue& field : object.items) {
      if (object.find(field.name) != &field) return &field;
    }
    return nullptr;
  }
  const auto name_at = [&](std::uint32_t index) -> std::string_view { return object.items[index].name; };
  object.by_name.resize(object.items.size());
  std::iota(object.by_name.begin(), object.by_name.end(), 0U);
  std::ranges::sort(object.by_name, {}, name_at);
  const auto twice = std::ranges::adjacent_find(object.by_name, {}, name_at);
  return twice == object.by_name.end() ? nullptr : &object.items[*twice];
}

// Receives the events of nlohmann's parser.
class JsonTreeBuilder {
 public:
  bool null() { return add(JsonKind::kNull, "null"); }
  bool boolean(bool value) { return add(JsonKind::kBoolean, value ? "true" : "false"); }
  // The parser calls this only for a number with a minus sign.
  bool number_integer(std::int64_t value) {
    return add(JsonKind::kNumber, value == 0 ? "-0" : std::to_string(value));
  }
  bool number_unsigned(std::uint64_t value) { return add(JsonKind::kNumber, std::to_string(value)); }
  bool number_float(double, const std::string& text) { return add(JsonKind::kNumber, text); }
  bool string(const std::string& text) { return add(JsonKind::kString, text); }
  static bool binary(const nlohmann::json::binary_t&) { return false; }
  bool start_object(std::size_t) { return open(JsonKind::kObject); }
  bool start_array(std::size_t) { return open(JsonKind::kArray); }

  bool key(const std::string& name) {
    name_ = name;
    return true;
  }

  bool end_array() {
    const auto first = values_.begin() + starts_.back();
    starts_.pop_back();
    std::prev(first)->items.assign(std::move_iterator(first), std::move_iterator(values_.end()));
    values_.erase(first, values_.end());
    return true;
  }

  bool end_object() {
    end_array();
    const JsonValue* twice = index_fields(values_.back());
    return twice == nullptr ||
           stop(fmt::format("the field {} occurs twice", base::json_string(twice->name.substr(0, 100))));
  }

  bool parse_error(std::size_t position, const std::string&, const std::exception& error) {
    std::string_view what = error.what();
    what.remove_prefix(what.contains(" - ") ? what.find(" - ") + 3 : what.find(' ') + 1);
    return stop(fmt::format("invalid JSON at byte {}: {}", position,
                            base::replace_invalid_utf8(what.substr(0, 200))));
  }

  base::Result<JsonValue> build(std::string_view text) {
    values_.reserve(32);
    if (nlohmann::json::sax_parse(text, this)) return std::move(values_.front());
    return base::fail(base::Errc::kInvalidArgument, error_);
  }

 private:
  bool add(JsonKind kind, std::string text) {
    values_.emplace_back(kind, static_cast<int>(starts_.size()), std::move(text), std::exchange(name_, {}));
    return ++count_ <= kJsonValuesMax || stop("the JSON has more than a million values");
  }

  bool open(JsonKind kind) {
    if (std::ssize(starts_) > kNestingMax)
      return stop(fmt::format("the JSON is nested more than {} levels deep", kNestingMax));
    if (!add(kind, {})) return false;
    starts_.push_back(std::ssize(values_));
    return true;
  }

  bool stop(std::string why) {
    error_ = std::move(why);
    return false;
  }

  std::vector<JsonValue> values_;  // Each open array or object is followed by its items so far.
  std::vector<std::ptrdiff_t> starts_;
  std::string name_, error_;
  std::size_t count_ = 0;
};

}  // namespace

const JsonValue* JsonValue::find(std::string_view field) const {
  if (!is_object()) return nullptr;
  if (by_name.empty()) {
    for (const JsonValue& item : items) {
      if (item.name == field) return &item;
    }
    return nullptr;
  }
  const auto name_at = [this](std::uint32_t index) -> std::string_view { return items[index].name; };
  const auto found = std::ranges::lower_bound(by_name, field, {}, name_at);
  return found != by_name.end() && name_at(*found) == field ? &items[*found] : nullptr;
}

std::string_view JsonValue::string_at(std::string_view field) const {
  const JsonValue* found = find(field);
  return found != nullptr && found->is_string() ? std::string_view(found->text) : "";
}

base::Result<JsonValue> parse_json(std::string_view text) {
  if (text.size() > kDecodedBytesMax)
    return base::fail(base::Errc::kInvalidArgument,
                      fmt::format("the JSON exceeds {} MiB", kDecodedBytesMax >> 20));
  // The parser would take a zero byte for the end of the text.
  if (text.contains('\0'))
    return base::fail(base::Errc::kInvalidArgument,
                      "the JSON has a zero byte; if it is UTF-16, convert it to UTF-8");
  return JsonTreeBuilder().build(text);
}

base::Result<JsonValue> parse_json_leniently(std::string_view text) {
  base::Result<JsonValue> strict = parse_json(text);
  if (strict || base::is_json_deeper_than(text)) return strict;
  const auto json = nlohmann::json::parse(text, nullptr, false, /*ignore_comments=*/true);
  if (json.is_discarded()) return strict;
  return parse_json(json.dump());
}

void write_json(const JsonValue& value, JsonWriter& out) {
  // The parser has checked that strings are UTF-8.
  if (value.is_string()) return (void)out.string(value.text);
  if (!value.is_array() && !value.is_object()) return out.raw(value.text);
  out.raw(value.is_array() ? '[' : '{');
  for (const JsonValue& item : value.items) {
    out.next_item();
    if (value.is_object()) {
      (void)out.string(item.name);
      out.raw(':');
    }
    write_json(item, out);
  }
  out.raw(value.is_array() ? ']' : '}');
}

}  // namespace penstock::decode
