// The console producer's input blocks, so its sender runs on a second thread.
#include <condition_variable>
#include <deque>
#include <mutex>
#include <thread>
#include <utility>

#include "base/assert.h"
#include "cli/client/rdkafka_security.h"
#include "cli/framework/progress.h"
#include "cli/producer/batch_sender.h"
#include "cli/producer/record_producer.h"

namespace penstock::producer {

namespace {

// Larger batches leave the CPU's cache, and malloc maps each one again. The stride is Java's default.
constexpr BatchingOptions kConsoleBatching = {
    .batch_bytes = 120'000, .reserved_bytes_min = 512, .stride_bytes = 16 << 10, .keeps_order = true};
constexpr std::size_t kQueuedChunksMax = 8;

class BatchingProducer final : public RecordProducer, private RecordSource {
 public:
  BatchingProducer(SenderOptions options, bool is_sync, LineOutcomes& outcomes)
      : options_(std::move(options)), is_sync_(is_sync), outcomes_(outcomes) {}

  std::size_t record_bytes_max() const override {
    return static_cast<std::size_t>(options_.batching.request_bytes_max);
  }
  bool send(RecordChunk records) override;
  base::Result<> flush() override;

 private:
  // These run on the sender's thread.
  void run_sender();
  void start(std::function<void()> wake) override;
  void stop() override { start(nullptr); }
  Next next(base::MonoTime now) override;
  void on_acknowledged(std::span<const RecordStamp> records) override;
  void on_failed(std::span<const RecordStamp> records, std::string_view reason) override;

  // REQUIRES: the sender has stopped.
  void fail_unsent(RecordChunk& records);

  const SenderOptions options_;
  const bool is_sync_;
  LineOutcomes& outcomes_;
  // These belong to the sender's thread.
  RecordChunk current_;
  std::int64_t unsettled_ = 0;

  std::mutex mutex_;  // It guards the members below.
  std::condition_variable has_space_;
  std::deque<RecordChunk> queued_;
  std::function<void()> wake_;
  bool is_input_ended_ = false;
  std::optional<base::Result<>> result_;  // It is set when the sender has stopped.

  std::thread sender_;
};

bool BatchingProducer::send(RecordChunk records) {
  std::unique_lock lock(mutex_);
  if (records.is_empty()) return !result_;
  // A lookup can create the topic, so the sender starts with the first record.
  if (!sender_.joinable()) sender_ = std::thread([this] { run_sender(); });
  has_space_.wait(lock, [this] { return result_ || queued_.size() < kQueuedChunksMax; });
  if (result_) {
    fail_unsent(records);
    return false;
  }
  queued_.push_back(std::move(records));
  if (wake_ && queued_.size() == 1) wake_();
  return true;
}

base::Result<> BatchingProducer::flush() {
  if (!sender_.joinable()) return {};
  {
    const std::lock_guard lock(mutex_);
    is_input_ended_ = true;
    if (wake_) wake_();
  }
  const cli::Progress progress("waiting for the brokers to acknowledge the records");
  sender_.join();
  return result_.value_or(base::Result<>());
}

void BatchingProducer::run_sender() {
  const base::Result<WireTotals> sent = send_records(options_, *this);
  const std::lock_guard lock(mutex_);
  result_ = sent ? base::Result<>() : base::fail(sent.error());
  fail_unsent(current_);
  for (RecordChunk& records : queued_) fail_unsent(records);
  has_space_.notify_one();
}

void BatchingProducer::fail_unsent(RecordChunk& records) {
  const std::string reason = result_ && !*result_ ? result_->error().what() : std::string(kSendInterrupted);
  while (const auto record = records.take()) outcomes_.report_failure(record->stamp(), reason);
}

void BatchingProducer::start(std::function<void()> wake) {
  const std::lock_guard lock(mutex_);
  wake_ = std::move(wake);
}

RecordSource::Next BatchingProducer::next(base::MonoTime /*now*/) {
  if (is_sync_ && unsettled_ > 0) return Pause{};
  if (current_.is_empty()) {
    const std::lock_guard lock(mutex_);
    if (queued_.empty()) return is_input_ended_ ? Next(End{}) : Next(Pause{});
    current_ = std::move(queued_.front());
    queued_.pop_front();
    // The input resumes with several chunks at once, which saves switches between the threads.
    if (queued_.size() <= kQueuedChunksMax / 2) has_space_.notify_one();
  }
  const std::optional<OutgoingRecord> record = current_.take();
  BASE_ASSERT(record.has_value(), "no queued chunk is empty");
  ++unsettled_;
  return *record;
}

void BatchingProducer::on_acknowledged(std::span<const RecordStamp> records) {
  unsettled_ -= std::ssize(records);
  outcomes_.count_written(std::ssize(records));
}

void BatchingProducer::on_failed(std::span<const RecordStamp> records, std::string_view reason) {
  unsettled_ -= std::ssize(records);
  for (const RecordStamp& record : records) outcomes_.report_failure(record, reason);
}

}  // namespace

base::Result<std::unique_ptr<RecordProducer>> open_batching_producer(ConsoleSettings settings,
                                                                     LineOutcomes& outcomes) {
  TRY_ASSIGN(SenderOptions options, sender_options_of(settings.bootstrap, outcomes.topic(),
                                                      std::move(settings.properties), kConsoleBatching));
  TRY(cli::check_login(options.client.security, settings.bootstrap));
  return std::make_unique<BatchingProducer>(std::move(options), settings.is_sync, outcomes);
}

}  // namespace penstock::producer
