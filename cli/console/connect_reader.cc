#include "cli/console/connect_reader.h"

#include <algorithm>

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/aio/sleep.h"
#include "kafka/client/configs.h"
#include "kafka/client/partition_reader.h"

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

// Returns the names that contain "status". Those of Kafka Connect and MirrorMaker 2 come first.
std::vector<std::string> status_topic_names(const view::Cluster& cluster) {
  static const RE2 kLikely("(?i)connect.*status|status.*connect|^mm2-status");
  static const RE2 kPossible("(?i)status");
  std::vector<std::string> names;
  std::vector<std::string> others;
  for (const view::Topic& topic : cluster.topics) {
    const std::string& name = topic.name;
    if (RE2::PartialMatch(name, kLikely)) {
      names.push_back(name);
    } else if (RE2::PartialMatch(name, kPossible)) {
      others.push_back(name);
    }
  }
  names.insert(names.end(), others.begin(), others.end());
  return names;
}

// A topic whose policy is unknown stays, because its keys decide.
aio::Task<> drop_uncompacted(kafka::AdminClient& admin, std::vector<view::Topic>& topics) {
  view::ConfigQuery query{.keys = {"cleanup.policy"}};
  for (const view::Topic& topic : topics) {
    if (topic.allows(view::Operation::kDescribeConfigs)) query.names.push_back(topic.name);
  }
  const auto all = co_await view::read_configs(admin, std::move(query));
  for (const view::Configs& configs : all) {
    const view::Config* policy = configs.find("cleanup.policy");
    if (policy != nullptr && policy->value && !policy->value->contains("compact"))
      std::erase_if(topics, [&configs](const view::Topic& topic) { return topic.name == configs.name; });
  }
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
  CO_TRY_ASSIGN(const view::Cluster cluster, co_await view::describe_topics(call_.admin, {}));
  std::vector<std::string> names = status_topic_names(cluster);
  StatusTopicCandidates found;
  if (names.empty()) co_return found;
  const auto keep_first = [&found](auto& list, std::size_t count_max) {
    if (list.size() <= count_max) return;
    found.unchecked += list.size() - count_max;
    list.resize(count_max);
  };
  keep_first(names, kStatusTopicNamesMax);
  CO_TRY_ASSIGN(const view::Cluster described, co_await view::describe_topics(call_.admin, {names, true}));
  CO_TRY(described.check_topics());
  for (const std::string& name : names) {
    if (const view::Topic* topic = described.topic(name)) found.topics.push_back(*topic);
  }
  co_await drop_uncompacted(call_.admin, found.topics);
  keep_first(found.topics, kStatusTopicsMax);
  co_return found;
}

aio::Task<StatusTopic> ConnectStatusReader::read(const view::Topic& metadata) {
  // Brokers log and count each refusal, so an open page must not keep sending such a Fetch request.
  if (!metadata.allows(view::Operation::kRead))
    co_return StatusTopic{.problem = "You do not have the Read permission on this topic."};
  Progress progress;
  StatusTopic& topic = progress.topic;
  for (std::size_t i = 0; i < metadata.partitions.size() && !topic.is_foreign && topic.problem.empty(); ++i) {
    const base::Result<> result = co_await read_partition(metadata, i, progress);
    if (!result)
      topic.problem = fmt::format("Partition {} was not read to its end: {}", metadata.partitions[i].index,
                                  result.error().what());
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

aio::Task<base::Result<>> ConnectStatusReader::read_partition(const view::Topic& metadata,
                                                              std::size_t position, Progress& progress) {
  ConnectStatusTable& table = progress.topic.table;
  if (!metadata.partitions[position].leader)
    co_return base::fail(base::Errc::kUnavailable, "The partition has no leader.");
  const kafka::PartitionReader reader(call_.admin, {metadata.name, metadata.partitions[position].index},
                                      kStatusFetchBytes);
  CO_TRY_ASSIGN(std::int64_t offset, co_await reader.list_offset(kafka::LogBound::kStart));
  // The end is fixed, so that busy workers cannot prolong the read.
  CO_TRY_ASSIGN(const std::int64_t end, co_await reader.list_offset(kafka::LogBound::kEnd));
  while (offset < end && !progress.topic.is_foreign) {
    CO_TRY(check_budget(progress));
    // Like a worker, this reads uncommitted records.
    CO_TRY_ASSIGN(const auto fetched, co_await reader.fetch_existing(offset, false));
    const base::ByteSpan batches = fetched.records.bytes;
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
