// Small things of text for people.
//
// Threads: pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "operator/doctor/rules/words.h"

namespace penstock::cli {

using diagnosis::counted;
using diagnosis::printable;
using diagnosis::shell_word;

// "512 B", "1.5 GiB"; empty for what is not known, as are those of the next two.
std::string size_text(std::optional<std::int64_t> bytes);
std::string number_text(std::optional<std::int64_t> number);
// "1,2,3"
std::string ids_text(const std::vector<std::int32_t>& ids);

// " Did you mean 'topics'?"; empty when none of `known` is near.
std::string did_you_mean(std::string_view word, const std::vector<std::string>& known);

}  // namespace penstock::cli
