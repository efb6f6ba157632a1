#include "broker/net/request_memory.h"

#include <algorithm>
#include <utility>

namespace penstock::net {

namespace {
constexpr std::size_t kReserveDivisor = 16;
// Overdue requests are admitted at this fraction of another queue's rate, in bytes.
constexpr std::size_t kOverdueDivisor = 8;
// Visiting every waiting request is too expensive for each call.
constexpr base::Duration kReviewInterval = base::milliseconds(200);
}  // namespace

void RequestMemory::set_bytes_max(std::size_t bytes) {
  budget_.set_bytes_max(bytes - bytes / kReserveDivisor);
  reserve_.set_bytes_max(bytes / kReserveDivisor);
}

std::optional<base::MemoryCharge> RequestMemory::try_admit(const Claim& claim) {
  if (waiting() == 0) {
    if (auto granted = base::MemoryCharge::try_take(budget_, claim.bytes, budget_.bytes_max()))
      return granted;
  }
  return take_from_reserve(claim);
}

// Fast senders may fill all of the reserve, unknown ones a half and slow ones a quarter. Each request leaves
// as much as it takes, so that a much smaller one still fits even if the prediction was wrong.
std::optional<base::MemoryCharge> RequestMemory::take_from_reserve(const Claim& claim) {
  const std::size_t share = reserve_.bytes_max() >> std::to_underlying(claim.speed);
  return base::MemoryCharge::try_take(reserve_, claim.bytes, share - std::min(share, claim.bytes));
}

std::shared_ptr<RequestMemory::Ticket> RequestMemory::enqueue(const Claim& claim, base::MonoTime now) {
  auto ticket = std::make_shared<Ticket>();
  ticket->claim = claim;
  ticket->since = now;
  const std::lock_guard lock(mutex_);
  Queue& queue = claim.speed == Speed::kFast ? fast_ : others_;
  queue.insert(claim.speed == Speed::kUnknown ? queue.begin() : queue.end(), ticket);
  budget_.add_waiting(1);
  return ticket;
}

void RequestMemory::decide(Queue& queue, Queue::iterator entry, std::optional<base::MemoryCharge> granted) {
  if (const auto ticket = entry->lock()) {
    ticket->granted = std::move(granted);
    ticket->is_decided = true;
  }
  queue.erase(entry);
  budget_.add_waiting(-1);
  ++departures_;
}

// Removes the requests that are withdrawn, have expired or fit into the reserve, and moves the overdue ones.
// Returns the memory that the requests which remain in `queue` hold.
std::size_t RequestMemory::review(Queue& queue, base::MonoTime now) {
  std::size_t held_bytes = 0;
  for (auto following = queue.begin(); following != queue.end();) {
    const auto entry = following++;
    const std::shared_ptr<Ticket> ticket = entry->lock();
    auto granted = ticket ? take_from_reserve(ticket->claim) : std::nullopt;
    // Memory is being kept free for the next request, so its age no longer matters.
    const base::Duration age = ticket && &queue != &next_ ? now - ticket->since : base::Duration::zero();
    if (!ticket || granted || age >= kWaitMax) {
      decide(queue, entry, std::move(granted));
    } else if (age >= kOverdueAfter && &queue != &overdue_) {
      overdue_.splice(overdue_.end(), queue, entry);
    } else {
      held_bytes += ticket->claim.held_bytes;
    }
  }
  return held_bytes;
}

// The queues take turns by bytes. Returns false if no request waits.
bool RequestMemory::select_next(base::MonoTime now) {
  if (!next_.empty()) return true;
  const std::array queues{&fast_, &others_, &overdue_};
  std::optional<std::size_t> selected;
  for (std::size_t i = 0; i < queues.size(); ++i) {
    if (!queues[i]->empty() && (!selected || lead_[i] < lead_[*selected])) selected = i;
  }
  if (!selected) return false;
  const std::uint64_t least = lead_[*selected];
  for (std::uint64_t& lead : lead_) lead -= std::min(lead, least);
  Queue& queue = *queues[*selected];
  if (const auto ticket = queue.front().lock())
    lead_[*selected] = ticket->claim.bytes * (&queue == &overdue_ ? kOverdueDivisor : 1);
  next_.splice(next_.end(), queue, queue.begin());
  selected_at_ = now;
  return true;
}

void RequestMemory::admit_waiting(base::MonoTime now) {
  const std::unique_lock lock(mutex_, std::try_to_lock);
  if (!lock) return;  // Another reactor is doing it, or the next call will.
  // A request that needs most of the memory must not hold up the others for as long as the slowest one takes.
  if (!next_.empty() && now - selected_at_ >= kOverdueAfter) {
    overdue_.splice(overdue_.end(), next_);
    lead_ = {0, 0, budget_.bytes_max()};
    review_at_ = now;
  }
  std::size_t held_bytes = 0;
  for (Queue* queue : {&next_, &fast_}) held_bytes += review(*queue, now);
  if (now >= review_at_) {
    review_at_ = now + kReviewInterval;
    for (Queue* queue : {&others_, &overdue_}) held_bytes += review(*queue, now);
  }
  while (select_next(now)) {
    const auto ticket = next_.front().lock();
    const std::size_t bytes = ticket ? ticket->claim.bytes : 0;
    // If only waiting requests hold memory, none will be released, so one request may exceed the limit.
    auto granted =
        base::MemoryCharge::try_take(budget_, bytes, std::max(budget_.bytes_max(), held_bytes + bytes));
    if (!granted) return;
    decide(next_, next_.begin(), std::move(granted));
  }
}

}  // namespace penstock::net
