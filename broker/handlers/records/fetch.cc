// Fetch: records from many partitions, by long poll, with incremental sessions (KIP-227), leader epochs
// (KIP-320), reads from the nearest replica (KIP-392), topic ids (KIP-516) and leader hints (KIP-951).
//
// Records are not copied: the answer refers to cached batches or to ranges of segment files.
//
// The session lookup, the reads and the wait run on one reactor, which serving_lane() selects. Only the
// response is assembled on the connection's reactor.
#include <algorithm>

#include "base/aio/cross_reactor.h"
#include "base/metrics.h"
#include "broker/handlers/access.h"
#include "broker/handlers/records/fetch_session.h"
#include "broker/handlers/records/fetch_zone.h"
#include "broker/handlers/records/implicit_session.h"
#include "broker/handlers/records/long_poll.h"
#include "broker/handlers/records/partition_lookup.h"
#include "broker/handlers/records/record_traffic.h"
#include "broker/handlers/records/refresh_prompts.h"
#include "broker/handlers/records/replica_waits.h"
#include "broker/handlers/records/topic_tally.h"
#include "broker/metadata/image_source.h"
#include "broker/replication/fetch.h"
#include "broker/replication/replica_manager.h"
#include "kafka/messages/fetch_request.h"
#include "kafka/messages/fetch_response.h"

namespace penstock::handlers {

namespace {

using kafka::ErrorCode;
using kafka::FetchRequest;
using kafka::FetchResponse;
using replication::FetchOutcome;
using replication::Isolation;
using security::Operation;
using PartitionData = FetchResponse::PartitionData;

base::CounterArray fetch_errors("penstock_fetch_errors_total", "Partition-level errors in Fetch responses.",
                                "error", [](std::size_t code) {
                                  return kafka::error_name(static_cast<ErrorCode>(code));
                                });

// Nobody waits longer, whatever the request says.
constexpr std::int32_t kWaitMsMax = 300'000;
// This is about what a partition takes while its fetch waits. An idle one is only a row of the request.
constexpr std::size_t kFetchedPartitionCostBytes = 1200;
constexpr std::size_t kIdlePartitionCostBytes = 128;
// Older clients do not retry KAFKA_STORAGE_ERROR.
constexpr std::int16_t kFirstFetchVersionWithStorageError = 6;
constexpr std::int16_t kFirstFetchVersionById = 13;

// Shortens a wait so that those of idle followers end together. Waking a reactor costs more than such a round
// does. The next wait then starts on the grid, and has its full length.
std::int64_t aligned_wait_ms(std::int32_t wait_ms, std::int64_t wall_ms) {
  constexpr std::int32_t kGridMs = 500;
  return wait_ms < kGridMs ? wait_ms : wait_ms - (wall_ms + wait_ms) % kGridMs;
}

// What the whole request says, apart from its partitions.
struct FetchTerms {
  std::int32_t replica_id = -1;
  std::int64_t replica_epoch = -1;
  std::int32_t max_wait_ms = 0;
  std::int64_t bytes_min = 0;
  std::int64_t bytes_max = 0;
  Isolation isolation = Isolation::kReadUncommitted;

