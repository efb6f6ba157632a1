// Bounds the kernel's buffers for accepted sockets, which cgroup v2 charges to the container.
//
// The sockets that are transferring data share a budget equally. For sending, the share limits only the bytes
// that are not yet sent, so it does not slow a distant peer. For receiving, the kernel tunes the buffer as
// usual until it approaches the share. A socket that the smallest receive buffer does not slow has no share.
// Under BBR, a near peer also gets a small send buffer, which saves CPU time.
// docs/adr/0047-request-admission.md explains the socket options.
//
// Bounds: Every socket has a minimum, and its share changes only when it transfers data. The budget can
// therefore be exceeded by many sockets, or by those that stalled while few others were busy.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>

#include "base/clock.h"
#include "base/net/recent_count.h"

namespace penstock::net {

// Threads: any. Lifetime: The clock outlives the last transfer of every socket.
struct SocketBufferBudget {
  const base::Clock& clock;
  std::atomic<std::size_t> bytes;
  RecentCount receivers{};
  RecentCount senders{};
};

// The share of one direction of one socket. Threads: one at a time.
class SocketBufferShare {
 public:
  enum class Direction : std::uint8_t { kReceive, kSend };

  // Without a budget, the socket keeps the kernel's defaults.
  SocketBufferShare(std::shared_ptr<SocketBufferBudget> budget, int descriptor, Direction direction);

  // Call this after each successful read or write.
  void transferred(std::size_t bytes) {
    bytes_since_update_ += bytes;
    if (bytes_since_update_ >= kUpdateBytes && budget_) update();
  }

 private:
  static constexpr std::size_t kUpdateBytes = 64 << 10;

  std::size_t share_among(RecentCount& sockets);
  void update();
  void limit_unsent_bytes(std::size_t share);
  void avoid_pacing();
  void measure_demand();
  void limit_receive_buffer();
  void set_frozen(bool is_frozen);
  std::optional<int> option(int option) const;
  void set_option(int level, int option, std::size_t value) const;

  const std::shared_ptr<SocketBufferBudget> budget_;
  const int descriptor_;
  const Direction direction_;
  RecentCount::Member member_;
  bool is_frozen_ = false;         // The kernel may not grow the buffer of this direction.
  std::size_t applied_bytes_ = 0;  // This is the last size that was imposed, or 0.
  std::size_t bytes_since_update_ = 0;
  base::MonoTime sample_began_at_{};
  std::size_t sample_bytes_ = 0;
  int samples_left_ = 0;  // The socket loses its share after this many slow samples.
};

}  // namespace penstock::net
