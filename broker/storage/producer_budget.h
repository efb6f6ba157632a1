// Counts the producer IDs that all logs of a broker hold in memory against one limit. An ID counts once for
// each log. Above the limit, the logs that exceed their share move producers to disk (producer_eviction.h).
//
// Threads: any. A Charge is used by one thread at a time.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>

namespace penstock::storage {

class ProducerBudget {
 public:
  // A small limit may be exceeded by this many IDs before logs stop taking new producers.
  static constexpr std::int64_t kHeadroomMin = 65'536;

  // Holds one log's part of the count until it is destroyed.
  class Charge {
   public:
    Charge() = default;
    explicit Charge(std::shared_ptr<ProducerBudget> budget);
    Charge(Charge&& other) noexcept;
    Charge& operator=(Charge&& other) noexcept;
    Charge(const Charge&) = delete;
    Charge& operator=(const Charge&) = delete;
    ~Charge() { set(0); }

    const std::shared_ptr<ProducerBudget>& budget() const { return budget_; }
    void set(std::size_t count);

   private:
    std::shared_ptr<ProducerBudget> budget_;
    std::int64_t count_ = 0;
  };

  // REQUIRES: the limit is positive.
  explicit ProducerBudget(std::int64_t limit) : limit_(limit) {}

  void set_limit(std::int64_t limit) { limit_ = limit; }
  // Include the logs that are not open yet, so that those that open first leave memory for them.
  void set_log_count(std::size_t count) { log_count_ = count; }

  std::int64_t limit() const { return limit_; }
  std::int64_t count() const { return count_; }
  bool is_exceeded() const { return count_ > limit_; }
  // Returns whether producers arrive so much faster than they are evicted that the count has doubled.
  bool is_exhausted() const;
  // Returns how many producers a log may keep in memory even while the limit is exceeded.
  std::size_t share_per_log() const;

 private:
  std::atomic<std::int64_t> limit_;
  std::atomic<std::int64_t> count_ = 0;
  std::atomic<std::size_t> log_count_ = 1;
};

}  // namespace penstock::storage