  bool is_follower() const { return replica_id >= 0; }
};

FetchTerms terms_of(const FetchRequest& request, std::int64_t bytes_limit) {
  FetchTerms terms;
  terms.replica_id = std::max(request.replica_id, request.replica_state.replica_id);
  terms.replica_epoch = request.replica_state.replica_epoch;
  terms.max_wait_ms = std::clamp(request.max_wait_ms, 0, kWaitMsMax);
  terms.bytes_max = std::clamp<std::int64_t>(request.max_bytes, 0, bytes_limit);
  terms.bytes_min = std::min<std::int64_t>(request.min_bytes, terms.bytes_max);
  if (terms.is_follower()) {
    terms.isolation = Isolation::kLogEnd;
  } else if (request.isolation_level == 1) {
    terms.isolation = Isolation::kReadCommitted;
  }
  return terms;
}

PartitionData not_fetched(std::int32_t partition, ErrorCode error) {
  PartitionData data;
  data.partition_index = partition;
  data.error_code = kafka::to_wire(error);
  data.high_watermark = -1;
  data.records.emplace();
  return data;
}

PartitionData fetch_answer_of(std::int32_t partition, FetchOutcome& outcome, Isolation isolation) {
  // Kafka's followers take the leader's log start offset from a response with this error.
  const bool has_moved = outcome.read.error == ErrorCode::kOffsetMovedToTieredStorage;
  if (!outcome.read.is_ok() && !has_moved) return not_fetched(partition, outcome.read.error);
  PartitionData data;
  data.error_code = kafka::to_wire(outcome.read.error);
  data.partition_index = partition;
  data.preferred_read_replica = outcome.read.preferred_reader.value();
  data.high_watermark = outcome.read.high_watermark.value();
  data.last_stable_offset = outcome.read.last_stable_offset.value();
  data.log_start_offset = outcome.read.log_start_offset.value();
  if (outcome.read.diverging) {
    data.diverging_epoch = {.epoch = outcome.read.diverging->epoch.value(),
                            .end_offset = outcome.read.diverging->end_offset.value()};
  }
  if (isolation == Isolation::kReadCommitted) {
    for (const storage::AbortedTransaction& aborted : outcome.read.aborted) {
      data.aborted_transactions->push_back(
          {.producer_id = aborted.producer_id.value(), .first_offset = aborted.first_offset.value()});
    }
  } else {
    data.aborted_transactions.reset();
  }
  data.records = std::move(outcome.read.records);
  return data;
}

// Returns the lane of the session, else the one that owns all requested partitions, if there is one. The
// partitions of a Penstock follower's fetch have one owner if both brokers have as many reactors.
std::optional<std::size_t> serving_lane(const RequestContext& context, const FetchRequest& request) {
  const FetchSessions& sessions = *context.services.fetch_sessions;
  if (request.session_id > 0 && request.session_epoch > 0)
    return sessions.lane_of_session(request.session_id);
  // A request_percentage quota measures only the connection's reactor.
  if (context.is_timed) return std::nullopt;
  const metadata::ImagePtr image = context.services.images->current();
  const bool is_by_id = context.api_version >= kFirstFetchVersionById;
  aio::Reactor* only = nullptr;
  for (const FetchRequest::FetchTopic& named : request.topics) {
    const TopicLookup topic = look_up_topic(*image, named.topic, named.topic_id, is_by_id);
    if (topic.topic == nullptr) continue;
    for (const FetchRequest::FetchPartition& partition : named.partitions) {
      const replication::PartitionKey key{topic.topic->id, kafka::PartitionId(partition.partition)};
      aio::Reactor* owner = &context.services.replicas->set_of(key).reactor();
      if (only != nullptr && owner != only) return std::nullopt;
      only = owner;
    }
  }
  return only == nullptr ? std::nullopt : sessions.lane_of(*only);
}

class Fetch {
 public:
  Fetch(RequestContext& context, FetchRequest request, aio::Reactor& here)
      : context_(context),
        here_(here),
        request_(std::move(request)),
        terms_(terms_of(request_, context.services.replicas->config().fetch_bytes_max())),
        zone_(context, request_, terms_.replica_id) {}

  aio::Task<FetchResponse> run() {
    context_.is_of_follower = terms_.is_follower() && may_on_cluster(context_, Operation::kClusterAction);
    prompts_refresh_ = RefreshPrompts::is_due(context_) && RefreshPrompts::take(context_, false);
    const std::shared_ptr<ImplicitSession> implicit = acquire_implicit_session();
    implicit_ = implicit.get();
    aio::CancelToken disconnected = context_.disconnected;
    aio::CancelToken::Registration relay;
    if (&here_ != &context_.reactor) {
      // A token belongs to one reactor.
      const aio::CancelSource source;
      disconnected = source.token();
      relay = context_.disconnected.on_cancel(
          [&here = here_, source] { here.post([relayed = source]() mutable { relayed.cancel(); }); });
    }
    const auto serve_here = [this, &disconnected] { return serve(disconnected); };
    const FetchAnswer answer = co_await aio::call_on(context_.reactor, here_, serve_here);
    for (const std::size_t i : positions_) count_traffic(session_.targets[i], results_[i]);
    zone_.finish();
    FetchResponse response;
    response.error_code = kafka::to_wire(answer.error);
    response.session_id = answer.session_id;
    if (answer.error == ErrorCode::kNone) collect(answer, response);
    if (implicit) implicit->release();
    co_return response;
  }

