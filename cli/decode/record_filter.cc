#include "cli/decode/record_filter.h"

#include <vector>

#include <re2/re2.h>
#include <nlohmann/json.hpp>

#include "base/json_depth.h"
#include "base/json_string.h"
#include "base/text.h"

namespace penstock::decode {

// Each handler returns whether parsing continues.
class FieldFilter::Matcher final : public nlohmann::json::json_sax_t {
 public:
  explicit Matcher(const FieldFilter& filter) : filter_(filter), rest_(filter.path_) {}

  bool has_matched() const { return has_matched_; }

  bool null() override { return scalar(filter_.literal_ == "null"); }
  bool boolean(bool value) override { return scalar(filter_.literal_ == (value ? "true" : "false")); }
  bool number_integer(std::int64_t value) override { return number(std::to_string(value)); }
  bool number_unsigned(std::uint64_t value) override { return number(std::to_string(value)); }
  bool number_float(double, const std::string& text) override { return number(text); }
  bool string(std::string& value) override { return scalar(filter_.unquoted_ == value); }
  bool binary(binary_t&) override { return true; }
  bool start_array(std::size_t) override { return true; }
  bool end_array() override { return true; }
  bool parse_error(std::size_t, const std::string&, const nlohmann::json::exception&) override {
    return false;
  }

  bool start_object(std::size_t) override {
    parents_.push_back(rest_);
    return std::ssize(parents_) <= base::kJsonDepthMax;
  }

  bool key(std::string& name) override {
    const Rest& parent = parents_.back();
    const bool is_on_path =
        parent && parent->starts_with(name) && parent->substr(name.size()).starts_with('.');
    rest_ = is_on_path ? Rest(parent->substr(name.size() + 1)) : std::nullopt;
    return true;
  }

  bool end_object() override {
    rest_ = parents_.back();
    parents_.pop_back();
    return true;
  }

 private:
  // This is the part of the path below a value, or nothing if the value is not on the path.
  using Rest = std::optional<std::string_view>;

  bool is_at_field() const { return rest_ && rest_->empty(); }

  // A double would round long IDs and decimals.
  bool number(std::string_view text) {
    if (!filter_.number_ || !is_at_field()) return true;
    const auto value = ExactNumber::parse(text);
    return scalar(value && std::is_eq(value->compare(*filter_.number_)));
  }

  bool scalar(bool is_equal) {
    has_matched_ = is_equal && is_at_field();
    return !has_matched_;
  }

  const FieldFilter& filter_;
  Rest rest_;
  std::vector<Rest> parents_;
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
  const auto value = nlohmann::json::parse(filter.literal_, nullptr, false);
  filter.unquoted_ = value.is_string() ? value.get<std::string>() : filter.literal_;
  if (value.is_number()) filter.number_ = ExactNumber::parse(filter.literal_);
  return filter;
}

bool FieldFilter::matches(std::string_view json) const {
  Matcher matcher(*this);
  nlohmann::json::sax_parse(json, &matcher);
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
    const auto text = nlohmann::json::parse(quoted.begin(), quoted.end(), nullptr, false);
    if (!text.is_string()) continue;
    unescaped.append(copied, quoted.begin() + 1).append(text.get_ref<const std::string&>());
    copied = quoted.end() - 1;
  }
  return RE2::PartialMatch(unescaped.append(copied, bytes->data() + bytes->size()), *pattern_);
}

bool is_wanted_key(std::string_view wanted, std::optional<std::string_view> bytes,
                   std::optional<std::string_view> json) {
  return bytes == wanted || (json && (json == wanted || json == base::json_string(wanted)));
}

}  // namespace penstock::decode
