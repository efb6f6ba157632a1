// The partitions for which this broker has taken writes with acks=1 or acks=0, and which version of that list
// a majority of the voters has. The controller does not replace the leader of such a partition on suspicion.
// docs/adr/0051-marked-partitions.md has the rules.
//
// Threads: Any thread may use it. Only is_confirmed() is on the path of every write, and it takes no lock.
// Bounds: It has an entry for each partition whose mark has not lapsed.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <vector>

#include "base/clock.h"
#include "broker/replication/types.h"

namespace penstock::replication {

class MarkedPartitions {
 public:
  // A leader renews a mark at most this often.
  static constexpr base::Duration kRenewInterval = base::seconds(60);
  // A mark lasts for at least ten minutes after the last write, as an idle connection does by default. A
  // producer that has to connect again cannot send its records into a frozen broker.
  static constexpr base::Duration kLifetime = base::seconds(600) + kRenewInterval;

  struct List {
    std::int64_t version = 0;
    std::vector<PartitionKey> keys;  // They are in ascending order.
  };

  // From now on a mark counts only once it is confirmed, and `on_added` is called on the marking thread for
  // each new one. Call it before other threads use this object.
  void require_confirmation(std::function<void()> on_added);

  // Keeps a mark at least until that time. Returns the first version of the list that has it.
  std::int64_t mark(const PartitionKey& key, base::MonoTime until);
  // Removes the marks that have lapsed, and returns the current version.
  std::int64_t expire(base::MonoTime now);
  List list() const;

  // Sets the version that a majority of the voters has. Returns whether it is newer than before.
  bool confirm(std::int64_t version) { return confirmed_.exchange(version) < version; }
  bool is_confirmed(std::int64_t version) const { return confirmed_ >= version; }

 private:
  struct Mark {
    std::int64_t added_in = 0;
    base::MonoTime until{};
  };

  std::function<void()> on_added_;
  std::atomic<std::int64_t> confirmed_ = INT64_MAX;
  mutable std::mutex mutex_;  // It guards the members below.
  std::map<PartitionKey, Mark> marks_;
  std::int64_t version_ = 0;
  base::MonoTime next_expiry_at_{};
};

}  // namespace penstock::replication