 private:
  // Returns null unless the fetch can use its connection's implicit session.
  std::shared_ptr<ImplicitSession> acquire_implicit_session() const {
    const bool is_sessionless = request_.session_id == 0 && request_.session_epoch == -1;
    // A fetch of one partition runs on that partition's reactor, where a watch saves nothing.
    const bool has_several =
        request_.topics.size() > 1 || (!request_.topics.empty() && request_.topics[0].partitions.size() > 1);
    if (!is_sessionless || !has_several || terms_.is_follower() || quota_bytes() == 0) return nullptr;
    if (context_.implicit_session == nullptr || context_.disconnected.is_cancelled()) return nullptr;
    std::shared_ptr<void>& held = *context_.implicit_session;
    if (!held) held = std::make_shared<ImplicitSession>(context_.services.fetch_sessions->implicit_slots());
    auto session = std::static_pointer_cast<ImplicitSession>(held);
    return session->acquire() ? session : nullptr;
  }

  // Resets implicit_ if it cannot serve the request.
  void begin_implicit_session() {
    const bool is_by_id = context_.api_version >= kFirstFetchVersionById;
    std::optional<FetchContext> begun = implicit_->begin(request_, is_by_id, *image_, conditions(), here_);
    if (!begun) {
      implicit_ = nullptr;
      return;
    }
    session_ = std::move(*begun);
    if (context_.trace == nullptr) return;
    for (const FetchRequest::FetchTopic& named : request_.topics) {
      if (const auto topic = look_up_topic(*image_, named.topic, named.topic_id, is_by_id).topic)
        context_.trace->note(security::ResourceKind::kTopic, topic->name);
    }
  }

  // Runs on here_.
  aio::Task<FetchAnswer> serve(aio::CancelToken disconnected) {
    FetchSessions& sessions = *context_.services.fetch_sessions;
    topic_deletions_ = context_.services.images->topic_deletions();
    image_ = context_.services.images->current();
    if (implicit_ != nullptr) begin_implicit_session();
    if (implicit_ == nullptr) {
      // Only an incremental fetch has idle partitions.
      FetchConditions current = request_.session_epoch > 0 ? conditions() : FetchConditions{};
      session_ = co_await sessions.begin(here_, std::move(request_), context_.api_version, context_.principal,
                                         std::move(current));
    }
    session_.is_follower = context_.is_of_follower;  // Saying so is not enough to push out others' sessions.
    if (quota_bytes() == 0 && session_.kind != FetchKind::kRefused) {
      // As in Kafka: no news, and no new session.
      co_return FetchAnswer{.session_id = session_.kind == FetchKind::kIncremental ? session_.session_id : 0};
    }
    LongPoll poll(context_, here_, std::move(disconnected), held_bytes(),
                  session_.partition_count * (kFetchedPartitionCostBytes + kIdlePartitionCostBytes));
    if (session_.kind != FetchKind::kRefused) co_await read(poll);
    FetchAnswer answer = co_await sessions.finish(here_, session_, results_);
    if (answer.error == ErrorCode::kNone && session_.kind == FetchKind::kIncremental)
      cache().set_idle(session_, idle_targets(), *context_.services.replicas, here_);
    if (implicit_ != nullptr)
      implicit_->set_idle(idle_targets(), results_, *context_.services.replicas, here_);
    co_return answer;
  }

  bool allows_idle() const {
    return !prompts_refresh_ && (!terms_.is_follower() || (context_.is_of_follower && is_registered()));
  }

  // The authorizer's ACLs are at least as new as image_, so a concurrent change shows in the next fetch.
  FetchConditions conditions() const {
    FetchConditions current{.allows_idle = allows_idle(),
                            .api_version = context_.api_version,
                            .isolation = terms_.isolation,
                            .replica_id = terms_.replica_id,
                            .replica_epoch = terms_.replica_epoch};
    if (context_.api_version < kFirstFetchVersionById) current.topic_deletions = topic_deletions_;
    if (terms_.is_follower()) return current;
    current.acl_version = image_->acls().version();
    current.principal = context_.principal;
    current.host = context_.client_host;
    current.rack = zone_.rack();
    return current;
  }

