#include "broker/storage/page_cache.h"

#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <vector>

namespace penstock::storage {

// cachestat(2) needs no mapping, but it counts a page as cached as soon as its read has begun.
bool has_unread_pages(int descriptor, std::int64_t position, std::int64_t length) {
  const std::int64_t page_bytes = ::getpagesize();
  const std::int64_t start = position - position % page_bytes;
  const auto size = static_cast<std::size_t>(position + length - start);
  void* const mapped = ::mmap(nullptr, size, PROT_READ, MAP_SHARED, descriptor, start);
  if (mapped == MAP_FAILED) return false;
  std::vector<unsigned char> pages((size - 1) / static_cast<std::size_t>(page_bytes) + 1);
  const bool is_known = ::mincore(mapped, size, pages.data()) == 0;
  ::munmap(mapped, size);
  return is_known && std::ranges::any_of(pages, [](unsigned char page) { return (page & 1U) == 0; });
}

}  // namespace penstock::storage
