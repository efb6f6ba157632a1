// The receive side of a connection: bytes as they arrive, and the frames found in them.
//
// Frames are handed out as spans of a shared block, so a batch is never copied between the socket and the
// log. A block is written only behind its last frame, so spans given out stay as they are; when a block is
// full, what is left of an unfinished frame moves to a new one.
//
// A frame's announced size allocates nothing by itself. Unless the owner admits the frame, its block grows
// with the bytes that have arrived, at most doubling.
//
// Threads: one reactor; blocks may be released on any thread.
#pragma once

#include <cstdint>
#include <cstdlib>
#include <memory>
#include <optional>
#include <span>

#include "base/bytes.h"
#include "base/error.h"
#include "base/memory_budget.h"

namespace penstock::net {

struct Frame {
  base::ByteSpan bytes;               // Without the four bytes of length.
  std::shared_ptr<const void> owner;  // Keeps `bytes` alive.
  // This is the response memory for the decoded request and its response. It is reserved when the request
  // starts.
  base::MemoryCharge reserved{nullptr};
};

class FrameBuffer {
 public:
  static constexpr std::size_t kBlockBytes = 128 * 1024;
  // This is the first block while memory is short. Most requests need no more, and it is not counted.
  static constexpr std::size_t kShortBlockBytes = 8 * 1024;
  // Others of the reactor wait for each read.
  static constexpr std::size_t kReadBytesMax = 1024 * 1024;

  // Blocks are counted in `memory`, also when frames outlive the buffer; it may be null.
  explicit FrameBuffer(std::int32_t frame_bytes_max, base::MemoryBudget* memory = nullptr)
      : frame_bytes_max_(frame_bytes_max), memory_(memory) {}

  // Other limits, for the frames and blocks that come from now on.
  void set_limits(std::int32_t frame_bytes_max, base::MemoryBudget* memory, const char* config = kLimitName) {
    limit_name_ = config;
    frame_bytes_max_ = frame_bytes_max;
    memory_ = memory;
  }

  // Room to read into, never empty and at most kReadBytesMax. Valid until the next call.
  std::span<std::uint8_t> space();
  // Returns what space() would allocate for the pending bytes, which is often nothing.
  std::size_t next_block_bytes() const;
  // Returns the size of the unfinished frame with its length field, or 0 if that is not known.
  std::size_t unfinished_frame_bytes() const { return wanted_; }
  // Returns whether that frame needs a larger block than the buffer may take without admission.
  bool needs_admission() const {
    return wanted_ > 0 && begin_ + wanted_ > block_->size() && wanted_ > first_block_bytes();
  }
  // Moves the unfinished frame to a block of its own size, which holds `granted` until the frame is released.
  void admit(base::MemoryCharge granted);
  // Returns the memory that the current block has taken from a budget.
  std::size_t charged_bytes() const { return block_ ? block_->charge.bytes() : 0; }
  // `n` bytes were read into space().
  void received(std::size_t n) { end_ += n; }

  // The next whole frame, or nothing yet.
  // ERRORS: kLimitExceeded when a frame announces more than the limit, kCorrupt for a negative length.
  base::Result<std::optional<Frame>> next_frame();

  // Bytes received and not yet handed out.
  std::size_t pending_bytes() const { return end_ - begin_; }
  // Gives an empty buffer's block back; an idle connection then holds no memory.
  void release_if_empty();

 private:
  // Grows where it is, if it can: large blocks are moved by the kernel, not copied byte by byte.
  class Block {
   public:
    explicit Block(std::size_t bytes_max) { grow(bytes_max); }
    ~Block();
    Block(const Block&) = delete;
    Block& operator=(const Block&) = delete;

    void grow(std::size_t bytes_max);
    std::uint8_t* bytes() { return bytes_; }
    std::size_t size() const { return size_; }

    base::MemoryCharge charge{nullptr};

   private:
    std::uint8_t* bytes_ = nullptr;
    std::size_t size_ = 0;
  };

  std::size_t first_block_bytes() const;
  void make_room(std::size_t size, base::MemoryCharge charge);
  bool may_start_over() const;

  static constexpr const char* kLimitName = "socket.request.max.bytes";
  const char* limit_name_ = kLimitName;
  std::int32_t frame_bytes_max_;
  base::MemoryBudget* memory_;
  std::shared_ptr<Block> block_;
  std::size_t begin_ = 0;     // First byte not handed out.
  std::size_t end_ = 0;       // Behind the last byte received.
  std::size_t wanted_ = 0;    // Bytes of the unfinished frame with its length, 0 when unknown.
  std::size_t expected_ = 0;  // About the size of the frames before.
};

}  // namespace penstock::net