  IdleTargets idle_targets() {
    IdleTargets idle;
    if (!allows_idle()) return idle;
    for (const std::size_t i : positions_) {
      const FetchTarget& target = session_.targets[i];
      const PartitionData& result = results_[i];
      if (result.error_code != 0 || result.high_watermark != target.partition.fetch_offset ||
          result.records->size() > 0 || result.preferred_read_replica >= 0)
        continue;
      replication::FetchItem item = item_of(target, key_of(target));
      idle.positions.push_back(i);
      idle.partitions.push_back({.key = item.key,
                                 .request = item.request,
                                 .follower = item.follower,
                                 .rack = std::move(item.rack),
                                 .log_start_offset = kafka::Offset(result.log_start_offset)});
    }
    return idle;
  }

  // REQUIRES: the fetch is incremental, so that its session is on here_.
  FetchSessionCache& cache() const { return context_.services.fetch_sessions->cache_of(session_.session_id); }

  std::int64_t quota_bytes() const { return context_.is_of_follower ? INT32_MAX : context_.fetch_bytes_max; }

  // The idle partitions of a fetch session count against its slots instead.
  std::size_t held_bytes() const {
    return session_.targets.size() * kFetchedPartitionCostBytes +
           (implicit_ != nullptr ? session_.partition_count * kIdlePartitionCostBytes : 0);
  }

  // Reads what may be read into results_, one per target.
  aio::Task<> read(LongPoll& poll) {
    const std::int32_t wait_ms = prompts_refresh_ ? 0 : terms_.max_wait_ms;
    replication::FetchPlan plan;
    plan.items = prepare_new_targets();
    plan.bytes_max = std::min(terms_.bytes_max, quota_bytes());
    plan.bytes_min = std::min(terms_.bytes_min, quota_bytes());
    plan.deadline =
        here_.now() +
        base::milliseconds(terms_.is_follower() ? aligned_wait_ms(wait_ms, here_.wall_ms()) : wait_ms);
    plan.interrupted = session_.interrupted;
    if (session_.idle) {
      plan.idle = session_.idle;
      plan.take_woken = [this, &poll] {
        if (implicit_ != nullptr) {
          implicit_->add_woken(request_, session_);
        } else {
          cache().add_woken(session_);
        }
        poll.hold(held_bytes());
        return prepare_new_targets();
      };
    } else if (plan.items.empty()) {
      co_return;
    }
    // A follower retries within milliseconds, and holding it would delay acks=all on its other partitions.
    if (!terms_.is_follower()) {
      co_await ReplicaWaits::wait(context_.services.replica_waits, here_, *image_, plan.items);
      if (session_.idle) co_await session_.idle->await_watches();
    }
    std::vector<FetchOutcome> outcomes =
        co_await replication::fetch(*context_.services.replicas, here_, std::move(plan), poll.ended());
    for (std::size_t n = 0; n < positions_.size(); ++n) fill(positions_[n], outcomes[n]);
  }

  // Returns the items to read for the targets that have no place in results_ yet.
  std::vector<replication::FetchItem> prepare_new_targets() {
    const std::size_t first = results_.size();
    results_.resize(session_.targets.size());
    leaders_.resize(session_.targets.size(), -1);
    readable_.reset();  // The targets may have moved.
    std::vector<replication::FetchItem> items;
    items.reserve(results_.size() - first);
    positions_.reserve(results_.size());
    for (std::size_t i = first; i < results_.size(); ++i) {
      const FetchTarget& target = session_.targets[i];
      if (const ErrorCode error = check(target, items); error != ErrorCode::kNone) {
        count_error(error);
        results_[i] = not_fetched(target.partition.partition, error);
      } else {
        positions_.push_back(i);
      }
    }
    return items;
  }

