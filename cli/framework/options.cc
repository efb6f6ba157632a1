#include "cli/framework/options.h"

#include <algorithm>
#include <charconv>

#include <fmt/format.h>

#include "base/argument_reader.h"

namespace penstock::cli {

using base::Errc;
using base::fail;
using base::Result;

namespace {

// `written` is "--name" or "-n".
Result<const OptionSpec*> find_spec(std::span<const OptionSpec> specs, std::string_view written) {
  const auto found = written.starts_with("--")
                         ? std::ranges::find(specs, written.substr(2), &OptionSpec::name)
                         : std::ranges::find(specs, written[1], &OptionSpec::letter);
  if (found == specs.end()) return fail(Errc::kInvalidArgument, fmt::format("unknown option {}", written));
  return &*found;
}

}  // namespace

Result<Options> Options::parse(std::span<const OptionSpec> specs, std::span<const std::string> args) {
  Options options;
  bool is_past_options = false;
  for (base::ArgumentReader reader(args, base::ArgumentReader::ShortOptions::kAttachedValues);
       reader.next();) {
    const std::string_view text = reader.argument();
    if (is_past_options || text.size() < 2 || text[0] != '-') {
      options.positional_.emplace_back(text);
      continue;
    }
    if (text == "--") {
      is_past_options = true;
      continue;
    }
    TRY_ASSIGN(const OptionSpec* spec, find_spec(specs, reader.name()));
    std::string value;
    if (spec->value.empty()) {
      if (reader.has_attached_value())
        return fail(Errc::kInvalidArgument, fmt::format("option {} takes no value", reader.name()));
    } else if (spec->value_if_bare.empty() || reader.has_attached_value() || reader.is_followed_by_value()) {
      TRY_ASSIGN(value, reader.take_value());
    } else {
      value = spec->value_if_bare;
    }
    auto& values = options.values_[std::string(spec->name)];
    if (!values.empty() && !spec->is_repeatable) {
      return fail(Errc::kInvalidArgument,
                  fmt::format("option {} was specified more than once", reader.name()));
    }
    options.order_.emplace_back(spec->name);
    values.push_back(std::move(value));
  }
  return options;
}

std::optional<std::string> Options::value(std::string_view name) const {
  const auto found = values_.find(name);
  if (found == values_.end()) return std::nullopt;
  return found->second.back();
}

std::string Options::value_or(std::string_view name, std::string_view fallback) const {
  return value(name).value_or(std::string(fallback));
}

const std::vector<std::string>& Options::values(std::string_view name) const {
  static const std::vector<std::string> kNone;
  const auto found = values_.find(name);
  return found == values_.end() ? kNone : found->second;
}

Result<std::optional<std::int64_t>> Options::number(std::string_view name, std::int64_t low,
                                                    std::int64_t high) const {
  const auto text = value(name);
  if (!text) return std::optional<std::int64_t>();
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(text->data(), text->data() + text->size(), number);
  if (error != std::errc() || end != text->data() + text->size()) {
    return fail(Errc::kInvalidArgument,
                fmt::format("invalid value '{}' for --{}: expected an integer", *text, name));
  }
  if (number < low || number > high) {
    return fail(Errc::kInvalidArgument,
                fmt::format("invalid value {} for --{}: must be between {} and {}", number, name, low, high));
  }
  return std::optional(number);
}

}  // namespace penstock::cli
