#include "cli/records/console_sink.h"

#include <utility>

#include "cli/framework/interrupt.h"
#include "cli/framework/output.h"

namespace penstock::cli {

bool ConsoleSink::wants_records() const {
  return !is_interrupted() && !is_output_closed() &&
         (!limits_.messages_max || count_ < *limits_.messages_max);
}

bool ConsoleSink::is_finished() const {
  return !wants_records() || (limits_.timeout_ms && std::chrono::steady_clock::now() - last_record_ >=
                                                        std::chrono::milliseconds(*limits_.timeout_ms));
}

base::Result<> ConsoleSink::write(const consumer::ConsumedRecord& consumed) {
  const kafka::Record& record = consumed.record;
  OutputRecord output{consumed.partition,
                      record.offset.value(),
                      record.timestamp,
                      consumed.is_log_append_time,
                      consumed.delivery_count,
                      record.key.transform(base::as_text),
                      record.value.transform(base::as_text)};
  if (record.header_count > 0) {
    for (const kafka::RecordHeader& header : record.headers())
      output.headers.emplace_back(header.key, header.value.transform(base::as_text));
  }
  has_news_ = true;
  if (!formatter_.selects(consumed.topic, output)) return {};
  // Kafka's tools also count a record that they fail to decode.
  ++count_;
  if (type_ == consumer::GroupType::kShare)
    return formatter_.print_if_decodable(consumed.topic, std::move(output));
  formatter_.print(consumed.topic, std::move(output));
  return {};
}

base::Result<> ConsoleSink::flush() {
  base::Result<> flushed = flush_output();
  if (std::exchange(has_news_, false)) last_record_ = std::chrono::steady_clock::now();
  return flushed;
}

}  // namespace penstock::cli
