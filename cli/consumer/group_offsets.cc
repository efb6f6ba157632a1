#include "cli/consumer/group_offsets.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "cli/consumer/broker_error.h"
#include "kafka/messages/offset_commit_request.h"
#include "kafka/messages/offset_commit_response.h"
#include "kafka/messages/offset_fetch_request.h"
#include "kafka/messages/offset_fetch_response.h"

namespace penstock::consumer {
namespace {

// These requests name their topics. This class remembers the ID that each name had when the request was
// built.
class NamedTopics {
 public:
  explicit NamedTopics(const TopicMetadata& metadata) : metadata_(metadata) {}

  // Returns the request's entry for the topic of `key`, or null if the topic no longer exists.
  template <typename Topic>
  Topic* entry(std::vector<Topic>& topics, const PartitionKey& key) {
    const std::optional<std::string> name = metadata_.topic_name(key.topic_id);
    if (!name) return nullptr;
    if (ids_.emplace(*name, key.topic_id).second) topics.emplace_back().name = *name;
    return &topics.back();
  }

  PartitionKey key(const std::string& topic, std::int32_t partition) { return {ids_[topic], partition}; }

 private:
  const TopicMetadata& metadata_;
  std::map<std::string, base::Uuid> ids_;
};

// Returns whether the lookup of a partition succeeded. Retriable errors are expected while leaders change.
base::Result<bool> check_lookup(std::int16_t error_code, const std::string& topic, std::int32_t partition) {
  if (error_code == 0) return true;
  const base::Error error = broker_error(error_code);
  if (error.code() == base::Errc::kUnavailable) return false;
  return base::fail(error.context(fmt::format("Failed to look up the offset of {}-{}", topic, partition)));
}

aio::Task<base::Result<Positions>> list_offsets_at(GroupSession& session, const Settings& settings,
                                                   PartitionSet partitions, std::int64_t timestamp) {
  std::map<view::TopicPartition, PartitionKey> keys;
  std::set<view::TopicPartition> named;
  for (const PartitionKey& key : partitions) {
    if (const auto name = session.metadata().topic_name(key.topic_id))
      keys[*named.insert({*name, key.partition}).first] = key;
  }
  CO_TRY_ASSIGN(const auto listed, co_await session.admin().list_offsets(std::move(named), timestamp,
                                                                         settings.is_read_committed));
  Positions found;
  for (const auto& [where, offset] : listed) {
    if (offset) found[keys.at(where)] = {*offset};
    if (!offset) CO_TRY(check_lookup(kafka::to_wire(offset.error()), where.topic, where.partition));
  }
  co_return found;
}

kafka::OffsetCommitRequest commit_request(const GroupSession& session, const Settings& settings,
                                          const Positions& positions) {
  NamedTopics names(session.metadata());
  kafka::OffsetCommitRequest request;
  request.group_id = settings.group;
  request.member_id = session.membership().id();
  request.generation_id_or_member_epoch = session.membership().epoch();
  request.group_instance_id = settings.instance_id;
  for (const auto& [key, position] : positions) {
    if (auto* topic = names.entry(request.topics, key))
      topic->partitions.push_back({key.partition, position.offset, position.leader_epoch});
  }
  return request;
}

bool has_stale_epoch(const kafka::OffsetCommitResponse& response) {
  return std::ranges::any_of(response.topics, [](const auto& topic) {
    return std::ranges::any_of(topic.partitions, [](const auto& one) {
      return one.error_code == kafka::to_wire(kafka::ErrorCode::kStaleMemberEpoch);
    });
  });
}

}  // namespace

aio::Task<base::Result<Positions>> fetch_committed_offsets(GroupSession& session, const Settings& settings,
                                                           PartitionSet partitions) {
  NamedTopics names(session.metadata());
  kafka::OffsetFetchRequest request;
  request.require_stable = true;
  auto& group = request.groups.emplace_back();
  group.group_id = settings.group;
  for (const PartitionKey& key : partitions) {
    if (auto* topic = names.entry(*group.topics, key)) topic->partition_indexes.push_back(key.partition);
  }
  Positions found;
  if (group.topics->empty()) co_return found;
  CO_TRY_ASSIGN(const auto response,
                co_await session.admin().ask_coordinator(settings.group, std::move(request)));
  for (const auto& result : response.groups) {
    if (result.error_code != 0) {
      co_return base::fail(
          broker_error(result.error_code)
              .context(fmt::format("Failed to fetch the offsets of group {}", settings.group)));
    }
    for (const auto& topic : result.topics) {
      for (const auto& one : topic.partitions) {
        CO_TRY_ASSIGN(const bool is_found, check_lookup(one.error_code, topic.name, one.partition_index));
        if (is_found)
          found[names.key(topic.name, one.partition_index)] = {one.committed_offset,
                                                               one.committed_leader_epoch};
      }
    }
  }
  co_return found;
}

aio::Task<base::Result<Positions>> find_reset_offsets(GroupSession& session, const Settings& settings,
                                                      PartitionSet partitions) {
  if (partitions.empty()) co_return Positions();
  if (settings.offset_reset == OffsetReset::kNone) {
    co_return base::fail(base::Errc::kOutOfRange,
                         fmt::format("Partition {} has no valid offset, and auto.offset.reset is none",
                                     session.metadata().describe(*partitions.begin())));
  }
  if (settings.offset_reset == OffsetReset::kEarliest)
    co_return co_await list_offsets_at(session, settings, std::move(partitions), kafka::kEarliestTimestamp);
  CO_TRY_ASSIGN(Positions ends,
                co_await list_offsets_at(session, settings, partitions, kafka::kLatestTimestamp));
  if (settings.offset_reset == OffsetReset::kLatest) co_return ends;
  // A partition without a recent record starts at its end. That was read first, so that no record is skipped.
  const std::int64_t since_ms =
      std::max<std::int64_t>(0, session.environment().clock.wall_ms() - settings.offset_reset_duration_ms);
  CO_TRY_ASSIGN(Positions recent, co_await list_offsets_at(session, settings, partitions, since_ms));
  for (auto& [key, position] : recent) {
    if (position.offset < 0 && ends.contains(key)) position = ends[key];
  }
  co_return recent;
}

aio::Task<> commit_offsets(GroupSession& session, const Settings& settings, Positions positions) {
  const auto& warn = session.environment().warn;
  const std::int64_t fencings = session.membership().fencings();
  const base::MonoTime deadline = session.now() + GroupSession::kCloseTimeout;
  for (aio::Backoff backoff = session.new_backoff(); session.membership().fencings() == fencings;) {
    kafka::OffsetCommitRequest request = commit_request(session, settings, positions);
    if (request.topics.empty()) co_return;
    const auto response = co_await session.admin().ask_coordinator(settings.group, std::move(request));
    if (!response) {
      for (const auto& [key, position] : positions) {
        warn(fmt::format("Failed to commit the offset of {}: {}", session.metadata().describe(key),
                         response.error().what()));
      }
      co_return;
    }
    // The response to a concurrent heartbeat brings the new epoch.
    if (has_stale_epoch(*response) && session.now() + backoff.delay() < deadline) {
      (void)co_await aio::sleep_for(session.environment().reactor, backoff.next());
      continue;
    }
    for (const auto& topic : response->topics) {
      for (const auto& one : topic.partitions) {
        if (one.error_code == 0) continue;
        warn(fmt::format("Failed to commit the offset of {}-{}: {}", topic.name, one.partition_index,
                         broker_error(one.error_code).what()));
      }
    }
    co_return;
  }
}

}  // namespace penstock::consumer
