// Asks Linux which pages of a file are in memory.
//
// Threads: any. It never waits for a disk.
#pragma once

#include <cstdint>

namespace penstock::storage {

// Returns true if a page of the range is not in the page cache. A page whose read has begun may count as
// present. It returns false if the file cannot be mapped, or if this process may not write it, because the
// kernel then reports nothing.
bool has_unread_pages(int descriptor, std::int64_t position, std::int64_t length);

}  // namespace penstock::storage
