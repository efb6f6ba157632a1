#include "base/net/socket_buffers.h"

#include <linux/inet_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <utility>

namespace penstock::net {

namespace {
// This is the kernel's initial size. A smaller buffer would not hold two segments of the loopback device.
constexpr std::size_t kReceiveBytesMin = 128 << 10;
constexpr std::size_t kReceiveBytesMax = 1 << 30;
// The kernel grows a receive buffer by about this factor at once.
constexpr std::size_t kGrowthFactor = 4;
// These are SOCK_SNDBUF_LOCK and SOCK_RCVBUF_LOCK of <linux/socket.h>.
constexpr int kSendBufferLock = 1;
constexpr int kReceiveBufferLock = 2;
// This is the usual net.core.wmem_max. Doubled by the kernel, it allows up to 4 GB/s at that round trip time.
constexpr std::size_t kNearSendBytes = 208 << 10;
constexpr std::uint32_t kNearRoundTripUsMax = 100;
constexpr std::size_t kUnsentBytesMin = 16 << 10;
// More unsent bytes would save hardly any wake-ups.
constexpr std::size_t kUnsentBytesMax = 256 << 10;
// The receive buffers get the larger part of the budget, because they limit the throughput.
constexpr std::size_t kUnsentDivisor = 4;
// No socket gets more than this fraction, so that those which become busy later find some left.
constexpr std::size_t kSharesMin = 4;
// A socket needs a larger receive buffer if it receives a sample within this many round trips, or within the
// time. The smallest buffer allows a sample in about four round trips.
constexpr std::size_t kSampleBytes = 2 * kReceiveBytesMin;
constexpr int kSampleRoundTrips = 16;
constexpr base::Duration kSampleTime = base::milliseconds(250);
// The first sample of a burst includes the pause before it, so a single slow one shows nothing.
constexpr int kSlowSamplesMax = 2;

base::Duration round_trip_time(int descriptor) {
  tcp_info info{};
  socklen_t size = sizeof info;
  if (::getsockopt(descriptor, IPPROTO_TCP, TCP_INFO, &info, &size) != 0) return {};
  return base::microseconds(info.tcpi_rtt);
}

// No other congestion control reports as many bytes.
bool is_near_under_bbr(int descriptor) {
  tcp_bbr_info info{};
  socklen_t size = sizeof info;
  return ::getsockopt(descriptor, IPPROTO_TCP, TCP_CC_INFO, &info, &size) == 0 && size == sizeof info &&
         info.bbr_min_rtt <= kNearRoundTripUsMax;
}
}  // namespace

SocketBufferShare::SocketBufferShare(std::shared_ptr<SocketBufferBudget> budget, int descriptor,
                                     Direction direction)
    : budget_(std::move(budget)), descriptor_(descriptor), direction_(direction) {
  if (!budget_) return;
  if (direction_ == Direction::kSend) {
    limit_unsent_bytes(0);
  } else {
    set_frozen(true);
    sample_began_at_ = budget_->clock.now();
    // A new socket counts as fast. If its buffer limited the first round trips, the peer's congestion control
    // would end its slow start, and take seconds to find the bandwidth.
    samples_left_ = kSlowSamplesMax;
  }
}

std::size_t SocketBufferShare::share_among(RecentCount& sockets) {
  return budget_->bytes / std::max(sockets.update(member_, budget_->clock.now()), kSharesMin);
}

void SocketBufferShare::update() {
  const std::size_t bytes = std::exchange(bytes_since_update_, 0);
  if (direction_ == Direction::kSend) {
    limit_unsent_bytes(share_among(budget_->senders) / kUnsentDivisor);
    return avoid_pacing();
  }
  sample_bytes_ += bytes;
  if (sample_bytes_ >= kSampleBytes) measure_demand();
  limit_receive_buffer();
}

void SocketBufferShare::measure_demand() {
  const base::MonoTime now = budget_->clock.now();
  const auto samples = static_cast<int>(std::exchange(sample_bytes_, 0) / kSampleBytes);
  const base::Duration time = (now - std::exchange(sample_began_at_, now)) / samples;
  const bool is_fast = time <= kSampleTime || time <= kSampleRoundTrips * round_trip_time(descriptor_);
  samples_left_ = is_fast ? kSlowSamplesMax : std::max(samples_left_ - 1, 0);
}

void SocketBufferShare::limit_unsent_bytes(std::size_t share) {
  const std::size_t bytes = std::clamp(share, kUnsentBytesMin, kUnsentBytesMax);
  if (std::exchange(applied_bytes_, bytes) != bytes) set_option(IPPROTO_TCP, TCP_NOTSENT_LOWAT, bytes);
}

// With megabytes in flight, BBR takes a near consumer's pace for the link's bandwidth, and then sets a timer
// for each packet. Those timers can cost as much CPU time as the transfer.
void SocketBufferShare::avoid_pacing() {
  const bool is_near = is_near_under_bbr(descriptor_);
  // Without SO_BUF_LOCK, which Linux has since 5.14, the buffer could never grow again.
  if (is_near && !is_frozen_ && option(SO_BUF_LOCK)) set_option(SOL_SOCKET, SO_SNDBUF, kNearSendBytes);
  set_frozen(is_near);
}

void SocketBufferShare::limit_receive_buffer() {
  const std::optional<int> value = option(SO_RCVBUF);
  if (!value) return;
  const auto bytes = static_cast<std::size_t>(*value);
  const std::size_t both = samples_left_ > 0 ? share_among(budget_->receivers) : 0;
  const std::size_t share = std::clamp(both - both / kUnsentDivisor, kReceiveBytesMin, kReceiveBytesMax);
  const std::size_t tuned_bytes_max = share / kGrowthFactor;
  set_frozen(bytes > tuned_bytes_max);
  if (is_frozen_) {
    applied_bytes_ = kReceiveBytesMin;  // net.core.rmem_max may make a shrunk buffer almost this small.
    // Shrinking can drop bytes in flight, which the peer then sends again. The kernel doubles the value.
    if (bytes > 2 * share) set_option(SOL_SOCKET, SO_RCVBUF, share / 2);
  } else if (applied_bytes_ > 0 && tuned_bytes_max >= 2 * applied_bytes_) {
    // The kernel grows a buffer only after a new peak of throughput, which a limited socket may never reach.
    // A low-water mark makes it grow at once, and unlike SO_RCVBUF it is not capped by net.core.rmem_max.
    applied_bytes_ = tuned_bytes_max;
    set_option(SOL_SOCKET, SO_RCVLOWAT, tuned_bytes_max);
    set_option(SOL_SOCKET, SO_RCVLOWAT, 1);
  }
}

void SocketBufferShare::set_frozen(bool is_frozen) {
  if (std::exchange(is_frozen_, is_frozen) == is_frozen) return;
  const int lock = direction_ == Direction::kSend ? kSendBufferLock : kReceiveBufferLock;
  const int others = option(SO_BUF_LOCK).value_or(0) & ~lock;
  set_option(SOL_SOCKET, SO_BUF_LOCK, static_cast<std::size_t>(is_frozen ? others | lock : others));
}

std::optional<int> SocketBufferShare::option(int option) const {
  int value = 0;
  socklen_t size = sizeof value;
  if (::getsockopt(descriptor_, SOL_SOCKET, option, &value, &size) != 0) return std::nullopt;
  return value;
}

// The socket also works without an option, such as SO_BUF_LOCK before Linux 5.14.
void SocketBufferShare::set_option(int level, int option, std::size_t value) const {
  const auto number = static_cast<int>(value);
  (void)::setsockopt(descriptor_, level, option, &number, sizeof number);
}

}  // namespace penstock::net
