// A simulated client that sends one request after another over a link of limited speed. It writes only the
// first bytes of each request, so that gigabytes cost no time.
#pragma once

#include <algorithm>
#include <memory>
#include <utility>

#include "base/bytes.h"
#include "base/clock.h"
#include "base/net/channel.h"
#include "kafka/api_keys.h"

namespace penstock::net {

struct Workload {
  kafka::ApiKey api = kafka::ApiKey::kProduce;
  std::size_t request_bytes = 1000;
  std::size_t response_bytes = 10;
  std::size_t bytes_per_second = 1'000'000'000;
  std::size_t stalls_after_bytes = SIZE_MAX;
  bool reads_responses = true;
  bool is_node = false;
};

// One connection of such a client. Its request starts with the length, the API key, whether it is a node, and
// the size of the response.
class PacedChannel final : public Channel {
 public:
  explicit PacedChannel(const Workload& workload) : workload_(workload) {}

  void begin_request() {
    base::ByteWriter writer;
    writer.write_int32(static_cast<std::int32_t>(workload_.request_bytes - 4));
    writer.write_int16(std::to_underlying(workload_.api));
    writer.write_int16(workload_.is_node ? 1 : 0);
    writer.write_int32(static_cast<std::int32_t>(workload_.response_bytes));
    head_ = writer.take();
    unsent_ = std::min(workload_.request_bytes, workload_.stalls_after_bytes);
    unread_ = workload_.response_bytes;
  }
  bool has_response() const { return unread_ == 0; }
  bool is_closed() const { return is_closed_; }
  // As with TCP, the broker sees the end only after the bytes that the client has already written.
  void leave() { has_left_ = true; }

  void advance(base::milliseconds time) {
    const std::size_t bytes = workload_.bytes_per_second * static_cast<std::size_t>(time.count()) / 1000;
    readable_ = std::min({unsent_, readable_ + bytes, std::max(bytes, kWindowBytes)});
    writable_ = workload_.reads_responses ? bytes : 0;
    if (on_writable_ && (writable_ > 0 || has_left_)) std::exchange(on_writable_, nullptr)();
    if (on_readable_ && (readable_ > 0 || has_left_)) std::exchange(on_readable_, nullptr)();
  }

  base::Result<IoStatus> try_read(std::span<std::uint8_t> into) override {
    if (has_left_ && unsent_ == 0) return IoStatus{.is_closed = true};
    const std::size_t bytes = std::min(into.size(), readable_);
    if (bytes == 0) return IoStatus{.would_block = true};
    std::ranges::copy(std::exchange(head_, {}), into.begin());
    readable_ -= bytes;
    unsent_ -= bytes;
    return IoStatus{.bytes = bytes};
  }
  base::Result<IoStatus> try_write(std::span<const iovec> parts, bool) override {
    if (has_left_) return IoStatus{.is_closed = true};
    const std::size_t bytes = std::min(parts.front().iov_len, writable_);
    writable_ -= bytes;
    unread_ -= bytes;
    return IoStatus{.bytes = bytes, .would_block = bytes == 0};
  }
  base::Result<IoStatus> try_send_file(int, std::int64_t, std::size_t) override { return IoStatus{}; }
  void wait_readable(std::function<void()> ready) override { on_readable_ = std::move(ready); }
  void wait_writable(std::function<void()> ready) override { on_writable_ = std::move(ready); }
  void close() override {
    is_closed_ = true;
    on_readable_ = on_writable_ = nullptr;
  }
  const std::string& peer_host() const override { return host_; }

 private:
  static constexpr std::size_t kWindowBytes = 64 << 10;

  const Workload workload_;
  const std::string host_ = "client";
  base::Bytes head_;
  std::size_t unsent_ = 0;
  std::size_t unread_ = 0;
  std::size_t readable_ = 0;
  std::size_t writable_ = 0;
  bool has_left_ = false;
  bool is_closed_ = false;
  std::function<void()> on_readable_;
  std::function<void()> on_writable_;
};

}  // namespace penstock::net
