// How findings and the command line write names and figures.
//
// Threads: pure functions.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/quantity_words.h"

namespace penstock::diagnosis {

// "45s", "3m5s", "26h40m", "12d".
std::string span_text(std::int64_t ms);
using base::bytes_text;
using base::counted;
using base::some_of;
// With \xNN for control characters and for what is no UTF-8: names of groups and clients are anybody's, and a
// terminal obeys those.
std::string printable(std::string_view text);
// As one word of a shell's line, printable.
std::string shell_word(std::string_view text);
// " --kubeconfig FILE --context NAME", without what is empty.
std::string kubeconfig_words(std::string_view file, std::string_view context);

}  // namespace penstock::diagnosis
