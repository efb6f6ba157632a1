#include "cli/decode/json_document.h"

#include <algorithm>
#include <array>
#include <numeric>
#include <unordered_set>
#include <vector>

#include <fmt/format.h>

#include "base/json_string.h"

namespace penstock::decode {
namespace {

// Returns a field whose name occurs twice, if any.
const JsonValue* find_repeated_field(const JsonValue& object) {
  if (object.by_name != nullptr) {
    const std::span by_name(object.by_name, object.items.size());
    const auto twice = std::ranges::adjacent_find(
        by_name, {}, [&](std::uint32_t index) { return object.items[index].name; });
    return twice == by_name.end() ? nullptr : &object.items[*twice];
  }
  // Each name sets one bit, so most names need no comparison with the others.
  std::uint64_t seen = 0;
  for (const JsonValue& field : object.items) {
    const std::string_view name = field.name;
    const std::size_t hash = name.empty() ? 0 : name.size() + static_cast<std::size_t>(name.back() * 5);
    const std::uint64_t bit = std::uint64_t{1} << hash % 64;
    if ((seen & bit) != 0 && object.find(name) != &field) return &field;
    seen |= bit;
  }
  return nullptr;
}

class JsonTreeBuilder final : public JsonHandler {
 public:
  // The first block of memory holds the whole document of a typical record.
  JsonTreeBuilder(std::string_view text, bool is_lenient)
      : text_(text),
        is_lenient_(is_lenient),
        memory_(std::make_unique<std::pmr::monotonic_buffer_resource>(
            text.size() + std::min<std::size_t>(text.size() * 5, 16 << 10) + 2 * sizeof(JsonValue))) {
    values_.reserve(kInlineValues);
  }

  base::Result<JsonDocument> build() {
    // The root has the depth 0.
    const JsonSyntax syntax{.depth_max = kNestingMax + 1, .allows_comments = is_lenient_};
    const auto read =
        read_json(text_, allocate<char>(text_.size() + kJsonPaddingBytes).data(), syntax, *this);
    if (read) {
      const JsonValue& root = keep(values_).front();
      return JsonDocument(std::move(memory_), root);
    }
    return base::fail(base::Errc::kInvalidArgument, message_of(read.error()));
  }

  bool scalar(JsonKind kind, std::string_view text) override {
    JsonValue& value = std::exchange(is_after_key_, false) ? values_.back() : values_.emplace_back();
    value.kind = kind;
    value.depth = depth_;
    value.text = text;
    return ++count_ <= kJsonValuesMax || stop("the JSON has more than a million values");
  }

  bool key(std::string_view name) override {
    values_.emplace_back().name = name;
    is_after_key_ = true;
    return true;
  }

  bool open(JsonKind kind) override {
    if (!scalar(kind, {})) return false;
    starts_[static_cast<std::size_t>(depth_++)] = static_cast<std::uint32_t>(values_.size());
    return true;
  }

  bool close() override {
    const std::size_t start = starts_[static_cast<std::size_t>(--depth_)];
    JsonValue& parent = values_[start - 1];
    std::span<JsonValue> items = std::span(values_).subspan(start);
    if (is_lenient_ && parent.is_object()) items = keep_last_of_each_name(items);
    parent.items = keep(items);
    values_.resize(start);
    if (!parent.is_object()) return true;
    index_if_large(parent);
    const JsonValue* twice = find_repeated_field(parent);
    return twice == nullptr ||
           stop(fmt::format("the field {} occurs twice", base::json_string(twice->name.substr(0, 100))));
  }

 private:
  static constexpr std::size_t kInlineValues = 64;

  static std::span<JsonValue> keep_last_of_each_name(std::span<JsonValue> fields) {
    std::unordered_set<std::string_view> names;
    std::size_t first = fields.size();
    for (std::size_t i = fields.size(); i-- > 0;) {
      if (names.insert(fields[i].name).second) fields[--first] = fields[i];
    }
    return fields.subspan(first);
  }

  template <typename T>
  std::span<T> allocate(std::size_t count) {
    return {static_cast<T*>(memory_->allocate(count * sizeof(T), alignof(T))), count};
  }

  std::span<const JsonValue> keep(std::span<const JsonValue> values) {
    if (values.empty()) return {};
    const std::span<JsonValue> kept = allocate<JsonValue>(values.size());
    std::uninitialized_copy_n(values.data(), values.size(), kept.data());
    return kept;
  }

  void index_if_large(JsonValue& object) {
    constexpr std::size_t kUnindexedMax = 24;
    if (object.items.size() <= kUnindexedMax) return;
    const std::span<std::uint32_t> by_name = allocate<std::uint32_t>(object.items.size());
    std::iota(by_name.begin(), by_name.end(), 0U);
    std::ranges::sort(by_name, {}, [&](std::uint32_t index) { return object.items[index].name; });
    object.by_name = by_name.data();
  }

  bool stop(std::string why) {
    stop_reason_ = std::move(why);
    return false;
  }

  std::string message_of(const JsonError& error) const {
    if (text_.contains('\0')) return "the JSON has a zero byte; if it is UTF-16, convert it to UTF-8";
    if (error.cause == JsonError::Cause::kStopped) return stop_reason_;
    if (error.cause == JsonError::Cause::kTooDeep)
      return fmt::format("the JSON is nested more than {} levels deep", kNestingMax);
    return error.describe(text_);
  }

  const std::string_view text_;
  const bool is_lenient_;
  std::unique_ptr<std::pmr::monotonic_buffer_resource> memory_;
  alignas(JsonValue) std::array<std::byte, kInlineValues * sizeof(JsonValue)> inline_bytes_;
  std::pmr::monotonic_buffer_resource scratch_{inline_bytes_.data(), inline_bytes_.size()};
  // Each open array or object is followed by its items so far.
  std::pmr::vector<JsonValue> values_{&scratch_};
  std::array<std::uint32_t, kNestingMax + 1> starts_{};
  int depth_ = 0;
  std::size_t count_ = 0;
  bool is_after_key_ = false;
  std::string stop_reason_;
};

base::Result<JsonDocument> build_json_document(std::string_view text, bool is_lenient) {
  if (text.size() <= kDecodedBytesMax) return JsonTreeBuilder(text, is_lenient).build();
  return base::fail(base::Errc::kInvalidArgument,
                    fmt::format("the JSON exceeds {} MiB", kDecodedBytesMax >> 20));
}

}  // namespace

const JsonValue* JsonValue::find(std::string_view field) const {
  if (!is_object()) return nullptr;
  if (by_name == nullptr) {
    for (const JsonValue& item : items) {
      if (item.name == field) return &item;
    }
    return nullptr;
  }
  const std::span indexes(by_name, items.size());
  const auto name_at = [this](std::uint32_t index) { return items[index].name; };
  const auto found = std::ranges::lower_bound(indexes, field, {}, name_at);
  return found != indexes.end() && name_at(*found) == field ? &items[*found] : nullptr;
}

std::string_view JsonValue::string_at(std::string_view field) const {
  const JsonValue* found = find(field);
  return found != nullptr && found->is_string() ? found->text : "";
}

base::Result<JsonDocument> parse_json(std::string_view text) {
  return build_json_document(text, /*is_lenient=*/false);
}

base::Result<JsonDocument> parse_json_leniently(std::string_view text) {
  return build_json_document(text, /*is_lenient=*/true);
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
