#include "tests/sim/copier.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>
#include <vector>

#include <fmt/core.h>

#include "base/aio/cross_reactor.h"
#include "base/aio/gate.h"
#include "base/aio/sleep.h"

namespace penstock::sim {

namespace {
constexpr std::uint64_t kAbortedOneIn = 10;
constexpr std::uint64_t kDeadOneIn = 20;
constexpr auto kCopyPauseMax = base::milliseconds(100);
constexpr auto kCopyLateMax = base::seconds(3);

std::int64_t now_ms(Client& client) {
  const auto now = client.reactor().now().time_since_epoch();
  return std::chrono::duration_cast<base::milliseconds>(now).count();
}
}  // namespace

Copier::Copier(SimNetwork& network, int brokers, TransactionHistory& history, CopierOptions options)
    : options_(std::move(options)),
      history_(history),
      input_(network, brokers, options_.from, options_.from_partition),
      client_(network, "client", brokers),
      producer_(client_, {.transactional_id = fmt::format("copier-{}", options_.number),
                          .topic = options_.to,
                          .is_old = options_.is_old,
                          .timeout_ms = options_.timeout_ms}),
      consumed_{.group = fmt::format("copiers-{}", options_.number),
                .topic = options_.from,
                .partition = options_.from_partition},
      next_value_((options_.number + 1) * History::kValuesPerProducer) {}

void Copier::start() {
  client_.reactor().post([this] { aio::start_detached(run(this)); });
}

void Copier::set_frozen(bool is_frozen) {
  input_.reactor().set_halted(is_frozen);
  client_.reactor().set_halted(is_frozen);
}

aio::Task<> Copier::run(Copier* self) {
  self->consumed_.topic_id = co_await aio::call_on(self->client_.reactor(), self->input_.reactor(),
                                                   [self] { return self->input_.topic_id(); });
  while (!self->is_stopping_) {
    if (self->position_ || co_await self->begin()) co_await self->copy();
    co_await self->client_.pause(kCopyPauseMax);
  }
  // Whoever comes next hears what became of the last transaction.
  while (!co_await self->begin()) co_await self->client_.pause(kCopyPauseMax);
  self->is_stopped_ = true;
}

aio::Task<bool> Copier::begin() {
  if (!co_await producer_.begin()) co_return false;
  position_ = co_await producer_.position(consumed_);
  if (!position_) co_return false;
  history_.goes_on(options_.number, *position_);
  co_return true;
}

aio::Task<> Copier::copy() {
  const std::int64_t from = *position_;
  const std::int64_t to =
      co_await aio::call_on(client_.reactor(), input_.reactor(), [this, from] { return input_.read(from); });
  if (to <= from) co_return;
  const TransactionHistory::Id transaction = history_.begin(options_.number, from, to);
  const bool is_whole =
      co_await write(transaction, to - from) && co_await producer_.commit_position(consumed_, to);
  if (!is_whole) {
    co_await end(transaction, false, to);
  } else if (std::exchange(must_oversleep_, false)) {
    constexpr std::int64_t kMoreMs = 1'000;
    const base::milliseconds too_long(options_.timeout_ms + TransactionHistory::kGraceMs + kMoreMs);
    (void)co_await aio::sleep_for(client_.reactor(), too_long);
    co_await end(transaction, true, to);
  } else if (client_.random().below(kDeadOneIn) == 0) {
    position_.reset();
    if (client_.random().below(2) == 0) aio::start_detached(haunt(this, transaction, producer_.last_words()));
  } else {
    co_await end(transaction, client_.random().below(kAbortedOneIn) != 0, to);
  }
}

aio::Task<bool> Copier::write(TransactionHistory::Id transaction, std::int64_t count) {
  std::map<int, std::vector<TransactionHistory::Value>> values;  // By partition.
  for (std::int64_t i = 0; i < count; ++i) {
    const int partition =
        static_cast<int>(client_.random().below(static_cast<std::uint64_t>(options_.to_partitions)));
    values[partition].push_back(next_value_);
    history_.writes(transaction, partition, next_value_);
    ++next_value_;
  }
  std::vector<int> partitions;
  for (const auto& [partition, written] : values) partitions.push_back(partition);
  if (!co_await producer_.announce(std::move(partitions))) co_return false;
  for (const auto& [partition, written] : values) {
    if (!co_await producer_.write(partition, written)) co_return false;
    history_.is_open(transaction, now_ms(client_));
  }
  co_return true;
}

aio::Task<> Copier::end(TransactionHistory::Id transaction, bool is_commit, std::int64_t to) {
  if (is_commit) history_.asks_to_commit(transaction, now_ms(client_));
  if (co_await producer_.end(is_commit)) {
    history_.ended(transaction, is_commit);
    if (is_commit) {
      position_ = to;
      ++committed_;
    } else if (options_.is_old && client_.random().below(2) == 0) {
      co_await write_late(transaction);
    }
  }
  if (!producer_.may_go_on()) position_.reset();
}

aio::Task<> Copier::write_late(TransactionHistory::Id transaction) {
  // The pause lets the batch arrive before or after the marker.
  co_await client_.pause(kCopyPauseMax);
  const int partition =
      static_cast<int>(client_.random().below(static_cast<std::uint64_t>(options_.to_partitions)));
  std::vector<TransactionHistory::Value> values(1, next_value_++);
  history_.writes(transaction, partition, values.front());
  (void)co_await producer_.write(partition, std::move(values));
  // A rejected batch leaves a gap in the sequence numbers, so the producer needs a new epoch.
  position_.reset();
}

aio::Task<> Copier::haunt(Copier* self, TransactionHistory::Id transaction, kafka::EndTxnRequest late) {
  co_await self->client_.pause(kCopyLateMax);
  self->history_.asks_to_commit(transaction, now_ms(self->client_));
  co_await self->producer_.deliver(std::move(late));
}

}  // namespace penstock::sim
