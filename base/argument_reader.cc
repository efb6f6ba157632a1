#include "base/argument_reader.h"

#include <cstddef>

#include <fmt/core.h>

#include "base/text.h"

namespace penstock::base {

bool ArgumentReader::next() {
  if (unread_.empty()) return false;
  argument_ = unread_.front();
  unread_ = unread_.subspan(1);
  name_ = argument_;
  attached_.reset();
  if (argument_.starts_with("--")) {
    const std::size_t equals = argument_.find('=');
    name_ = argument_.substr(0, equals);
    if (equals != std::string_view::npos) attached_ = argument_.substr(equals + 1);
  } else if (short_options_ == ShortOptions::kAttachedValues && argument_.starts_with('-') &&
             argument_.size() > 2) {
    name_ = argument_.substr(0, 2);
    const std::string_view value = argument_.substr(argument_[2] == '=' ? 3 : 2);
    if (!value.empty()) attached_ = value;
  }
  return true;
}

Result<std::string> ArgumentReader::take_value() {
  if (attached_) return std::string(*attached_);
  if (unread_.empty()) return fail(Errc::kInvalidArgument, fmt::format("option {} requires a value", name_));
  std::string value = unread_.front();
  unread_ = unread_.subspan(1);
  return value;
}

Result<bool> ArgumentReader::switch_value() const {
  const std::string value = to_lower(attached_.value_or("true"));
  if (value == "true" || value == "yes" || value == "on" || value == "1") return true;
  if (value == "false" || value == "no" || value == "off" || value == "0") return false;
  return fail(Errc::kInvalidArgument,
              fmt::format("option {} must be true or false, but is '{}'", name_, value));
}

}  // namespace penstock::base
