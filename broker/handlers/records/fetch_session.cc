#include "broker/handlers/records/fetch_session.h"

#include <algorithm>
#include <limits>
#include <map>
#include <tuple>
#include <utility>

#include "base/aio/sleep.h"

namespace penstock::handlers {

using kafka::ErrorCode;
using kafka::FetchRequest;
using FetchedPartition = kafka::FetchResponse::PartitionData;

namespace {

constexpr std::int32_t kInitialEpoch = 0;
constexpr std::int32_t kFinalEpoch = -1;
constexpr std::int32_t kNoSession = 0;
constexpr std::int16_t kFirstFetchWithTopicIds = 13;
// A session that was not used for so long gives way to any other.
constexpr base::Duration kIdleMax = std::chrono::minutes(2);
// A follower that restarts leaves large sessions behind, and its new ones need their slots.
constexpr base::Duration kFollowerIdleMax = base::seconds(10);
constexpr std::size_t kTopicNameMax = 249;

std::int32_t next_epoch(std::int32_t epoch) {
  return epoch == std::numeric_limits<std::int32_t>::max() ? 1 : epoch + 1;
}

std::int32_t reader_of(const FetchRequest& request) {
  return std::max(request.replica_id, request.replica_state.replica_id);
}

// Every partition has its topic's name, here and in the session: a long one would be gigabytes of them.
bool names_what_no_topic_is(const FetchRequest& request) {
  const auto is_long = [](const auto& topic) { return topic.topic.size() > kTopicNameMax; };
  return std::ranges::any_of(request.topics, is_long) ||
         std::ranges::any_of(request.forgotten_topics_data, is_long);
}

// Whether the request may name a partition twice. Almost always a no, at the cost of sorting numbers.
bool may_repeat(const FetchRequest& request, std::size_t count) {
  if (count < 2) return false;
  std::vector<std::size_t> hashes;
  hashes.reserve(count);
  for (const FetchRequest::FetchTopic& topic : request.topics) {
    const std::size_t name = std::hash<std::string>()(topic.topic) ^ std::hash<base::Uuid>()(topic.topic_id);
    for (const FetchRequest::FetchPartition& partition : topic.partitions) {
      hashes.push_back((name + static_cast<std::size_t>(partition.partition)) * 0x9e3779b97f4a7c15ULL);
    }
  }
  std::ranges::sort(hashes);
  return std::ranges::adjacent_find(hashes) != hashes.end();
}

// Of a partition that is named twice the last word counts, in the first one's place, as in Kafka's map.
void keep_last_word(std::vector<FetchTarget>& targets) {
  std::map<std::tuple<std::string, base::Uuid, std::int32_t>, std::size_t> places;
  std::size_t kept = 0;
  for (FetchTarget& target : targets) {
    const auto [place, is_new] =
        places.emplace(std::tuple(target.topic, target.topic_id, target.partition.partition), kept);
    if (place->second != static_cast<std::size_t>(&target - targets.data())) {
      targets[place->second] = std::move(target);
    }
    if (is_new) ++kept;
  }
  targets.resize(kept);
}

std::vector<FetchTarget> targets_of(FetchRequest& request) {
  std::size_t count = 0;
  for (const FetchRequest::FetchTopic& topic : request.topics) count += topic.partitions.size();
  const bool must_check = may_repeat(request, count);
  std::vector<FetchTarget> targets;
  targets.reserve(count);
  for (FetchRequest::FetchTopic& topic : request.topics) {
    for (const FetchRequest::FetchPartition& partition : topic.partitions) {
      targets.push_back({.topic = topic.topic, .topic_id = topic.topic_id, .partition = partition});
    }
  }
  if (must_check) keep_last_word(targets);
  return targets;
}

bool has_news(const FetchedPartition& result) {
  return (result.records && result.records->size() > 0) || result.preferred_read_replica >= 0 ||
         result.diverging_epoch.epoch >= 0 || result.error_code != 0;
}

}  // namespace

std::vector<FetchedPartition>& rows_of_topic(kafka::FetchResponse& response, const std::string& name,
                                             const base::Uuid& id) {
  auto& topics = response.responses;
  if (topics.empty() || topics.back().topic_id != id || topics.back().topic != name)
    topics.push_back({.topic = name, .topic_id = id});
  return topics.back().partitions;
}

FetchSessionCache::FetchSessionCache(BrokerSessionSlots& slots, std::size_t reactor_index,
                                     std::size_t reactor_count, std::uint64_t seed)
    : slots_(slots), reactor_index_(reactor_index), reactor_count_(reactor_count), random_(seed) {}

FetchSessionCache::Key FetchSessionCache::key_of(const FetchTarget& target) {
  return {.topic = target.topic, .topic_id = target.topic_id, .partition = target.partition.partition};
}

FetchSessionCache::Remembered& FetchSessionCache::Session::put(FetchTarget target) {
  const auto [entry, is_new] = partitions.try_emplace(key_of(target));
  Remembered& known = entry->second;
  known.target = std::move(target);
  if (is_new) {
    known.turn = next_turn++;
    active.emplace_hint(active.end(), known.turn, &known);
  }
  activate(known);
  return known;
}

bool FetchSessionCache::Session::activate(Remembered& known) {
  if (!std::exchange(known.is_idle, false)) return false;
  active.emplace(known.turn, &known);
  return true;
}

std::vector<const FetchSessionCache::Remembered*> FetchSessionCache::Session::wake() {
  std::vector<const Remembered*> woken;
  if (!idle) return woken;
  for (const replication::PartitionKey& key : idle->changes().take()) {
    const auto known =
        partitions.find(has_topic_ids ? Key{{}, key.topic_id, key.partition.value()}
                                      : Key{topic_names[key.topic_id], {}, key.partition.value()});
    if (known != partitions.end() && activate(known->second)) woken.push_back(&known->second);
  }
  return woken;
}

void FetchSessionCache::Session::wake_all() {
  if (!idle) return;
  std::exchange(idle, nullptr)->close();
  topic_names.clear();
  for (auto& [key, known] : partitions) activate(known);
}

bool FetchSessionCache::Session::is_unused(base::MonoTime now) const {
  return now - used_at > (is_privileged ? kFollowerIdleMax : kIdleMax);
}

FetchContext FetchSessionCache::refuse(ErrorCode error) const {
  FetchContext context;
  context.kind = FetchKind::kRefused;
  context.error = error;
  return context;
}

FetchContext FetchSessionCache::begin(FetchRequest& request, std::int16_t version, base::MonoTime now,
                                      std::string_view principal, FetchConditions conditions) {
  if (names_what_no_topic_is(request)) return refuse(ErrorCode::kInvalidTopicException);
  FetchContext context;
  context.is_follower = reader_of(request) >= 0;
  context.has_topic_ids = version >= kFirstFetchWithTopicIds;
  context.principal = principal;
  const auto found = sessions_.find(request.session_id);
  const bool is_found = found != sessions_.end() && found->second.principal == principal;
  if (request.session_epoch == kInitialEpoch || request.session_epoch == kFinalEpoch) {
    // A full fetch ends the session that it names.
    if (is_found) close(found);
    context.kind = request.session_epoch == kFinalEpoch ? FetchKind::kSessionless : FetchKind::kFull;
    context.targets = targets_of(request);
    context.partition_count = context.targets.size();
    return context;
  }
  if (!is_found) return refuse(ErrorCode::kFetchSessionIdNotFound);
  Session& session = found->second;
  if (session.epoch != request.session_epoch) {
    if (session.epoch == next_epoch(request.session_epoch)) std::exchange(session.interruption, {}).cancel();
    return refuse(ErrorCode::kInvalidFetchSessionEpoch);
  }
  if (session.has_topic_ids != context.has_topic_ids) return refuse(ErrorCode::kFetchSessionTopicIdError);
  const bool fits = update(session, request);
  if (session.partitions.empty()) {
    close(found);
    context.kind = FetchKind::kSessionless;
    return context;
  }
  if (!fits) {
    // It has grown too much; the reader comes again with a full fetch, and gets a session if there is room.
    close(found);
    return refuse(ErrorCode::kFetchSessionIdNotFound);
  }
  session.used_at = now;
  session.epoch = next_epoch(session.epoch);
  context.kind = FetchKind::kIncremental;
  context.session_id = request.session_id;
  context.session_epoch = session.epoch;
  if (session.is_privileged) context.interrupted = session.interruption.token();
  if (conditions != session.conditions) {
    session.conditions = std::move(conditions);
    session.wake_all();
  }
  if (session.idle) session.idle->changes().note_fetch(now);
  list_targets(session, context);
  return context;
}

void FetchSessionCache::add_target(FetchContext& context, const Remembered& known) {
  context.targets.push_back(known.target);
  context.targets.back().told_high_watermark = known.high_watermark;
}

void FetchSessionCache::list_targets(Session& session, FetchContext& context) {
  session.wake();
  context.partition_count = session.partitions.size();
  if (session.active.size() < session.partitions.size()) context.idle = session.idle;
  context.targets.reserve(session.active.size());
  for (const auto& [turn, known] : session.active) add_target(context, *known);
}

void FetchSessionCache::add_woken(FetchContext& context) {
  const auto found = sessions_.find(context.session_id);
  if (found == sessions_.end() || found->second.idle != context.idle) return;
  Session& session = found->second;
  // A later request has taken over the session, and the changes are for that one.
  if (session.epoch != context.session_epoch) return;
  for (const Remembered* known : session.wake()) add_target(context, *known);
}

void FetchSessionCache::set_idle(const FetchContext& context, const IdleTargets& idle,
                                 replication::ReplicaManager& replicas, aio::Reactor& here) {
  const auto found = sessions_.find(context.session_id);
  if (idle.positions.empty() || found == sessions_.end() || found->second.epoch != context.session_epoch)
    return;
  Session& session = found->second;
  // Reports of earlier watches must not wake these targets again. A new watch checks its partition itself.
  session.wake();
  for (std::size_t i = 0; i < idle.positions.size(); ++i) {
    Remembered& known = session.partitions.at(key_of(context.targets[idle.positions[i]]));
    known.is_idle = true;
    known.watched_topic = idle.partitions[i].key.topic_id;
    if (!session.has_topic_ids) session.topic_names.try_emplace(known.watched_topic, known.target.topic);
    session.active.erase(known.turn);
  }
  if (!session.idle) session.idle = std::make_shared<replication::IdlePartitions>(replicas, here);
  session.idle->watch(idle.partitions);
}

void FetchSessionCache::close(std::unordered_map<std::int32_t, Session>::iterator session) {
  slots_.of(session->second.is_privileged).release(session->second.partitions.size());
  if (session->second.idle) session->second.idle->close();
  sessions_.erase(session);
}

bool FetchSessionCache::update(Session& session, FetchRequest& request) {
  const std::size_t before = session.partitions.size();
  for (FetchTarget& target : targets_of(request)) session.put(std::move(target));
  for (const FetchRequest::ForgottenTopic& topic : request.forgotten_topics_data) {
    for (const std::int32_t partition : topic.partitions) {
      const auto known =
          session.partitions.find({.topic = topic.topic, .topic_id = topic.topic_id, .partition = partition});
      if (known == session.partitions.end()) continue;
      if (session.idle && known->second.watched_topic != base::Uuid{})
        session.idle->forget({known->second.watched_topic, kafka::PartitionId(partition)});
      session.active.erase(known->second.turn);
      session.partitions.erase(known);
    }
  }
  return slots_.of(session.is_privileged).resize(before, session.partitions.size());
}

bool FetchSessionCache::must_tell(Remembered& known, const FetchedPartition& result) {
  bool is_news = has_news(result);
  if (known.high_watermark != result.high_watermark) {
    known.high_watermark = result.high_watermark;
    is_news = true;
  }
  if (known.log_start_offset != result.log_start_offset) {
    known.log_start_offset = result.log_start_offset;
    is_news = true;
  }
  // So that the recovery from the error is told too.
  if (result.error_code != 0) known.high_watermark = -1;
  return is_news;
}

FetchAnswer FetchSessionCache::finish(const FetchContext& context,
                                      const std::vector<FetchedPartition>& results, base::MonoTime now) {
  switch (context.kind) {
    case FetchKind::kRefused:
      return {.error = context.error};
    case FetchKind::kSessionless:
      return {.is_included = std::vector<bool>(results.size(), true)};
    case FetchKind::kFull:
      return finish_full(context, results, now);
    case FetchKind::kIncremental:
      return finish_incremental(context, results);
  }
  return {};
}

FetchAnswer FetchSessionCache::finish_full(const FetchContext& context,
                                           const std::vector<FetchedPartition>& results, base::MonoTime now) {
  FetchAnswer answer{.is_included = std::vector<bool>(results.size(), true)};
  if (results.empty() || !make_room(context.is_follower, results.size(), now)) return answer;
  answer.session_id = new_id();
  Session& session = sessions_[answer.session_id];
  session.principal = context.principal;
  session.has_topic_ids = context.has_topic_ids;
  session.is_privileged = context.is_follower;
  session.created_at = session.used_at = now;
  for (std::size_t i = 0; i < results.size(); ++i) must_tell(session.put(context.targets[i]), results[i]);
  slots_.of(session.is_privileged).resize(results.size(), session.partitions.size());
  return answer;
}

FetchAnswer FetchSessionCache::finish_incremental(const FetchContext& context,
                                                  const std::vector<FetchedPartition>& results) {
  FetchAnswer answer{.session_id = context.session_id,
                     .is_included = std::vector<bool>(results.size(), true)};
  const auto found = sessions_.find(context.session_id);
  if (found == sessions_.end()) return answer;  // Pushed out meanwhile: the next request hears of it.
  Session& session = found->second;
  if (session.epoch != context.session_epoch) return {.error = ErrorCode::kInvalidFetchSessionEpoch};
  for (std::size_t i = 0; i < results.size(); ++i) {
    const auto entry = session.partitions.find(key_of(context.targets[i]));
    if (entry == session.partitions.end()) continue;
    Remembered& known = entry->second;
    answer.is_included[i] = must_tell(known, results[i]);
    // Who got records goes last, so that all get their turn when the answer is full.
    if (results[i].records && results[i].records->size() > 0) {
      auto node = session.active.extract(known.turn);
      node.key() = known.turn = session.next_turn++;
      session.active.insert(session.active.end(), std::move(node));
    }
  }
  return answer;
}

bool FetchSessionCache::make_room(bool is_privileged, std::size_t partitions, base::MonoTime now) {
  SessionSlots& slots = slots_.of(is_privileged);
  if (!slots.could_hold(partitions)) return false;
  while (!slots.acquire(partitions)) {
    if (!push_out_one(is_privileged, partitions, now)) return false;
  }
  return true;
}

// Unused sessions go first. After them, a larger session replaces a smaller one that is old enough.
bool FetchSessionCache::push_out_one(bool is_privileged, std::size_t partitions, base::MonoTime now) {
  auto victim = sessions_.end();
  for (auto entry = sessions_.begin(); entry != sessions_.end(); ++entry) {
    const Session& session = entry->second;
    if (session.is_privileged != is_privileged) continue;
    if (session.is_unused(now)) {
      victim = entry;
      break;
    }
    if (now - session.created_at > kIdleMax && session.partitions.size() < partitions) {
      victim = entry;
      partitions = session.partitions.size();
    }
  }
  if (victim == sessions_.end()) return false;
  close(victim);
  return true;
}

void FetchSessionCache::close_unused(base::MonoTime now) {
  for (auto entry = sessions_.begin(); entry != sessions_.end();) {
    const auto session = entry++;
    if (session->second.is_unused(now)) close(session);
  }
}

std::int32_t FetchSessionCache::new_id() {
  while (true) {
    const std::uint64_t turn = random_.below((std::uint64_t{1} << 31) / reactor_count_ - 1);
    const auto id = static_cast<std::int32_t>(turn * reactor_count_ + reactor_index_);
    if (id != kNoSession && !sessions_.contains(id)) return id;
  }
}

FetchSessions::FetchSessions(std::vector<aio::Reactor*> reactors, std::size_t slots_max, std::uint64_t seed)
    : slots_({.sessions_max = slots_max, .partitions_max = kPartitionsMax}) {
  for (std::size_t i = 0; i < reactors.size(); ++i)
    parts_.push_back({reactors[i], FetchSessionCache(slots_, i, reactors.size(), seed + i)});
}

// A cache can evict only its own sessions, but unused ones on other reactors may hold the slots.
void FetchSessions::reclaim_slots(base::MonoTime now) {
  if (now < may_reclaim_at_.load()) return;
  may_reclaim_at_ = now + base::seconds(1);
  for (Part& part : parts_) part.reactor->post([&part] { part.cache.close_unused(part.reactor->now()); });
}

FetchSessions::Part& FetchSessions::part_of(aio::Reactor& home, std::int32_t session_id) {
  return parts_[session_id > 0 ? lane_of_session(session_id) : lane_of(home).value_or(0)];
}

std::optional<std::size_t> FetchSessions::lane_of(const aio::Reactor& reactor) const {
  const auto found = std::ranges::find(parts_, &reactor, &Part::reactor);
  if (found == parts_.end()) return std::nullopt;
  return static_cast<std::size_t>(found - parts_.begin());
}

aio::Task<FetchContext> FetchSessions::begin(aio::Reactor& home, FetchRequest request, std::int16_t version,
                                             std::string_view principal, FetchConditions conditions) {
  Part& part = part_of(home, request.session_id);
  auto open = [&] {
    return part.cache.begin(request, version, part.reactor->now(), principal, std::move(conditions));
  };
  co_return co_await aio::run_on(home, *part.reactor, std::move(open));
}

aio::Task<FetchAnswer> FetchSessions::finish(aio::Reactor& home, const FetchContext& context,
                                             const std::vector<FetchedPartition>& results) {
  Part& part = part_of(home, context.session_id);
  auto close = [&] { return part.cache.finish(context, results, part.reactor->now()); };
  FetchAnswer answer = co_await aio::run_on(home, *part.reactor, std::move(close));
  if (context.kind == FetchKind::kFull && answer.session_id == kNoSession) reclaim_slots(home.now());
  co_return answer;
}

}  // namespace penstock::handlers
