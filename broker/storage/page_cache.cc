#include "broker/storage/page_cache.h"

#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <vector>

namespace penstock::storage {

namespace {

// The headers of Debian 12 lack cachestat(2), which has this number on all architectures since Linux 6.5.
constexpr long kCachestat = 451;

// Returns false if the kernel, a seccomp profile or the file system does not support the call.
bool are_all_pages_cached(int descriptor, std::int64_t start, std::size_t size, std::size_t pages) {
  const std::array<std::uint64_t, 2> range{static_cast<std::uint64_t>(start), size};
  std::array<std::uint64_t, 5> counts{};  // The first is nr_cache.
  return ::syscall(kCachestat, descriptor, range.data(), counts.data(), 0) == 0 && counts[0] == pages;
}

}  // namespace

bool has_unread_pages(int descriptor, std::int64_t position, std::int64_t length) {
  const std::int64_t page_bytes = ::getpagesize();
  const std::int64_t start = position - position % page_bytes;
  const auto size = static_cast<std::size_t>(position + length - start);
  const std::size_t count = (size - 1) / static_cast<std::size_t>(page_bytes) + 1;
  // A mapping costs a tenth as much CPU time as sending the range.
  if (are_all_pages_cached(descriptor, start, size, count)) return false;
  void* const mapped = ::mmap(nullptr, size, PROT_READ, MAP_SHARED, descriptor, start);
  if (mapped == MAP_FAILED) return false;
  std::vector<unsigned char> pages(count);
  const bool is_known = ::mincore(mapped, size, pages.data()) == 0;
  ::munmap(mapped, size);
  return is_known && std::ranges::any_of(pages, [](unsigned char page) { return (page & 1U) == 0; });
}

}  // namespace penstock::storage
