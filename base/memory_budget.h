// Counts the memory that many owners hold together, against a limit. The budget refuses nothing by itself:
// its users decide what waits. A charge may name an account, which shows who holds the memory.
//
// Threads: any; relaxed atomics.
// Lifetime: It outlives every charge.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

namespace penstock::base {

class MemoryBudget {
 public:
  using Account = std::uint8_t;
  static constexpr Account kNoAccount = UINT8_MAX;

  explicit MemoryBudget(std::size_t bytes_max) : bytes_max_(bytes_max) {}
  MemoryBudget(const MemoryBudget&) = delete;
  MemoryBudget& operator=(const MemoryBudget&) = delete;

  std::size_t bytes_max() const { return bytes_max_.load(std::memory_order_relaxed); }
  // Existing charges stay, also if they exceed the new limit.
  void set_bytes_max(std::size_t bytes) { bytes_max_.store(bytes, std::memory_order_relaxed); }
  std::size_t used() const { return used_.load(std::memory_order_relaxed); }
  std::size_t used_by(Account account) const { return accounts_[account].load(std::memory_order_relaxed); }
  bool is_spent() const { return used() >= bytes_max(); }
  // While this is true, users allocate no more than they need.
  bool is_short() const { return used() >= bytes_max() / 2 || waiting() > 0; }

  // Returns the number of connections that wait for this memory.
  std::size_t waiting() const { return waiting_.load(std::memory_order_relaxed); }
  void add_waiting(std::ptrdiff_t change) {
    waiting_.fetch_add(static_cast<std::size_t>(change), std::memory_order_relaxed);
  }

 private:
  friend class MemoryCharge;

  std::atomic<std::size_t> bytes_max_;
  std::atomic<std::size_t> waiting_ = 0;
  // Apart from what others write.
  alignas(64) std::atomic<std::size_t> used_ = 0;
  std::array<std::atomic<std::size_t>, kNoAccount + 1> accounts_{};
};

// What one owner has taken; given back with it. Without a budget nothing is counted.
// Threads: one at a time.
class MemoryCharge {
 public:
  // Changes below it are not worth the budget's cache line.
  static constexpr std::size_t kStepBytes = 32 * 1024;

  explicit MemoryCharge(MemoryBudget* budget, std::size_t bytes = 0,
                        MemoryBudget::Account account = MemoryBudget::kNoAccount)
      : budget_(budget), account_(account) {
    set(bytes);
  }
  // Takes exactly `bytes`, unless more than `used_max` would then be in use.
  static std::optional<MemoryCharge> try_take(MemoryBudget& budget, std::size_t bytes, std::size_t used_max,
                                              MemoryBudget::Account account = MemoryBudget::kNoAccount) {
    std::size_t used = budget.used();
    do {
      if (used + bytes > used_max) return std::nullopt;
    } while (!budget.used_.compare_exchange_weak(used, used + bytes, std::memory_order_relaxed));
    if (account != MemoryBudget::kNoAccount)
      budget.accounts_[account].fetch_add(bytes, std::memory_order_relaxed);
    MemoryCharge charge(&budget, 0, account);
    charge.bytes_ = bytes;
    return charge;
  }
  ~MemoryCharge() { set(0); }
  MemoryCharge(MemoryCharge&& other) noexcept
      : budget_(other.budget_), account_(other.account_), bytes_(std::exchange(other.bytes_, 0)) {}
  MemoryCharge& operator=(MemoryCharge other) noexcept {
    std::swap(budget_, other.budget_);
    std::swap(account_, other.account_);
    std::swap(bytes_, other.bytes_);
    return *this;
  }

  MemoryBudget* budget() const { return budget_; }
  std::size_t bytes() const { return bytes_; }

  // The owner holds so much now, counted in whole steps.
  void set(std::size_t bytes) {
    const std::size_t wanted = bytes - bytes % kStepBytes;
    if (budget_ == nullptr || wanted == bytes_) return;
    const std::size_t change = wanted - std::exchange(bytes_, wanted);  // A decrease wraps around.
    budget_->used_.fetch_add(change, std::memory_order_relaxed);
    if (account_ != MemoryBudget::kNoAccount)
      budget_->accounts_[account_].fetch_add(change, std::memory_order_relaxed);
  }

 private:
  MemoryBudget* budget_;
  MemoryBudget::Account account_;
  std::size_t bytes_ = 0;
};

}  // namespace penstock::base
