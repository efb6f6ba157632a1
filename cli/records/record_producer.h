// Sends records with librdkafka, and reports each input line that was not written.
//
// Bounds:  librdkafka's queue is bounded, and send() waits for space in it.
// Threads: one.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/config.h"
#include "cli/client/rdkafka_handle.h"
#include "cli/records/line_reader.h"

namespace penstock::cli {

class RecordProducer {
 public:
  // With `is_sync`, each record is acknowledged before the next is sent. ERRORS: kInvalidArgument.
  static base::Result<std::unique_ptr<RecordProducer>> open(const std::string& bootstrap,
                                                            base::Properties properties, std::string topic,
                                                            bool is_sync);

  std::size_t record_bytes_max() const;
  // A record that cannot be sent is reported, and does not affect the others.
  void send(const InputRecord& record, std::int64_t line);
  // Names a line that was not written. After 20, they are only counted.
  void report_failure(std::int64_t line, std::optional<std::size_t> key_bytes,
                      std::optional<std::size_t> value_bytes, std::string_view why);
  void poll() { rd_kafka_poll(handle_.get(), 0); }
  // Waits until each record is acknowledged or has timed out. After an interrupt, it waits at most 3 s.
  void flush();

  std::int64_t written_count() const { return written_count_; }
  std::int64_t failed_count() const { return failed_count_; }

 private:
  static void on_delivery(rd_kafka_t* handle, const rd_kafka_message_t* message, void* opaque);
  base::Result<> open_topic();
  base::Result<> enqueue(const InputRecord& record, std::int64_t line);

  std::string topic_name_;
  bool is_sync_ = false;
  std::optional<int>
      block_ms_;  // This is max.block.ms. Without it, a record waits until its delivery times out.
  std::int64_t written_count_ = 0;
  std::int64_t failed_count_ = 0;
  KafkaHandle handle_;
  std::unique_ptr<rd_kafka_topic_t, RdKafkaFree<rd_kafka_topic_t, rd_kafka_topic_destroy>> topic_;
};

}  // namespace penstock::cli
