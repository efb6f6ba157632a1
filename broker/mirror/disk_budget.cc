#include "broker/mirror/disk_budget.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/aio/concurrently.h"
#include "broker/peers/disk_space.h"

namespace penstock::mirror {

namespace {

constexpr base::Duration kDiskReadingInterval = base::seconds(5);

}  // namespace

aio::Task<> DiskBudget::refresh() {
  aio::Reactor& reactor = cluster_.reactor();
  if (spent_bytes_ < budget_bytes_ / 2 && reactor.now() - read_at_ < kDiskReadingInterval) co_return;
  const metadata::ImagePtr image = cluster_.image();
  std::vector<kafka::NodeId> brokers;
  for (const auto& [id, broker] : image->brokers()) brokers.push_back(id);
  const std::int64_t spent_before = spent_bytes_;
  std::int64_t budget = INT64_MAX;
  std::set<std::int32_t> full;
  co_await aio::run_concurrently(reactor, brokers.size(), kRequestsAtOnce, [&](std::size_t i) -> aio::Task<> {
    // A broker that does not respond leaves the ISR, and must not stop the copy to the others.
    const auto space = co_await peers::read_disk_space(cluster_, brokers[i]);
    if (space && space->free_bytes == 0) full.insert(brokers[i].value());
    if (space && space->free_bytes > 0)
      budget = std::min(budget, 1 + (space->free_bytes / std::ssize(brokers)));
  });
  full_brokers_ = std::move(full);
  budget_bytes_ = budget;
  spent_bytes_ -= spent_before;
  read_at_ = reactor.now();
}

bool DiskBudget::has_space(const TopicPartition& partition) const {
  if (full_brokers_.empty()) return true;
  const TopicPtr topic = cluster_.image()->topic(partition.topic->id);
  const auto* state = topic ? topic->partition(kafka::PartitionId(partition.index)) : nullptr;
  return state == nullptr || std::ranges::none_of(state->replicas, [this](std::int32_t id) {
           return full_brokers_.contains(id);
         });
}

}  // namespace penstock::mirror