  // Adds the target to the items, or says why not.
  ErrorCode check(const FetchTarget& target, std::vector<replication::FetchItem>& items) {
    if (terms_.is_follower() && !context_.is_of_follower) return ErrorCode::kTopicAuthorizationFailed;
    const TopicLookup topic = look_up_topic(*image_, target.topic, target.topic_id, session_.has_topic_ids);
    if (session_.has_topic_ids && topic.error != ErrorCode::kNone) return topic.error;
    const std::string_view name = topic.topic ? std::string_view(topic.topic->name) : target.topic;
    if (terms_.is_follower() && context_.trace != nullptr)
      context_.trace->note(security::ResourceKind::kTopic, name);
    if (!terms_.is_follower() && !may_read(name)) return ErrorCode::kTopicAuthorizationFailed;
    if (topic.error != ErrorCode::kNone) return topic.error;
    const PartitionLookup found =
        look_up_partition(*topic.topic, target.partition.partition, context_.services.node_id);
    if (found.error == ErrorCode::kUnknownTopicOrPartition) return found.error;
    // One error for each topic is enough, and the consumer pauses only that partition.
    if (prompts_refresh_ && std::exchange(prompted_topic_, found.key.topic_id) != found.key.topic_id)
      return ErrorCode::kNotLeaderOrFollower;
    items.push_back(item_of(target, found.key));
    return ErrorCode::kNone;
  }

  // Asked once for the partitions of a topic that follow each other.
  bool may_read(std::string_view topic) {
    if (readable_ != topic && !may_on_topic(context_, Operation::kRead, topic)) return false;
    readable_ = topic;
    return true;
  }

  replication::FetchItem item_of(const FetchTarget& target, const replication::PartitionKey& key) const {
    replication::FetchItem item;
    item.key = key;
    item.request.offset = kafka::Offset(target.partition.fetch_offset);
    item.request.bytes_max = std::max(target.partition.partition_max_bytes, 0);
    item.request.bytes_min = terms_.bytes_min;
    item.request.isolation = terms_.isolation;
    item.request.current_leader_epoch = kafka::LeaderEpoch(target.partition.current_leader_epoch);
    item.request.last_fetched_epoch = kafka::LeaderEpoch(target.partition.last_fetched_epoch);
    if (terms_.is_follower()) {
      if (is_registered()) item.follower = follower_of(target);
      if (zone_.announces_high_watermark()) {
        item.known_high_watermark = kafka::Offset(target.told_high_watermark);
      }
    } else {
      item.request.is_follower_enough = context_.api_version >= kFirstFetchVersionWithRack;
      item.request.skips_tail_cache = is_memory_short_;
      item.rack = zone_.rack_for(key);
    }
    return item;
  }

  replication::FollowerFetch follower_of(const FetchTarget& target) const {
    return {.node = kafka::NodeId(terms_.replica_id),
            .epoch = kafka::BrokerEpoch(terms_.replica_epoch),
            .offset = kafka::Offset(target.partition.fetch_offset),
            .log_start_offset = kafka::Offset(target.partition.log_start_offset),
            .disk_shortage = static_cast<replication::DiskShortage>(target.partition.disk_shortage)};
  }

  // Only the current incarnation of a broker moves the high watermark and the ISR: who claims to be a replica
  // without its epoch only reads.
  bool is_registered() const {
    const metadata::BrokerRegistration* broker = image_->broker(kafka::NodeId(terms_.replica_id));
    return broker != nullptr && broker->epoch == kafka::BrokerEpoch(terms_.replica_epoch);
  }

  void count_error(ErrorCode error) const {
    fetch_errors.add(static_cast<std::size_t>(kafka::to_wire(error)));
    if (context_.trace != nullptr) context_.trace->note_error(error);
  }

  // REQUIRES: check() has found the target's topic.
  base::Uuid topic_id_of(const FetchTarget& target) {
    if (session_.has_topic_ids) return target.topic_id;
    if (last_topic_ == nullptr || last_topic_->name != target.topic)
      last_topic_ = image_->topic(target.topic).get();
    return last_topic_->id;
  }

  replication::PartitionKey key_of(const FetchTarget& target) {
    return {topic_id_of(target), kafka::PartitionId(target.partition.partition)};
  }

  void count_traffic(const FetchTarget& target, const PartitionData& result) {
    count_read(context_, key_of(target), result.records->size(), zone_.follows_zone());
    if (context_.tally == nullptr) return;
    context_.tally->of(topic_id_of(target))
        .count_fetch(static_cast<ErrorCode>(result.error_code), result.records->size(),
                     context_.is_of_follower);
  }

