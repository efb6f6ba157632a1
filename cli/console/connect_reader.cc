#include "cli/console/connect_reader.h"

#include <algorithm>

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/aio/sleep.h"
#include "cli/view/configs.h"
#include "cli/view/group_state.h"
#include "kafka/error_codes.h"
#include "kafka/messages/fetch_request.h"
#include "kafka/messages/fetch_response.h"
#include "kafka/messages/metadata_request.h"

namespace penstock::console {
namespace {

constexpr std::size_t kStatusTopicNamesMax = 500;
constexpr std::size_t kStatusTopicsMax = 50;
constexpr std::size_t kStatusTopicBytesMax = 16 << 20;
constexpr std::size_t kStatusCallBytesMax = 64 << 20;
constexpr std::size_t kStatusesMax = 10'000;
constexpr std::int64_t kStatusCallSecondsMax = 10;
// A topic is foreign if so many of its records lack the key of a status.
constexpr std::size_t kForeignRecordsMin = 100;
// One step holds about all the records of one fetch.
constexpr std::int32_t kStatusFetchBytes = 256 << 10;
constexpr std::size_t kStatusStepRecordsMax = 2000;
// These are bits of a topic's authorized operations (KIP-430).
constexpr std::int32_t kTopicReadBit = 1 << 3;
constexpr std::int32_t kTopicDescribeConfigsBit = 1 << 10;

// Names that contain "connect" come first.
std::vector<std::string> status_topic_names(const kafka::MetadataResponse& cluster) {
  static const RE2 kLikely("(?i)connect.*status|status.*connect");
  static const RE2 kPossible("(?i)status(es)?([._-](storage|topic))*$");
  std::vector<std::string> names;
  std::vector<std::string> others;
  for (const TopicMetadata& topic : cluster.topics) {
    const std::string name = topic.name.value_or("");
    if (RE2::PartialMatch(name, kLikely)) {
      names.push_back(name);
    } else if (RE2::PartialMatch(name, kPossible)) {
      others.push_back(name);
    }
  }
  std::ranges::sort(names);
  std::ranges::sort(others);
  names.insert(names.end(), others.begin(), others.end());
  return names;
}

// A topic whose policy is unknown stays, because its keys decide.
aio::Task<> drop_uncompacted(kafka::AdminClient& admin, std::vector<TopicMetadata>& topics) {
  view::ConfigQuery query{.keys = {"cleanup.policy"}};
  for (const TopicMetadata& topic : topics) {
    if ((topic.topic_authorized_operations & kTopicDescribeConfigsBit) != 0)
      query.names.push_back(topic.name.value_or(""));
  }
  const auto all = co_await view::read_configs(admin, std::move(query));
  for (const view::Configs& configs : all) {
    const view::Config* policy = configs.find("cleanup.policy");
    if (policy != nullptr && policy->value && !policy->value->contains("compact"))
      std::erase_if(topics, [&configs](const TopicMetadata& topic) { return topic.name == configs.name; });
  }
}

// Like a worker, this reads uncommitted records. It does not wait for new ones.
aio::Task<base::Result<kafka::FetchResponse::PartitionData>> fetch_statuses(kafka::AdminClient& admin,
                                                                            const TopicMetadata& metadata,
                                                                            std::size_t position,
                                                                            std::int64_t offset) {
  const auto& source = metadata.partitions[position];
  if (source.leader_id < 0) co_return base::fail(base::Errc::kUnavailable, "The partition has no leader.");
  kafka::FetchRequest request;
  request.max_bytes = kStatusFetchBytes;
  auto& topic = request.topics.emplace_back();
  topic.topic = metadata.name.value_or("");
  topic.topic_id = metadata.topic_id;
  auto& partition = topic.partitions.emplace_back();
  partition.partition = source.partition_index;
  partition.fetch_offset = offset;
  partition.partition_max_bytes = kStatusFetchBytes;
  CO_TRY_ASSIGN(auto response,
                co_await admin.ask_broker(kafka::NodeId(source.leader_id), std::move(request)));
  if (response.error_code != 0) co_return base::fail(view::refusal(response.error_code));
  if (response.responses.empty() || response.responses[0].partitions.empty())
    co_return base::fail(base::Errc::kLimitExceeded,
                         "The broker throttled the request because you exceeded your quota.");
  co_return std::move(response.responses[0].partitions[0]);
}

// Returns the step without its records.
base::Result<Step> apply_statuses(base::ByteSpan batches, std::int64_t from, std::int64_t to,
                                  ConnectStatusTable& table) {
  TRY_ASSIGN(Step step,
             scan_records({.batches = batches},
                          {.from = from, .to = to, .limit = kStatusStepRecordsMax, .is_whole = true}));
  if (step.next == from) return base::fail(base::Errc::kUnavailable, "The broker returned no records.");
  for (const Found& record : step.records) table.apply(record);
  step.records.clear();
  return step;
}

}  // namespace

ConnectStatusReader::ConnectStatusReader(const Call& call)
    : call_(call), deadline_(call.reactor.now() + base::seconds(kStatusCallSecondsMax)) {}

aio::Task<base::Result<StatusTopicCandidates>> ConnectStatusReader::find_candidates() {
  kafka::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  request.topics.reset();
  CO_TRY_ASSIGN(const auto cluster, co_await call_.admin.metadata(request));
  std::vector<std::string> names = status_topic_names(cluster);
  StatusTopicCandidates found;
  if (names.empty()) co_return found;
  const auto keep_first = [&found](auto& list, std::size_t count_max) {
    if (list.size() <= count_max) return;
    found.unchecked += list.size() - count_max;
    list.resize(count_max);
  };
  keep_first(names, kStatusTopicNamesMax);
  request.include_topic_authorized_operations = true;
  auto& wanted = request.topics.emplace();
  for (const std::string& name : names) wanted.emplace_back().name = name;
  CO_TRY_ASSIGN(auto described, co_await call_.admin.metadata(std::move(request)));
  for (const std::string& name : names) {
    const auto topic = std::ranges::find_if(described.topics,
                                            [&name](const TopicMetadata& one) { return one.name == name; });
    if (topic != described.topics.end()) found.topics.push_back(*topic);
  }
  co_await drop_uncompacted(call_.admin, found.topics);
  keep_first(found.topics, kStatusTopicsMax);
  co_return found;
}

aio::Task<StatusTopic> ConnectStatusReader::read(const TopicMetadata& metadata) {
  if (metadata.error_code != 0) co_return StatusTopic{.problem = view::refusal(metadata.error_code).what()};
  // Brokers log and count each refusal, so an open page must not keep sending such a Fetch request.
  if ((metadata.topic_authorized_operations & kTopicReadBit) == 0)
    co_return StatusTopic{.problem = "You do not have the Read permission on this topic."};
  Progress progress;
  StatusTopic& topic = progress.topic;
  for (std::size_t i = 0; i < metadata.partitions.size() && !topic.is_foreign && topic.problem.empty(); ++i) {
    const base::Result<> result = co_await read_partition(metadata, i, progress);
    if (!result)
      topic.problem = fmt::format("Partition {} was not read to its end: {}",
                                  metadata.partitions[i].partition_index, result.error().what());
  }
  if (topic.problem.empty()) topic.is_foreign = !topic.table.is_confirmed();
  bytes_ += progress.bytes;
  statuses_ += topic.table.size();
  co_return std::move(topic);
}

base::Result<> ConnectStatusReader::check_budget(const Progress& progress) const {
  const auto exceeded = [](std::size_t limit, std::string_view what) {
    return base::fail(base::Errc::kLimitExceeded,
                      fmt::format("The console reads at most {} {}.", limit, what));
  };
  if (progress.bytes >= kStatusTopicBytesMax)
    return exceeded(kStatusTopicBytesMax >> 20U, "MiB of a status topic");
  if (bytes_ + progress.bytes >= kStatusCallBytesMax)
    return exceeded(kStatusCallBytesMax >> 20U, "MiB of all status topics");
  if (statuses_ + progress.topic.table.size() > kStatusesMax)
    return exceeded(kStatusesMax, "connectors and tasks");
  if (call_.reactor.now() >= deadline_)
    return base::fail(
        base::Errc::kTimedOut,
        fmt::format("Reading the status topics timed out after {} seconds.", kStatusCallSecondsMax));
  return {};
}

aio::Task<base::Result<>> ConnectStatusReader::read_partition(const TopicMetadata& metadata,
                                                              std::size_t position, Progress& progress) {
  ConnectStatusTable& table = progress.topic.table;
  // The end is the high watermark of the first response, so that busy workers cannot prolong the read.
  for (std::int64_t offset = 0, end = INT64_MAX; offset < end && !progress.topic.is_foreign;) {
    CO_TRY(check_budget(progress));
    CO_TRY_ASSIGN(const auto data, co_await fetch_statuses(call_.admin, metadata, position, offset));
    if (data.error_code == kafka::to_wire(kafka::ErrorCode::kOffsetOutOfRange)) {
      const view::TopicPartition where{metadata.name.value_or(""),
                                       metadata.partitions[position].partition_index};
      CO_TRY_ASSIGN(auto starts, co_await view::log_offsets(call_.admin, {where}, kafka::kEarliestTimestamp));
      if (starts[where] > offset) {
        offset = starts[where];
        continue;
      }
    }
    if (data.error_code != 0) co_return base::fail(view::refusal(data.error_code));
    if (end == INT64_MAX) end = data.high_watermark;
    if (offset >= end) break;
    const base::ByteSpan batches = data.records ? data.records->bytes : base::ByteSpan();
    const auto apply = [&] { return apply_statuses(batches, offset, end, table); };
    CO_TRY_ASSIGN(const Step step, co_await aio::run_blocking(call_.reactor, apply));
    offset = step.next;
    progress.bytes += std::max(step.bytes, batches.size());
    progress.records += step.looked;
    if (!table.problem().empty()) co_return base::fail(base::Errc::kCorrupt, table.problem());
    progress.topic.is_foreign = !table.is_confirmed() && progress.records >= kForeignRecordsMin;
  }
  co_return base::Result<>();
}

}  // namespace penstock::console
