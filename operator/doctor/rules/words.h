// How findings and the command line write names and figures.
//
// Threads: pure functions.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace penstock::diagnosis {

// "45s", "3m5s", "26h40m", "12d".
std::string span_text(std::int64_t ms);
// "512 B", "3.2 GiB".
std::string bytes_text(std::int64_t bytes);
// "1 partition", "2 partitions".
std::string counted(std::int64_t count, std::string_view thing);
// "a, b, c and 7 more".
std::string some_of(const std::vector<std::string>& names);
// With \xNN for control characters and for what is no UTF-8: names of groups and clients are anybody's, and a
// terminal obeys those.
std::string printable(std::string_view text);
// As one word of a shell's line, printable.
std::string shell_word(std::string_view text);
// " --kubeconfig FILE --context NAME", without what is empty.
std::string kubeconfig_words(std::string_view file, std::string_view context);

}  // namespace penstock::diagnosis
