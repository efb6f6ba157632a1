#include "cli/decode/record_filter.h"

#include <array>

#include <re2/re2.h>

#include "base/json_depth.h"
#include "base/json_string.h"
#include "base/text.h"
#include "cli/decode/json_reader.h"

namespace penstock::decode {
namespace {

constexpr JsonSyntax kFilterSyntax{.depth_max = base::kJsonDepthMax};

// Holds the value of a JSON text that is a single scalar.
struct JsonScalar final : JsonHandler {
  // Returns false if the text is anything else.
  bool read(std::string_view json) { return read_json(json, {.depth_max = 0}, *this).has_value(); }

  bool scalar(JsonKind its_kind, std::string_view its_text) override {
    kind = its_kind;
    text = its_text;
    return true;
  }

  JsonKind kind = JsonKind::kNull;
  std::string text;
};

}  // namespace

class FieldFilter::Matcher final : public JsonHandler {
 public:
  explicit Matcher(const FieldFilter& filter) : filter_(filter) {}

  bool has_matched() const { return has_matched_; }

  bool scalar(JsonKind kind, std::string_view text) override {
    has_matched_ = matched_bytes_ == filter_.path_.size() && is_wanted(kind, text);
    return !has_matched_;
  }

  bool key(std::string_view name) override {
    const std::size_t parent = parents_[depth_ - 1];
    matched_bytes_ = kOffPath;
    if (parent == kOffPath) return true;
    const std::string_view rest = std::string_view(filter_.path_).substr(parent);
    if (rest.size() > name.size() && rest[name.size()] == '.' && rest.starts_with(name))
      matched_bytes_ = parent + name.size() + 1;
    return true;
  }

  bool open(JsonKind) override {
    parents_[depth_++] = matched_bytes_;
    return true;
  }

  bool close() override {
    matched_bytes_ = parents_[--depth_];
    return true;
  }

 private:
  static constexpr std::size_t kOffPath = std::string_view::npos;

  bool is_wanted(JsonKind kind, std::string_view text) const {
    if (kind == JsonKind::kString) return text == filter_.unquoted_;
    if (kind != JsonKind::kNumber) return text == filter_.literal_;
    // A double would round long IDs and decimals.
    const auto value = filter_.number_ ? ExactNumber::parse(text) : std::nullopt;
    return value && std::is_eq(value->compare(*filter_.number_));
  }

  const FieldFilter& filter_;
  std::size_t matched_bytes_ = 0;  // This much of the path leads to the current value, unless it is kOffPath.
  std::array<std::size_t, kFilterSyntax.depth_max> parents_;
  std::size_t depth_ = 0;
  bool has_matched_ = false;
};

base::Result<FieldFilter> FieldFilter::parse(std::string_view text) {
  const std::size_t equals = text.find('=');
  std::string_view path = base::trim(text.substr(0, equals));
  // JSONPath and jq start a path like this.
  if (path.starts_with("$.") || path.starts_with('.')) path.remove_prefix(path.find('.') + 1);
  // Another operator, such as != or ==, would silently match nothing.
  if (equals == std::string_view::npos || path.empty() || std::string_view("!<>").contains(path.back()) ||
      text.substr(equals).starts_with("=="))
    return base::fail(base::Errc::kInvalidArgument,
                      "Invalid field filter. Use PATH=VALUE, as in address.city=Paris.");
  static const RE2 kIndex(R"(\[[^\]]*\])");
  if (std::string plain(path); RE2::GlobalReplace(&plain, kIndex, "") > 0)
    return base::fail(
        base::Errc::kInvalidArgument,
        "Invalid field filter. A path has no brackets, and matches any element of an array. Use " + plain +
            "=VALUE.");
  FieldFilter filter;
  filter.path_ = std::string(path) + '.';
  filter.literal_ = base::trim(text.substr(equals + 1));
  filter.unquoted_ = filter.literal_;
  if (JsonScalar value; value.read(filter.literal_)) {
    if (value.kind == JsonKind::kString) filter.unquoted_ = value.text;
    if (value.kind == JsonKind::kNumber) filter.number_ = ExactNumber::parse(value.text);
  }
  return filter;
}

bool FieldFilter::matches(std::string_view json) const {
  Matcher matcher(*this);
  (void)read_json(json, kFilterSyntax, matcher);
  return matcher.has_matched();
}

TextFilter::TextFilter(std::string_view text) {
  RE2::Options options(RE2::Quiet);
  options.set_literal(true);
  options.set_case_sensitive(false);
  pattern_ = std::make_shared<const RE2>(re2::StringPiece(text.data(), text.size()), options);
}

bool TextFilter::matches(std::optional<std::string_view> bytes) const {
  if (!bytes) return false;
  if (RE2::PartialMatch({bytes->data(), bytes->size()}, *pattern_)) return true;
  // Python writes "M\u00fcller" by default, and PHP escapes slashes. Only such strings are decoded.
  if (!bytes->contains('\\')) return false;
  static const RE2 kJsonString(R"(("(?:[^"\\]|\\.)*"))", RE2::Latin1);
  re2::StringPiece rest(bytes->data(), bytes->size());
  std::string unescaped;
  const char* copied = rest.data();
  for (re2::StringPiece quoted; RE2::FindAndConsume(&rest, kJsonString, &quoted);) {
    if (quoted.find('\\') == re2::StringPiece::npos) continue;
    JsonScalar string;
    if (!string.read({quoted.data(), quoted.size()})) continue;
    unescaped.append(copied, quoted.begin() + 1).append(string.text);
    copied = quoted.end() - 1;
  }
  return RE2::PartialMatch(unescaped.append(copied, bytes->data() + bytes->size()), *pattern_);
}

bool is_wanted_key(std::string_view wanted, std::optional<std::string_view> bytes,
                   std::optional<std::string_view> json) {
  return bytes == wanted || (json && (json == wanted || json == base::json_string(wanted)));
}

}  // namespace penstock::decode
