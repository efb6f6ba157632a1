// Incremental fetch sessions (KIP-227): the broker remembers what a reader fetches and tells it only what has
// changed.
//
// Each reactor keeps a part of the sessions, so that nothing is locked; the session id says which, and a
// request that comes by another connection's reactor is passed there.
//
// An incremental fetch leaves out idle partitions, which replication::IdlePartitions watches instead. They
// are read again when they change, when the request names them, and when the FetchConditions change.
//
// Threads: FetchSessions from any reactor; FetchSessionCache from one.
// Source: Kafka's FetchSession, KIP-227, KIP-516 (topic ids).
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/aio/cancel.h"
#include "base/aio/reactor.h"
#include "base/aio/task.h"
#include "base/clock.h"
#include "base/random.h"
#include "broker/handlers/records/fetch_conditions.h"
#include "broker/handlers/records/session_slots.h"
#include "broker/replication/idle_partitions.h"
#include "kafka/error_codes.h"
#include "kafka/messages/fetch_request.h"
#include "kafka/messages/fetch_response.h"

namespace penstock::handlers {

// One partition that a request is about, from the request itself or from its session.
struct FetchTarget {
  std::string topic;    // Up to version 12.
  base::Uuid topic_id;  // From version 13.
  kafka::FetchRequest::FetchPartition partition;
  std::int64_t told_high_watermark = -1;  // What the session has told of it last.
};

enum class FetchKind : std::uint8_t { kRefused, kSessionless, kFull, kIncremental };

struct FetchContext {
  FetchKind kind = FetchKind::kSessionless;
  kafka::ErrorCode error = kafka::ErrorCode::kNone;  // Of a refused one.
  std::int32_t session_id = 0;
  std::int32_t session_epoch = 0;
  bool is_follower = false;
  bool has_topic_ids = false;
  std::string_view principal;  // The request's.
  std::vector<FetchTarget> targets;
  std::size_t partition_count = 0;  // It includes the idle partitions.
  // It is null unless idle partitions were left out of the targets.
  std::shared_ptr<replication::IdlePartitions> idle;
  // It is cancelled when another request repeats the session epoch of this follower's fetch.
  aio::CancelToken interrupted;
};

// Lists the targets in which a fetch found nothing to return.
struct IdleTargets {
  std::vector<std::size_t> positions;                  // These are indexes of FetchContext::targets.
  std::vector<replication::IdlePartition> partitions;  // There is one for each position.
};

// What goes into the answer.
struct FetchAnswer {
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  std::int32_t session_id = 0;
  std::vector<bool> is_included;  // Per target.
};

// Returns the rows of the response's last topic, which is appended unless it is this one.
std::vector<kafka::FetchResponse::PartitionData>& rows_of_topic(kafka::FetchResponse& response,
                                                                const std::string& name,
                                                                const base::Uuid& id);

class FetchSessionCache {
 public:
  // `reactor_index` of `reactor_count`: the ids of its sessions leave this remainder. The slots outlive it.
  // A client without a slot fetches without a session.
  FetchSessionCache(BrokerSessionSlots& slots, std::size_t reactor_index, std::size_t reactor_count,
                    std::uint64_t seed);

  // Which partitions to read. Moves the request's topics. A session is there only for the principal that
  // began it: it tells what that one reads.
  // Idle partitions are included if the conditions differ from those of the previous fetch.
  FetchContext begin(kafka::FetchRequest& request, std::int16_t version, base::MonoTime now,
                     std::string_view principal = {}, FetchConditions conditions = {});
  // Appends the idle partitions that have changed since begin() to the targets.
  void add_woken(FetchContext& context);
  // Leaves these targets out of later fetches until they change. Call it on `here`, the cache's reactor,
  // right after a finish() that succeeded.
  void set_idle(const FetchContext& context, const IdleTargets& idle, replication::ReplicaManager& replicas,
                aio::Reactor& here);
  // What to tell of `results`, one per target, in order. Makes the session of a full fetch.
  FetchAnswer finish(const FetchContext& context,
                     const std::vector<kafka::FetchResponse::PartitionData>& results, base::MonoTime now);

  // Closes the sessions that have been unused for long enough to give way to any other.
  void close_unused(base::MonoTime now);

  std::size_t size() const { return sessions_.size(); }

