// Reads a command line one argument at a time. It handles the syntax that all programs share: `--name value`
// and `--name=value`. Each program decides which names it knows, and what a repeated option means.
//
// Lifetime: the arguments must outlive the reader and the views that it returns.
// Threads: not thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "base/error.h"

namespace penstock::base {

class ArgumentReader {
 public:
  // With kAttachedValues, `-nvalue` and `-n=value` mean the same as `-n value`.
  enum class ShortOptions : std::uint8_t { kSeparateValues, kAttachedValues };

  explicit ArgumentReader(std::span<const std::string> arguments,
                          ShortOptions short_options = ShortOptions::kSeparateValues)
      : unread_(arguments), short_options_(short_options) {}

  // Advances to the next argument. Returns false if there is none.
  bool next();

  // Returns the current argument as it was written.
  std::string_view argument() const { return argument_; }
  // Returns the current argument with its dashes, but without an attached value.
  std::string_view name() const { return name_; }
  bool has_attached_value() const { return attached_.has_value(); }
  // Returns whether the next argument exists and does not start with a dash.
  bool is_followed_by_value() const { return !unread_.empty() && !unread_.front().starts_with('-'); }

  // Returns the attached value, or else consumes the next argument, even if it starts with a dash.
  // ERRORS: kInvalidArgument naming the option, if there is neither.
  Result<std::string> take_value();
  // Reads an option that needs no value. Returns false only for an attached `false`, `no`, `off` or `0`.
  // ERRORS: kInvalidArgument naming the option, if the attached value is not a boolean.
  Result<bool> switch_value() const;

 private:
  std::span<const std::string> unread_;
  ShortOptions short_options_;
  std::string_view argument_;
  std::string_view name_;
  std::optional<std::string_view> attached_;
};

}  // namespace penstock::base