  void fill(std::size_t i, FetchOutcome& outcome) {
    const FetchTarget& target = session_.targets[i];
    if (outcome.read.error == ErrorCode::kNotLeaderOrFollower) {
      if (const auto leader = zone_.leader_to_return_to(key_of(target))) {
        outcome.read = {};
        outcome.read.preferred_reader = *leader;
      }
    }
    if (outcome.read.preferred_reader != kafka::kNoNode) zone_.note_redirect(key_of(target));
    if (outcome.read.error == ErrorCode::kKafkaStorageError &&
        context_.api_version < kFirstFetchVersionWithStorageError)
      outcome.read.error = ErrorCode::kNotLeaderOrFollower;
    if (!outcome.read.is_ok()) count_error(outcome.read.error);
    results_[i] = fetch_answer_of(target.partition.partition, outcome, terms_.isolation);
    if (context_.api_version < 12 || !tells_leader(outcome.read.error)) return;
    const TopicLookup topic = look_up_topic(*image_, target.topic, target.topic_id, session_.has_topic_ids);
    if (topic.topic == nullptr) return;
    const PartitionLookup found =
        look_up_partition(*topic.topic, target.partition.partition, context_.services.node_id);
    results_[i].current_leader = {.leader_id = found.leader_id, .leader_epoch = found.leader_epoch};
    leaders_[i] = found.leader_id;
  }

  // The included results, those of a topic that follow each other together.
  void collect(const FetchAnswer& answer, FetchResponse& response) {
    for (std::size_t i = 0; i < results_.size(); ++i) {
      if (!answer.is_included[i]) continue;
      const FetchTarget& target = session_.targets[i];
      if (implicit_ == nullptr)
        rows_of_topic(response, target.topic, target.topic_id).push_back(std::move(results_[i]));
      // Our racks change without a restart. Java's consumer takes a broker with another rack than it knows
      // for a second one, and floods it with fetches. Without the endpoint it uses the one that it has.
      if (leaders_[i] >= 0 && context_.api_version >= 16 &&
          context_.software != kafka::ClientSoftware::kJava) {
        add_endpoint(context_, *image_, leaders_[i], response.node_endpoints);
      }
    }
    if (implicit_ != nullptr) implicit_->collect(request_, std::move(results_), response);
  }

  RequestContext& context_;
  aio::Reactor& here_;
  FetchRequest request_;
  const FetchTerms terms_;
  FetchZone zone_;
  const bool is_memory_short_ = is_memory_short(context_);
  bool prompts_refresh_ = false;
  base::Uuid prompted_topic_;
  FetchContext session_;
  ImplicitSession* implicit_ = nullptr;  // run() keeps it alive.
  std::uint64_t topic_deletions_ = 0;    // It is read before image_.
  metadata::ImagePtr image_;
  std::optional<std::string_view> readable_;     // Of the image, or of the session's targets.
  const metadata::Topic* last_topic_ = nullptr;  // Of the image.
  std::vector<PartitionData> results_;
  std::vector<std::size_t> positions_;  // These targets are read, in the order of their outcomes.
  std::vector<std::int32_t> leaders_;   // Per target, who leads it when we do not; else -1.
};

aio::Task<Reply> handle_fetch(RequestContext& context, base::ByteSpan body) {
  base::ByteReader reader(body);
  auto request = kafka::decode<FetchRequest>(reader, context.api_version);
  if (!request) co_return malformed_reply(context, request.error());
  // It refers to nothing of the bytes: a long poll keeps no receive buffer.
  context.frame.reset();
  const std::optional<std::size_t> lane = serving_lane(context, *request);
  context.partition_lane = lane;
  aio::Reactor& here = lane ? context.services.fetch_sessions->reactor(*lane) : context.reactor;
  Fetch fetch(context, std::move(*request), here);
  const FetchResponse response = co_await fetch.run();
  co_return reply_with(context, response);
}

}  // namespace

extern const Handler fetch_handler{.key = kafka::ApiKey::kFetch,
                                   .lowest_version = FetchRequest::kLowestVersion,
                                   .highest_version = FetchRequest::kHighestVersion,
                                   .is_pipelined = true,
                                   .handle = &handle_fetch};

}  // namespace penstock::handlers
