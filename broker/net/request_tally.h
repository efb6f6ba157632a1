// What the connections of one reactor have served, and how long it took: plain numbers, which a scrape adds
// up.
//
// A request is counted under its kind: its API key, or what its sink says (Response::kind).
// All are counted, but where they are many only some are timed, each for those before it: a look at the clock
// is a hundredth of a small request.
//
// Threads: one reactor.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>
#include <memory>
#include <vector>

#include "base/bytes.h"
#include "base/clock.h"

namespace penstock::net {

struct RequestTimes {
  std::uint8_t kind = 0;
  std::uint32_t weight = 0;  // For how many requests it stands; 0: it is not timed.
  base::MonoTime read{};
  base::MonoTime started{};
  base::MonoTime ready{};
};

class alignas(64) RequestTally {
 public:
  static constexpr std::uint8_t kApiKeys = 128;
  static constexpr std::uint8_t kFollowerFetch = kApiKeys;
  static constexpr std::uint8_t kMetadataFetch = kApiKeys + 1;
  static constexpr std::uint8_t kNoKind = kApiKeys + 2;  // Counted, and never shown.

  // Each bucket ends at twice the one before, the last but one at 16 s.
  static constexpr base::Duration kFirstBucketEnd{62'500};
  struct Spread {
    std::array<std::uint64_t, 20> counts{};
    base::Duration sum{};

    void observe(base::Duration time, std::uint32_t weight) {
      const auto ns = static_cast<std::uint64_t>(std::max<std::int64_t>(time.count(), 1));
      const auto bucket = static_cast<std::size_t>(std::bit_width((ns - 1) / kFirstBucketEnd.count()));
      counts[std::min(bucket, counts.size() - 1)] += weight;
      sum += time * weight;
    }
  };
  enum Phase : std::uint8_t { kQueue, kHandle, kSend, kWhole };
  using Spreads = std::array<Spread, 4>;  // By phase.

  static std::uint8_t kind_of(base::ByteSpan frame) {
    return frame.size() >= 2 && frame[0] == 0 && frame[1] < kApiKeys ? frame[1] : kNoKind;
  }

  // In each second so many requests of an API are all timed; of the next so many every third, then every
  // fifth.
  static constexpr std::uint32_t kAllTimedMax = 128;
  // Returns its weight.
  std::uint32_t count_request(std::uint8_t kind, std::size_t bytes, base::MonoTime now) {
    request_bytes_ += static_cast<std::int64_t>(bytes);
    Requests& of = requests_[kind];
    ++of.count;
    return ++of.untimed < of.stride && now < of.second_ends ? 0 : choose(of, now);
  }
  void count_response(std::size_t bytes) { response_bytes_ += static_cast<std::int64_t>(bytes); }
  void count_times(const RequestTimes& times, base::MonoTime sent);
  void add(const RequestTally& other);

  std::int64_t requests(std::uint8_t kind) const { return requests_[kind].count; }
  std::int64_t request_bytes() const { return request_bytes_; }
  std::int64_t response_bytes() const { return response_bytes_; }
  // Null when none was answered.
  const Spreads* spreads(std::uint8_t kind) const { return spreads_[kind].get(); }

 private:
  struct Requests {
    std::int64_t count = 0;
    std::uint32_t untimed = 0;  // Since the last that was.
    std::uint32_t stride = 1;
    base::MonoTime second_ends{};
    std::int64_t count_before = 0;  // This second.
  };
  static std::uint32_t choose(Requests& of, base::MonoTime now);
  Spreads& spreads_of(std::size_t kind);

  std::int64_t request_bytes_ = 0;
  std::int64_t response_bytes_ = 0;
  std::array<Requests, kNoKind + 1> requests_{};
  std::array<std::unique_ptr<Spreads>, kNoKind + 1> spreads_;
};

// The answers in a connection's OutQueue, which bounds them.
class UnsentAnswers {
 public:
  // The queue has grown by `bytes`.
  void add(const RequestTimes& times, std::size_t bytes) {
    queued_ += bytes;
    if (times.weight > 0) answers_.push_back({times, queued_});
  }
  bool is_empty() const { return answers_.empty(); }
  // Counts those that have left, now that the queue has `bytes_left`.
  void count_sent(RequestTally& tally, std::size_t bytes_left, base::MonoTime now);

 private:
  struct Answer {
    RequestTimes times;
    std::uint64_t end = 0;
  };
  std::vector<Answer> answers_;
  std::uint64_t queued_ = 0;  // Ever.
};

}  // namespace penstock::net
