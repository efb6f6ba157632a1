// Writes sizes, counts and lists for messages.
//
// Threads: It has pure functions.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace penstock::base {

// Returns words such as "1.5 GiB".
std::string bytes_text(std::int64_t bytes);
// Returns words such as "1 partition" and "2 partitions".
std::string counted(std::int64_t count, std::string_view thing);
// Returns words such as "a, b, c, d, e and 7 more".
std::string some_of(const std::vector<std::string>& names);

}  // namespace penstock::base
