// Generates the records of a ProduceLoad and measures their acknowledgements, for either producer.
//
// Lifetime: the load and the report outlive it.
// Threads:  one.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/random.h"
#include "cli/perf/producer.h"

namespace penstock::perf {

class LoadMeter {
 public:
  LoadMeter(const ProduceLoad& load, const ProduceReport& report)
      : load_(load), report_(report), random_(load.seed), value_(load.record_bytes, ' ') {}

  void start() { start_us_ = interval_start_us_ = now_us(); }
  // Returns how many milliseconds remain until the record is due. It is infinite at rate 0.
  double early_ms(std::int64_t number) const;

  // The views are valid until the next call of generate(). The key is empty if the record has none.
  struct Record {
    std::string_view key;
    std::string_view value;
    std::int64_t created_us = 0;
  };
  Record generate(std::int64_t number);

  // The latency runs from the record's creation, so it includes the wait for buffer space.
  void count_acknowledged(std::int64_t created_us, std::int64_t value_bytes, std::int64_t acknowledged_us);
  // Also prints each distinct reason once.
  void count_failed(std::int64_t records, std::string_view reason);
  ProduceResult finish();

 private:
  const ProduceLoad& load_;
  const ProduceReport& report_;
  base::SeededRandom random_;
  std::string value_;
  std::string key_;
  ProduceResult result_;
  Sent interval_;
  std::int64_t start_us_ = 0;
  std::int64_t interval_start_us_ = 0;
  std::int64_t steady_start_us_ = 0;
};

}  // namespace penstock::perf
