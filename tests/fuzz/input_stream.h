// A connection on which the peer sends a fuzz target's input, and then closes.
//
// Threads: one. Lifetime: the input outlives it.
#pragma once

#include <algorithm>
#include <cstddef>

#include "base/aio/transport.h"

namespace penstock::testing {

class InputStream final : public aio::Stream {
 public:
  // A read returns at most `piece_bytes`, which must be positive.
  InputStream(base::ByteSpan input, std::size_t piece_bytes) : rest_(input), piece_bytes_(piece_bytes) {}

  aio::Task<base::Result<std::size_t>> read_some(std::span<std::uint8_t> buffer) override {
    const std::size_t count = std::min({buffer.size(), rest_.size(), piece_bytes_});
    std::copy_n(rest_.begin(), count, buffer.begin());
    rest_ = rest_.subspan(count);
    co_return count;
  }
  aio::Task<base::Result<>> write_all(base::ByteSpan /*bytes*/) override { co_return base::Result<>(); }
  void close() override { rest_ = {}; }

 private:
  base::ByteSpan rest_;
  const std::size_t piece_bytes_;
};

}  // namespace penstock::testing