 private:
  struct Key {
    std::string topic;
    base::Uuid topic_id;
    std::int32_t partition = 0;
    friend auto operator<=>(const Key&, const Key&) = default;
  };
  struct Remembered {
    FetchTarget target;
    std::int64_t high_watermark = -1;
    std::int64_t log_start_offset = -1;
    std::uint64_t turn = 0;  // Partitions are read in this order.
    bool is_idle = false;
    base::Uuid watched_topic{};  // It is zero if the partition has never been watched.
  };
  struct Session {
    std::string principal;
    std::int32_t epoch = 1;
    bool has_topic_ids = false;
    bool is_privileged = false;  // A follower's.
    base::MonoTime created_at{};
    base::MonoTime used_at{};
    FetchConditions conditions;
    std::uint64_t next_turn = 0;
    std::map<Key, Remembered> partitions;
    std::map<std::uint64_t, Remembered*> active;  // These are the partitions that are not idle, by turn.
    std::shared_ptr<replication::IdlePartitions> idle;
    aio::CancelSource interruption;
    // Without topic IDs, this has the topics that were watched since the cluster last deleted one.
    std::map<base::Uuid, std::string> topic_names;

    Remembered& put(FetchTarget target);
    // Returns false if the partition was active already.
    bool activate(Remembered& known);
    // Returns the idle partitions that have changed, which are active now.
    std::vector<const Remembered*> wake();
    void wake_all();
    // Returns whether it has been unused for long enough to give way to any other session.
    bool is_unused(base::MonoTime now) const;
  };

  FetchContext refuse(kafka::ErrorCode error) const;
  static Key key_of(const FetchTarget& target);
  static void add_target(FetchContext& context, const Remembered& known);
  static void list_targets(Session& session, FetchContext& context);
  // Returns false if the session has grown too large.
  bool update(Session& session, kafka::FetchRequest& request);
  static bool must_tell(Remembered& known, const kafka::FetchResponse::PartitionData& result);
  FetchAnswer finish_full(const FetchContext& context,
                          const std::vector<kafka::FetchResponse::PartitionData>& results,
                          base::MonoTime now);
  FetchAnswer finish_incremental(const FetchContext& context,
                                 const std::vector<kafka::FetchResponse::PartitionData>& results);
  bool make_room(bool is_privileged, std::size_t partitions, base::MonoTime now);
  bool push_out_one(bool is_privileged, std::size_t partitions, base::MonoTime now);
  void close(std::unordered_map<std::int32_t, Session>::iterator session);
  std::int32_t new_id();

  BrokerSessionSlots& slots_;
  const std::size_t reactor_index_;
  const std::size_t reactor_count_;
  base::SeededRandom random_;
  std::unordered_map<std::int32_t, Session> sessions_;
};

class FetchSessions {
 public:
  // They take 64 to 100 MiB. Consumers, followers and implicit sessions each have this many.
  static constexpr std::size_t kPartitionsMax = std::size_t{1} << 18;

  // The reactors that serve connections. `slots_max` and kPartitionsMax are for all of them together.
  FetchSessions(std::vector<aio::Reactor*> reactors, std::size_t slots_max, std::uint64_t seed);

  // A lane is the index of one of the reactors. REQUIRES: a session ID is positive.
  std::size_t lane_of_session(std::int32_t id) const { return static_cast<std::size_t>(id) % parts_.size(); }
  std::optional<std::size_t> lane_of(const aio::Reactor& reactor) const;
  aio::Reactor& reactor(std::size_t lane) const { return *parts_[lane].reactor; }
  // Only the session's reactor may use the result.
  FetchSessionCache& cache_of(std::int32_t session_id) { return parts_[lane_of_session(session_id)].cache; }
  // Only partitions are counted here, because a connection has at most one ImplicitSession.
  const std::shared_ptr<SessionSlots>& implicit_slots() const { return implicit_slots_; }

  // Both are awaited on `home`, which also gets a new session.
  aio::Task<FetchContext> begin(aio::Reactor& home, kafka::FetchRequest request, std::int16_t version,
                                std::string_view principal = {}, FetchConditions conditions = {});
  aio::Task<FetchAnswer> finish(aio::Reactor& home, const FetchContext& context,
                                const std::vector<kafka::FetchResponse::PartitionData>& results);

 private:
  struct Part {
    aio::Reactor* reactor;
    FetchSessionCache cache;
  };
  Part& part_of(aio::Reactor& home, std::int32_t session_id);

  void reclaim_slots(base::MonoTime now);

  BrokerSessionSlots slots_;
  const std::shared_ptr<SessionSlots> implicit_slots_ =
      std::make_shared<SessionSlots>(FetchSessionLimits{.partitions_max = kPartitionsMax});
  std::atomic<base::MonoTime> may_reclaim_at_ = base::MonoTime::min();
  std::vector<Part> parts_;
};

}  // namespace penstock::handlers
