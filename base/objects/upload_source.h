// The content of an upload, in memory or in a file, which a back end reads in pieces of a bounded size.
//
// Threads: one reactor. The functions that scan() calls run on the blocking pool, one at a time.
// Lifetime: the memory or the range outlives it.
// Errors: kLocalIo if the file cannot be read or is too short; kCancelled.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "base/aio/reactor.h"
#include "base/objects/object_store.h"

namespace penstock::objects {

class UploadSource {
 public:
  // A piece stays in the CPU's cache between its read, its checksum and its write.
  static constexpr std::int64_t kPieceBytes = 256 << 10;
  using Consumer = std::function<StoreResult<>(std::int64_t position, base::ByteSpan piece)>;

  UploadSource(aio::Reactor& reactor, base::ByteSpan content);
  UploadSource(aio::Reactor& reactor, const FileRange& range);

  std::int64_t size_bytes() const { return size_bytes_; }
  std::optional<std::uint32_t> expected_crc32c() const { return range_ ? range_->crc32c : std::nullopt; }
  // ERRORS: kCorrupt if the caller of the upload expects another checksum.
  StoreResult<> verify(std::uint32_t crc32c) const;

  // Returns the piece that starts at `position`. It is valid until the next call.
  aio::Task<StoreResult<base::ByteSpan>> read_piece(std::int64_t position);
  // Passes every piece to `consume`, and returns the verified CRC-32C of them all.
  aio::Task<StoreResult<std::uint32_t>> scan(Consumer consume, aio::CancelToken cancel);

 private:
  std::size_t piece_bytes(std::int64_t position) const;
  StoreResult<base::ByteSpan> read_blocking(std::int64_t position);

  aio::Reactor& reactor_;
  const base::ByteSpan content_;
  const FileRange* const range_ = nullptr;
  const std::int64_t size_bytes_;
  base::Bytes buffer_;
};

}  // namespace penstock::objects
