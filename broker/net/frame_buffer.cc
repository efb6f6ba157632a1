#include "broker/net/frame_buffer.h"

#include <algorithm>
#include <cstring>
#include <new>
#include <utility>

#include <fmt/core.h>

#include "base/sole_owner.h"
#include "broker/net/spare_blocks.h"

namespace penstock::net {

namespace {
constexpr std::size_t kLengthBytes = 4;
constexpr std::int32_t kTlsHello = 0x1603;
// Below this much room a read would be a waste of a system call.
constexpr std::size_t kSpaceMin = 4 * 1024;
// A frame with at least so much missing is read to its end and no further, so that the next one begins in a
// block of its own and need not be moved there.
constexpr std::size_t kReadAloneMin = 16 * 1024;
// A connection that sends frames of some size gets room for the next one at once, up to this.
constexpr std::size_t kExpectedMax = 2 * 1024 * 1024;
}  // namespace

static_assert(FrameBuffer::kBlockBytes == spare_blocks::kBytes);

FrameBuffer::Block::~Block() {
  if (size_ == kBlockBytes) {
    spare_blocks::give(bytes_);
  } else {
    std::free(bytes_);
  }
}

void FrameBuffer::Block::grow(std::size_t bytes_max) {
  const bool is_usual = bytes_ == nullptr && bytes_max == kBlockBytes;
  void* const bytes = is_usual ? spare_blocks::take() : std::realloc(bytes_, bytes_max);
  if (bytes == nullptr) throw std::bad_alloc();
  bytes_ = static_cast<std::uint8_t*>(bytes);
  size_ = bytes_max;
}

void FrameBuffer::make_room(std::size_t size, base::MemoryCharge charge) {
  const std::size_t pending = pending_bytes();
  if (pending > 0 && begin_ == 0 && size > block_->size() && base::is_sole_owner(block_)) {
    block_->grow(size);
  } else {
    auto block = std::make_shared<Block>(size);
    if (pending > 0) std::memcpy(block->bytes(), block_->bytes() + begin_, pending);
    block_ = std::move(block);
    begin_ = 0;
    end_ = pending;
  }
  block_->charge = std::move(charge);
}

void FrameBuffer::admit(base::MemoryCharge granted) { make_room(wanted_, std::move(granted)); }

std::size_t FrameBuffer::first_block_bytes() const {
  return memory_ != nullptr && memory_->is_short() ? kShortBlockBytes : std::max(kBlockBytes, expected_);
}

std::size_t FrameBuffer::next_block_bytes() const {
  const std::size_t usual = first_block_bytes();
  if (!block_) return usual;
  const std::size_t missing = wanted_ > pending_bytes() ? wanted_ - pending_bytes() : 0;
  const std::size_t room = block_->size() - end_;
  if (missing > 0 && missing <= room) return 0;
  if (pending_bytes() == 0 && room < std::min(expected_, usual)) return usual;
  if (room < kSpaceMin || (missing > room && wanted_ > block_->size())) {
    // At most double what has arrived, or what came before, so that announcing a large frame costs the sender
    // and not us.
    const std::size_t grown =
        std::max(std::min(usual, kBlockBytes), std::min(wanted_, std::max(2 * pending_bytes(), expected_)));
    return std::max(grown, pending_bytes() + kSpaceMin);
  }
  return missing > room ? std::max(usual, wanted_) : 0;
}

// Returns whether the block can be reused. No reactor may still hold one of its frames, and a connection must
// not keep memory for its next request that others are waiting for.
bool FrameBuffer::may_start_over() const {
  if (pending_bytes() > 0 || !base::is_sole_owner(block_)) return false;
  return charged_bytes() == 0 || (block_->charge.budget() == memory_ && !memory_->is_short());
}

std::span<std::uint8_t> FrameBuffer::space() {
  if (block_ && may_start_over()) begin_ = end_ = 0;
  if (const std::size_t size = next_block_bytes(); size > 0) {
    make_room(size, base::MemoryCharge(memory_, size));
  }
  const std::size_t free = std::min(block_->size() - end_, kReadBytesMax);
  const std::size_t still_missing = wanted_ > pending_bytes() ? wanted_ - pending_bytes() : 0;
  return {block_->bytes() + end_, still_missing >= kReadAloneMin ? std::min(free, still_missing) : free};
}

base::Result<std::optional<Frame>> FrameBuffer::next_frame() {
  wanted_ = 0;
  if (pending_bytes() < kLengthBytes) return std::nullopt;
  const std::int32_t length = base::load_be<std::int32_t>(block_->bytes() + begin_);
  if (length < 0) return base::fail(base::Errc::kCorrupt, fmt::format("invalid request size {}", length));
  if (length > frame_bytes_max_) {
    if (length >> 16 == kTlsHello)
      return base::fail(base::Errc::kLimitExceeded,
                        "received a TLS handshake, but this listener does not use TLS; check the client's "
                        "security.protocol");
    return base::fail(base::Errc::kLimitExceeded, fmt::format("request size {} is larger than {} ({})",
                                                              length, limit_name_, frame_bytes_max_));
  }
  wanted_ = kLengthBytes + static_cast<std::size_t>(length);
  if (pending_bytes() < wanted_) return std::nullopt;
  Frame frame{{block_->bytes() + begin_ + kLengthBytes, static_cast<std::size_t>(length)}, block_};
  begin_ += wanted_;
  // Forgotten little by little when smaller ones follow.
  expected_ = std::min(std::max(wanted_, expected_ - expected_ / 8), kExpectedMax);
  wanted_ = 0;
  return std::optional(std::move(frame));
}

void FrameBuffer::release_if_empty() {
  if (pending_bytes() > 0) return;
  block_.reset();
  begin_ = end_ = 0;
}

}  // namespace penstock::net
