#include "broker/replication/marked_partitions.h"

#include <algorithm>
#include <utility>

namespace penstock::replication {

void MarkedPartitions::require_confirmation(std::function<void()> on_added) {
  on_added_ = std::move(on_added);
  confirmed_ = 0;
}

std::int64_t MarkedPartitions::mark(const PartitionKey& key, base::MonoTime until) {
  std::unique_lock lock(mutex_);
  const auto [entry, is_new] = marks_.try_emplace(key);
  if (is_new) entry->second.added_in = ++version_;
  entry->second.until = std::max(entry->second.until, until);
  const std::int64_t added_in = entry->second.added_in;
  lock.unlock();
  if (is_new && on_added_) on_added_();
  return added_in;
}

std::int64_t MarkedPartitions::expire(base::MonoTime now) {
  const std::lock_guard lock(mutex_);
  if (now < next_expiry_at_) return version_;
  next_expiry_at_ = now + kRenewInterval;
  const auto has_lapsed = [now](const auto& entry) { return now > entry.second.until; };
  if (std::erase_if(marks_, has_lapsed) > 0) ++version_;
  return version_;
}

MarkedPartitions::List MarkedPartitions::list() const {
  const std::lock_guard lock(mutex_);
  List list{.version = version_, .keys = {}};
  list.keys.reserve(marks_.size());
  for (const auto& [key, mark] : marks_) list.keys.push_back(key);
  return list;
}

}  // namespace penstock::replication
