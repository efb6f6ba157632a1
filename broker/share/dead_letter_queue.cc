#include "broker/share/dead_letter_queue.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include <fmt/format.h>

#include "base/aio/backoff.h"
#include "base/aio/sleep.h"
#include "base/metrics.h"
#include "broker/metadata/config_view.h"
#include "broker/metadata/group_config.h"
#include "broker/metadata/image_source.h"
#include "broker/replication/partition_set.h"
#include "broker/share/batch_reader.h"
#include "broker/share/dead_letter_batch.h"
#include "broker/share/logger.h"

namespace penstock::share {

namespace {

using kafka::ErrorCode;

base::Counter dead_letters_written("penstock_share_dlq_records_total",
                                   "Records that share groups wrote to dead-letter topics.");
base::Counter dead_letters_failed(
    "penstock_share_dlq_failed_records_total",
    "Records whose dead letter failed and is being retried. A record counts again for each minute that it "
    "waits.");

constexpr base::Duration kDeadLetterDelayMin = base::milliseconds(100);
constexpr base::Duration kDeadLetterDelayMax = base::seconds(5);
// A write that keeps failing is logged and counted at this interval.
constexpr base::Duration kDeadLetterReportInterval = base::seconds(60);
// A batch is no larger than this even if the topic allows it.
constexpr std::size_t kDeadLetterBatchBytesMax = 16 << 20;

Status check_dead_letter_topic(const metadata::MetadataImage& image,
                               const metadata::GroupSettings& settings) {
  const std::string& name = settings.errors_deadletterqueue_topic_name;
  const std::string& prefix = settings.errors_deadletterqueue_topic_name_prefix;
  const auto invalid = [](std::string why) { return Status{ErrorCode::kInvalidConfig, std::move(why)}; };
  if (name.starts_with("__")) return invalid(fmt::format("the name of topic {} starts with __", name));
  if (!name.starts_with(prefix)) {
    return invalid(
        fmt::format("the name of topic {} does not start with {} (errors.deadletterqueue.topic.name.prefix)",
                    name, prefix));
  }
  if (image.topic(name) != nullptr) {
    if (metadata::is_dead_letter_topic(image, name)) return {};
    return invalid(fmt::format("topic {} does not have errors.deadletterqueue.group.enable=true", name));
  }
  if (settings.errors_deadletterqueue_auto_create_topics_enable) return {};
  return invalid(fmt::format(
      "topic {} does not exist, and errors.deadletterqueue.auto.create.topics.enable is false", name));
}

std::size_t dead_letter_bytes_max(const metadata::BrokerConfigView& configs,
                                  const metadata::MetadataImage& image, const std::string& topic) {
  const std::string text = configs.topic_value(image, topic, "max.message.bytes").text;
  std::size_t bytes = 0;
  std::from_chars(text.data(), text.data() + text.size(), bytes);
  return std::min(bytes, kDeadLetterBatchBytesMax);
}

Status failed_step(ErrorCode error, std::string_view step, std::string_view topic) {
  return {error, fmt::format("{} topic {} failed with {}", step, topic, kafka::error_name(error))};
}

void report_failed_dead_letters(replication::PartitionSet& set, const SharePartitionId& id,
                                std::span<const DeadLetterRange> letters, const Status& status) {
  std::int64_t records = 0;
  for (const DeadLetterRange& letter : letters) records += letter.last_offset - letter.first_offset + 1;
  dead_letters_failed.add(static_cast<std::uint64_t>(records));
  const replication::Partition* partition = set.find(id.key);
  logger.error(
      "Failed to write {} records of {} between offsets {} and {} to the dead-letter queue of share group "
      "{}: "
      "{}; retrying. The group stops consuming this partition when it reaches "
      "share.partition.max.record.locks.",
      records, partition != nullptr ? partition->name() : "a deleted partition", letters.front().first_offset,
      letters.back().last_offset, id.group_id, status.message);
}

}  // namespace

aio::Task<std::optional<std::int64_t>> DeadLetterQueue::write(replication::PartitionSet& set,
                                                              const SharePartitionId& id,
                                                              std::span<const DeadLetterRange> letters,
                                                              aio::CancelToken cancelled) const {
  aio::Reactor& reactor = set.reactor();
  const base::MonoTime begun = reactor.now();
  std::optional<base::MonoTime> reported;
  for (aio::Backoff backoff(kDeadLetterDelayMin, kDeadLetterDelayMax);;) {
    const Attempt attempt = co_await try_write(set, id, letters);
    if (cancelled.is_cancelled()) co_return std::nullopt;
    if (attempt.status.is_ok()) co_return attempt.last_offset;
    // A retriable error usually ends with a leader change, so it is reported only if it lasts.
    if (reactor.now() >= reported.value_or(begun) + kDeadLetterReportInterval ||
        (!reported && !kafka::is_retriable(attempt.status.error))) {
      reported = reactor.now();
      report_failed_dead_letters(set, id, letters, attempt.status);
    }
    if (!co_await aio::sleep_for(reactor, backoff.next(), cancelled)) co_return std::nullopt;
  }
}

aio::Task<DeadLetterQueue::Attempt> DeadLetterQueue::try_write(
    replication::PartitionSet& set, const SharePartitionId& id,
    std::span<const DeadLetterRange> letters) const {
  aio::Reactor& reactor = set.reactor();
  const metadata::ImagePtr image = parts_.images.current();
  const metadata::GroupSettings settings = metadata::group_settings(parts_.groups, *image, id.group_id);
  if (settings.errors_deadletterqueue_topic_name.empty()) {
    logger.warn(
        "Archiving the records between offsets {} and {} without dead letters, because share group {} no "
        "longer has errors.deadletterqueue.topic.name",
        letters.front().first_offset, letters.back().last_offset, id.group_id);
    co_return Attempt{.last_offset = letters.back().last_offset};
  }
  if (Status status = check_dead_letter_topic(*image, settings); !status.is_ok())
    co_return Attempt{std::move(status)};
  const std::string& name = settings.errors_deadletterqueue_topic_name;
  const auto topic = image->topic(name);
  if (topic == nullptr) {
    ErrorCode error = co_await parts_.create_topic(reactor, name);
    // The next attempt finds the topic in the metadata.
    if (error == ErrorCode::kNone || error == ErrorCode::kTopicAlreadyExists)
      error = ErrorCode::kLeaderNotAvailable;
    co_return Attempt{failed_step(error, "creating", name)};
  }
  const kafka::PartitionId index(id.key.partition.value() % std::max(topic->partition_count(), 1));
  const metadata::Partition* target = topic->partition(index);
  const auto source_topic = image->topic(id.key.topic_id);
  if (target == nullptr || target->leader == metadata::kNoLeader || source_topic == nullptr)
    co_return Attempt{failed_step(ErrorCode::kLeaderNotAvailable, "producing to", name)};

  BatchRead originals;
  if (settings.errors_deadletterqueue_copy_record_enable) {
    BatchReader reader(set, id.key);
    originals =
        co_await reader.read({.offset = letters.front().first_offset,
                              .records = letters.back().last_offset - letters.front().first_offset + 1,
                              .bytes_max = BatchReader::kReadBytesMax});
    // After other errors the records are deleted or corrupt, and the headers are all that can be written.
    if (originals.is_disk_busy || originals.error == ErrorCode::kNotLeaderOrFollower)
      co_return Attempt{failed_step(ErrorCode::kRequestTimedOut, "reading", source_topic->name)};
    if (originals.error == ErrorCode::kOffsetOutOfRange) letters = letters.first(1);
  }
  const DeadLetterSource source{id.group_id, source_topic->name, id.key.partition.value(),
                                originals.records.bytes};
  const std::size_t bytes_max = dead_letter_bytes_max(parts_.configs, *image, name);
  auto build = [&source, letters, bytes_max, now_ms = reactor.wall_ms()] {
    return build_dead_letter_batch(source, letters, bytes_max, now_ms);
  };
  DeadLetterBatch batch = co_await aio::run_blocking(reactor, std::move(build));
  Append append{kafka::NodeId(target->leader), name, {topic->id, index}, std::move(batch.bytes)};
  const ErrorCode error = co_await parts_.append(reactor, std::move(append));
  if (error != ErrorCode::kNone) co_return Attempt{failed_step(error, "producing to", name)};
  dead_letters_written.add(static_cast<std::uint64_t>(batch.records));
  co_return Attempt{.last_offset = batch.last_source_offset};
}

}  // namespace penstock::share
