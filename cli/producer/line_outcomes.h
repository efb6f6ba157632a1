// Counts the outcomes of the console producer's records, and names each input line that was not written.
//
// Bounds:  after 20 lines, failures are only counted.
// Threads: any.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "cli/producer/accumulator.h"

namespace penstock::producer {

class LineOutcomes {
 public:
  explicit LineOutcomes(std::string topic) : topic_(std::move(topic)) {}

  void count_written(std::int64_t records) { written_count_ += records; }
  // The size of a null key or value is -1.
  void report_failure(std::int64_t line, std::int64_t key_bytes, std::int64_t value_bytes,
                      std::string_view reason);
  // The record's tag is its line.
  void report_failure(const RecordStamp& record, std::string_view reason) {
    report_failure(record.tag, record.key_bytes, record.value_bytes, reason);
  }

  const std::string& topic() const { return topic_; }
  std::int64_t written_count() const { return written_count_; }
  std::int64_t failed_count() const { return failed_count_; }
  // Failures are reported by partition, so this line need not be among those that are named.
  std::int64_t first_failed_line() const { return first_failed_line_; }

 private:
  const std::string topic_;
  std::atomic<std::int64_t> written_count_ = 0;
  std::atomic<std::int64_t> failed_count_ = 0;
  std::atomic<std::int64_t> first_failed_line_ = INT64_MAX;
};

}  // namespace penstock::producer
