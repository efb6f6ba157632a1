// Counts the producer IDs of all logs of a broker against one limit. An ID counts once for each log.
//
// Above the limit, logs evict idle producers. A live producer is never evicted, because its retry would then
// be appended twice. Instead, new producers are slowed to the limit's worth per kLiveMs. The limit is
// soft: the delay follows the append and ends after kDelayMaxMs, so enough concurrent producers outrun it.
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
  // A producer is live for this long after a write. This covers the default delivery timeouts of librdkafka
  // (five minutes) and of the Java producer (two minutes).
  static constexpr std::int64_t kLiveMs = 300'000;
  static constexpr std::int64_t kDelayMaxMs = 5'000;
  // Above the limit, a log still accepts this many new producers at once without a delay.
  static constexpr std::int64_t kBurst = 100;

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
    // Returns how long to delay the response to a producer that is new to this log.
    std::int64_t pace_new_producer_ms(std::int64_t now_ms);

   private:
    std::shared_ptr<ProducerBudget> budget_;
    std::int64_t count_ = 0;
    double backlog_ = 0;  // This many new producers have arrived faster than the log's rate.
    std::int64_t paced_ms_ = 0;
  };

  // REQUIRES: the limit is positive.
  explicit ProducerBudget(std::int64_t limit) : limit_(limit) {}

  void set_limit(std::int64_t limit) { limit_ = limit; }
  // Include the logs that are not open yet, so that those that open first leave room for them.
  void set_log_count(std::size_t count) { log_count_ = count; }

  std::int64_t limit() const { return limit_; }
  std::int64_t count() const { return count_; }
  bool is_exceeded() const { return count_ > limit_; }
  // Returns how many seemingly idle producers, the newest, a log always keeps. After a restart, only record
  // timestamps show who is live, and a producer may choose those freely.
  std::size_t kept_per_log() const;

 private:
  std::int64_t share_per_log() const;
  // Returns how many producers a log may hold before its new ones are delayed.
  std::int64_t undelayed_per_log() const;

  std::atomic<std::int64_t> limit_;
  std::atomic<std::int64_t> count_ = 0;
  std::atomic<std::size_t> log_count_ = 1;
};

}  // namespace penstock::storage
