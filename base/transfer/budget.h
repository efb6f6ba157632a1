// The memory that all bulk transfers of a process share: mirrors, backups, restores and remote reads.
//
// Each user holds a Claim. A claim gets what it wants up to an equal share of what the smaller claims leave,
// and never memory that another one still holds.
//
// Threads: any. Each claim is used by one thread at a time.
// Lifetime: the budget outlives its claims.
#pragma once

#include <atomic>
#include <cstdint>
#include <list>
#include <mutex>

namespace penstock::transfer {

class Budget {
  struct Entry {
    std::int64_t wanted_bytes = 0;
    std::int64_t held_bytes = 0;
  };

 public:
  static constexpr std::int64_t kDefaultBytes = 128 << 20;

  class Claim {
   public:
    explicit Claim(Budget& budget);
    ~Claim();
    Claim(const Claim&) = delete;
    Claim& operator=(const Claim&) = delete;

    // Returns how much the caller may use until its next call. `used_bytes` stay claimed in any case.
    std::int64_t update(std::int64_t wanted_bytes, std::int64_t used_bytes);

   private:
    Budget& budget_;
    std::list<Entry>::iterator entry_;
  };

  explicit Budget(std::int64_t bytes = kDefaultBytes) : bytes_(bytes) {}

  std::int64_t bytes() const { return bytes_; }
  // Each claim adapts at its next update.
  void set_bytes(std::int64_t bytes) { bytes_ = bytes; }
  std::int64_t claimed_bytes() const;

 private:
  std::int64_t share_bytes() const;

  std::atomic<std::int64_t> bytes_;
  mutable std::mutex mutex_;  // This guards the members below.
  std::list<Entry> entries_;
  std::int64_t claimed_bytes_ = 0;
};

}  // namespace penstock::transfer
