#include "operator/controller/work_queue.h"

#include <algorithm>

#include "operator/controller/logger.h"

namespace penstock::reconcile {

aio::Task<> WorkQueue::stop() {
  is_stopped_ = true;
  turns_.clear();
  for (auto& [key, item] : items_) reactor_.cancel(item.timer);
  co_await gate_.close();
}

void WorkQueue::add(const std::string& key) {
  if (is_stopped_) return;
  Item& item = items_[key];
  reactor_.cancel(std::exchange(item.timer, aio::TimerId::kNone));
  if (item.is_queued) return;
  item.is_queued = true;
  if (item.is_running) return;  // run() puts it into the queue when its pass has ended.
  push(key);
  // Posted, so that a burst of changes becomes one pass.
  reactor_.post([this] { start_more(); });
}

void WorkQueue::push(const std::string& key) {
  const std::string name = group_of_ ? group_of_(key) : std::string();
  groups_[name].ready.push_back(key);
  ++depth_;
  give_turn(name);
}

void WorkQueue::give_turn(const std::string& name) {
  Group& group = groups_[name];
  if (group.has_turn || group.ready.empty() || group.running >= limits_.passes_of_group) return;
  group.has_turn = true;
  turns_.push_back(name);
}

void WorkQueue::start_more() {
  while (!is_stopped_ && running_ < limits_.passes && !turns_.empty()) {
    std::string name = std::move(turns_.front());
    turns_.pop_front();
    Group& group = groups_[name];
    group.has_turn = false;
    std::string key = std::move(group.ready.front());
    group.ready.pop_front();
    --depth_;
    ++group.running;
    ++running_;
    give_turn(name);
    Item& item = items_[key];
    item.is_queued = false;
    item.is_running = true;
    aio::spawn(gate_, "reconcile", run(std::move(key), std::move(name)));
  }
}

aio::Task<> WorkQueue::run(std::string key, std::string group) {
  const auto outcome = co_await pass_(key);
  ++passes_;
  --running_;
  --groups_[group].running;
  if (is_stopped_) co_return;
  Item& item = items_[key];
  item.is_running = false;
  if (!outcome) {
    ++failures_;
    ++item.failures;
    const base::Duration delay = back_off(item.failures);
    const base::Errc code = outcome.error().code();
    const bool is_stopping = code == base::Errc::kShuttingDown || code == base::Errc::kCancelled;
    if (!is_stopping)
      log.warn("Reconciler error for {}: {} (retrying in {} ms)", key, outcome.error().what(),
               delay.count() / 1'000'000);
    if (!item.is_queued) schedule(key, delay);
  } else {
    item.failures = 0;
    if (!item.is_queued && outcome->requeue_after > base::Duration::zero())
      schedule(key, outcome->requeue_after);
  }
  if (item.is_queued) {
    push(key);
  } else if (item.failures == 0 && item.timer == aio::TimerId::kNone) {
    items_.erase(key);
  }
  give_turn(group);
  if (groups_[group].ready.empty() && groups_[group].running == 0) groups_.erase(group);
  // Posted: a thousand passes that end at once would else be a thousand calls inside each other.
  reactor_.post([this] { start_more(); });
}

void WorkQueue::schedule(const std::string& key, base::Duration delay) {
  items_[key].timer = reactor_.call_after(delay, [this, key] {
    items_[key].timer = aio::TimerId::kNone;
    add(key);
  });
}

base::Duration WorkQueue::back_off(int failures) {
  const auto delay = std::min<base::Duration>(kBackOffMin * (1LL << std::min(failures - 1, 10)), kBackOffMax);
  return delay / 2 + base::Duration(static_cast<std::int64_t>(
                         random_.below(static_cast<std::uint64_t>(delay.count() / 2))));
}

}  // namespace penstock::reconcile
