// How findings write names and figures.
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
// Other bytes than those of printable ASCII as \xNN.
std::string printable(std::string_view text);
// As one word of a shell's line, printable.
std::string shell_word(std::string_view text);

}  // namespace penstock::diagnosis
