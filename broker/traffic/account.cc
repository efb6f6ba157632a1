#include "broker/traffic/account.h"

#include <algorithm>
#include <utility>

#include "base/aio/sleep.h"
#include "base/log.h"

namespace penstock::traffic {

namespace {

constexpr base::Logger traffic_log("traffic");

// The reactors share the rows for clients, so that more cores take no more memory.
std::size_t clients_per_tally(std::size_t lanes) {
  constexpr std::size_t kClientsMin = 128;
  return std::max(Tally::kClientsMax * 2 / std::max<std::size_t>(lanes, 2), kClientsMin);
}

}  // namespace

Account::Account(Parts parts)
    : parts_(std::move(parts)),
      tallies_(parts_.lanes.size(), Tally(clients_per_tally(parts_.lanes.size()))) {}

std::vector<Tally*> Account::tallies() {
  std::vector<Tally*> all;
  all.reserve(tallies_.size());
  for (Tally& tally : tallies_) all.push_back(&tally);
  return all;
}

aio::Task<> Account::start() {
  const std::int64_t now_ms = parts_.control.wall_ms();
  is_running_ = co_await aio::run_blocking(parts_.control, [this, now_ms] {
    TopicUseTable topic_use = load_topic_use(now_ms);
    const std::lock_guard lock(mutex_);
    ledger_.emplace(parts_.interval_ms, now_ms, std::move(topic_use));
    return true;
  });
  co_await tick(false);
  aio::spawn(gate_, "traffic", run());
}

aio::Task<> Account::stop() {
  stopping_.cancel();
  co_await gate_.close();
  if (std::exchange(is_running_, false)) co_await tick(true);
}

aio::Task<> Account::run() {
  const std::int64_t tick_ms = parts_.interval_ms / Ledger::kTicksPerInterval;
  while (true) {
    // The next tick is the first multiple of its length that is at least half a tick away.
    const std::int64_t delay_ms = tick_ms + tick_ms / 2 - (parts_.control.wall_ms() + tick_ms / 2) % tick_ms;
    if (!co_await aio::sleep_for(parts_.control, base::milliseconds(delay_ms), stopping_.token())) co_return;
    co_await tick(false);
  }
}

aio::Task<> Account::tick(bool is_last) {
  std::vector<TallyCounts> taken;
  for (std::size_t i = 0; i < tallies_.size(); ++i) {
    const auto take = [&tally = tallies_[i]] { return tally.take(); };
    taken.push_back(co_await aio::run_on(parts_.control, *parts_.lanes[i], take));
  }
  const std::int64_t now_ms = parts_.control.wall_ms();
  std::vector<base::Uuid> busy_topics;
  const auto add = [&] {
    std::unique_lock lock(mutex_);
    BASE_ASSERT(ledger_.has_value(), "start() has created the ledger");
    ledger_->add_tick(std::exchange(taken, {}), *parts_.images.current(), parts_.self, now_ms);
    Totals totals = ledger_->totals();
    busy_topics = ledger_->busy_topics();
    TopicUseTable& topic_use = ledger_->topic_use();
    if (!topic_use.is_save_due(now_ms) && (!is_last || topic_use.rows().empty())) return totals;
    const std::string text = topic_use.save(now_ms);
    lock.unlock();
    save_topic_use(text);
    return totals;
  };
  totals_ = co_await aio::run_blocking(parts_.control, add);
  busy_topics_ = std::move(busy_topics);
}

aio::Task<Report> Account::report(aio::Reactor& home, bool with_history) {
  co_return co_await aio::run_blocking(home, [this, with_history] {
    const std::lock_guard lock(mutex_);
    return ledger_ ? ledger_->report(with_history) : Report();
  });
}

TopicUseTable Account::load_topic_use(std::int64_t now_ms) const {
  if (!parts_.disk.exists(path())) return {};
  const base::Result<base::Bytes> bytes = base::read_file(parts_.disk, path());
  auto table =
      bytes ? TopicUseTable::parse(std::string(base::as_text(*bytes)), now_ms) : base::fail(bytes.error());
  if (table) return std::move(*table);
  traffic_log.warn("Failed to read {}, so the earlier use of topics is unknown: {}", path(),
                   table.error().what());
  return {};
}

void Account::save_topic_use(const std::string& text) const {
  const base::Result<> written = base::write_file_atomically(parts_.disk, path(), base::as_bytes(text));
  if (written) return;
  traffic_log.warn("Failed to write {}, so the use of topics may be unknown after a restart: {}", path(),
                   written.error().what());
  // The old file would claim that topics were not used since.
  (void)parts_.disk.remove(path());
}

}  // namespace penstock::traffic
