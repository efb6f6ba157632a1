#include "cli/perf/batch_producer.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "cli/framework/interrupt.h"
#include "cli/perf/load_meter.h"
#include "cli/producer/batch_sender.h"

namespace penstock::perf {

namespace {

// The tag of a record is the time of its creation.
class GeneratedRecords final : public producer::RecordSource {
 public:
  GeneratedRecords(const ProduceLoad& load, const ProduceReport& report)
      : load_(load), meter_(load, report) {}

  // Finding the brokers does not count as latency of the first records.
  void start(std::function<void()> /*wake*/) override { meter_.start(); }
  void stop() override { result_ = meter_.finish(); }

  Next next(base::MonoTime now) override {
    if (number_ == load_.records || cli::is_interrupted()) return End{};
    if (const double early_ms = meter_.early_ms(number_); early_ms > 0)
      return Pause{now + base::milliseconds(static_cast<std::int64_t>(std::clamp(early_ms, 1.0, 1000.0)))};
    const LoadMeter::Record record = meter_.generate(number_++);
    return producer::OutgoingRecord{
        .tag = record.created_us,
        .key = record.key.empty() ? std::nullopt : std::optional(base::as_bytes(record.key)),
        .value = base::as_bytes(record.value)};
  }

  void on_acknowledged(std::span<const producer::RecordStamp> records) override {
    const std::int64_t acknowledged_us = now_us();
    for (const producer::RecordStamp& record : records)
      meter_.count_acknowledged(record.tag, record.value_bytes, acknowledged_us);
  }

  void on_failed(std::span<const producer::RecordStamp> records, std::string_view reason) override {
    meter_.count_failed(std::ssize(records), reason);
  }

  const ProduceResult& result() const { return result_; }

 private:
  const ProduceLoad& load_;
  LoadMeter meter_;
  std::int64_t number_ = 0;
  ProduceResult result_;
};

}  // namespace

base::Result<ProduceResult> produce_in_batches(const ProduceLoad& load, const ProduceReport& report) {
  base::Properties properties = load.properties;
  properties.try_emplace("client.id", "perf-producer-client");
  TRY_ASSIGN(const producer::SenderOptions options,
             producer::sender_options_of(load.bootstrap, load.topic, std::move(properties), {}));
  GeneratedRecords records(load, report);
  TRY_ASSIGN(const producer::WireTotals totals, producer::send_records(options, records));
  ProduceResult result = records.result();
  if (!load.wants_metrics) return result;
  for (const auto& [name, total] :
       {std::pair("request", totals.requests), std::pair("response", totals.responses),
        std::pair("outgoing-byte", totals.outgoing_bytes), std::pair("incoming-byte", totals.incoming_bytes),
        std::pair("record-send", totals.records)}) {
    result
        .metrics[fmt::format("producer-metrics:{}-total:{{client-id={}}}", name, options.client.client_id)] =
        static_cast<double>(total);
  }
  return result;
}

}  // namespace penstock::perf
