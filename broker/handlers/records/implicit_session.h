// Remembers the idle partitions of a connection whose consumer has no fetch session, such as librdkafka.
// Their rows are repeated without a read, in whatever order the next request names them.
//
// Lifetime: shared by the connection and the fetch that uses it. It is destroyed before the reactors stop.
// Threads:  acquire() and release() on the connection's reactor. In between, it belongs to that one fetch.
// Bounds:   as many partitions as its largest recent request had, which count against the broker's `slots`.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <unordered_map>
#include <utility>
#include <vector>

#include "broker/handlers/records/fetch_session.h"
#include "broker/metadata/image.h"

namespace penstock::handlers {

class ImplicitSession {
 public:
  // The first request after each such period frees the slots that no request in the period needed.
  static constexpr base::Duration kShrinkPeriod = base::seconds(120);

  explicit ImplicitSession(std::shared_ptr<SessionSlots> slots) : slots_(std::move(slots)) {}
  ~ImplicitSession();
  ImplicitSession(const ImplicitSession&) = delete;
  ImplicitSession& operator=(const ImplicitSession&) = delete;

  // Returns false while an earlier, pipelined fetch uses the session.
  bool acquire() { return !std::exchange(is_acquired_, true); }
  void release() { is_acquired_ = false; }

  // Returns the partitions to read. Returns nothing if the request has to be served without this session,
  // because it names a partition twice or an unknown one, or does not fit. The next two functions also run
  // on `here`, and all get the same request.
  std::optional<FetchContext> begin(const kafka::FetchRequest& request, bool has_topic_ids,
                                    const metadata::MetadataImage& image, FetchConditions conditions,
                                    aio::Reactor& here);
  // Appends the idle partitions that have changed since begin() to the targets.
  void add_woken(const kafka::FetchRequest& request, FetchContext& context);
  // `results` has one element for each target, here and below.
  void set_idle(const IdleTargets& idle, const std::vector<kafka::FetchResponse::PartitionData>& results,
                replication::ReplicaManager& replicas, aio::Reactor& here);
  // Adds a row for every partition, in the request's order.
  void collect(const kafka::FetchRequest& request, std::vector<kafka::FetchResponse::PartitionData> results,
               kafka::FetchResponse& response) const;

 private:
  struct Entry {
    kafka::FetchRequest::FetchPartition requested;  // While it is idle, the high watermark is its offset.
    std::int64_t last_stable_offset = -1;
    std::int64_t log_start_offset = -1;
    std::uint64_t round = 0;  // This fetch named it last, and the two indexes refer to that one.
    std::size_t topic_index = 0;
    std::optional<std::size_t> target_index;
    bool is_idle = false;
  };

  bool reserve(std::size_t partitions);
  void shrink_to(std::size_t partitions);
  // Returns how many of the reserved slots earlier requests still justify.
  std::size_t recent_slots(base::MonoTime now);
  bool match(const kafka::FetchRequest& request, bool has_topic_ids, const metadata::MetadataImage& image);
  void evict();
  // Returns the idle partitions that have changed, which are no longer idle.
  std::vector<Entry*> wake();
  void add_target(const kafka::FetchRequest& request, Entry& entry, FetchContext& context);
  void clear();
  void free_spare_memory();

  const std::shared_ptr<SessionSlots> slots_;
  std::size_t reserved_ = 0;
  std::size_t period_rows_max_ = 0;
  base::MonoTime period_end_{};
  bool is_acquired_ = false;
  std::uint64_t round_ = 0;
  FetchConditions conditions_;
  std::unordered_map<replication::PartitionKey, Entry> entries_;
  std::vector<Entry*> rows_;     // These are in the order of the current request.
  std::vector<Entry*> targets_;  // These are in the order of its targets.
  std::shared_ptr<replication::IdlePartitions> idle_;
};

}  // namespace penstock::handlers
