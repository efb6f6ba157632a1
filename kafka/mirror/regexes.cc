#include "kafka/mirror/regexes.h"

#include <utility>

#include <fmt/format.h>
#include <re2/re2.h>

namespace penstock::mirror {

Regexes::Regexes(std::vector<std::string> texts) : texts_(std::move(texts)) {
  RE2::Options options;
  options.set_log_errors(false);
  options.set_max_mem(256 << 10);
  for (const std::string& text : texts_) compiled_.push_back(std::make_shared<const RE2>(text, options));
}

base::Result<> Regexes::validate() const {
  for (const auto& regex : compiled_) {
    if (regex->ok()) continue;
    return base::fail(
        base::Errc::kInvalidArgument,
        fmt::format("'{}' is not a regular expression in RE2's syntax: {}{}", regex->pattern(),
                    regex->error(),
                    regex->pattern().contains("(?") ? ". Instead of a lookahead, use an exclusion" : ""));
  }
  return {};
}

bool Regexes::matches(std::size_t index, std::string_view name) const {
  const RE2& regex = *compiled_.at(index);
  return regex.ok() && RE2::FullMatch(re2::StringPiece(name.data(), name.size()), regex);
}

bool Regexes::matches_any(std::string_view name) const {
  for (std::size_t i = 0; i < compiled_.size(); ++i) {
    if (matches(i, name)) return true;
  }
  return false;
}

}  // namespace penstock::mirror
