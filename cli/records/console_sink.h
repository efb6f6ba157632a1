// Prints the records of Penstock's own consumers, up to the limits of the command line.
//
// Threads: those of RecordSink.
#pragma once

#include <chrono>
#include <cstdint>

#include "cli/consumer/record_sink.h"
#include "cli/consumer/settings.h"
#include "cli/records/console_consumer.h"
#include "cli/records/console_formatter.h"

namespace penstock::cli {

class ConsoleSink final : public consumer::RecordSink {
 public:
  ConsoleSink(ConsoleFormatter formatter, ConsoleLimits limits, consumer::GroupType type)
      : formatter_(std::move(formatter)), limits_(limits), type_(type) {}

  // Returns the number of records that have passed the filter.
  std::int64_t count() const { return count_; }
  base::Result<> check_decoded() const { return formatter_.check_decoded(); }

  bool wants_records() const override;
  bool is_finished() const override;
  base::Result<> write(const consumer::ConsumedRecord& consumed) override;
  base::Result<> flush() override;

 private:
  ConsoleFormatter formatter_;
  ConsoleLimits limits_;
  consumer::GroupType type_;
  std::int64_t count_ = 0;
  bool has_news_ = false;  // A record has arrived since the last flush.
  std::chrono::steady_clock::time_point last_record_ = std::chrono::steady_clock::now();
};

}  // namespace penstock::cli
