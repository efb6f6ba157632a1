#include "broker/net/request_tally.h"

#include <utility>

namespace penstock::net {

namespace {
// An idle connection keeps room for no more.
constexpr std::size_t kKeptAnswersMax = 64;
constexpr std::int64_t kStrideMax = 127;
}  // namespace

std::uint32_t RequestTally::choose(Requests& of, base::MonoTime now) {
  if (now >= of.second_ends) {
    // It may come after a pause, and is no example of the crowd before it.
    of = {
        .count = of.count, .untimed = 1, .second_ends = now + base::seconds(1), .count_before = of.count - 1};
  }
  // Odd, so that it does not keep step with clients that send in twos or fours.
  of.stride =
      static_cast<std::uint32_t>(std::min(1 + 2 * ((of.count - of.count_before) / kAllTimedMax), kStrideMax));
  return std::exchange(of.untimed, 0);
}

RequestTally::Spreads& RequestTally::spreads_of(std::size_t kind) {
  if (!spreads_[kind]) [[unlikely]]
    spreads_[kind] = std::make_unique<Spreads>();
  return *spreads_[kind];
}

void RequestTally::count_times(const RequestTimes& times, base::MonoTime sent) {
  Spreads& spreads = spreads_of(times.kind);
  spreads[kQueue].observe(times.started - times.read, times.weight);
  spreads[kHandle].observe(times.ready - times.started, times.weight);
  spreads[kSend].observe(sent - times.ready, times.weight);
  spreads[kWhole].observe(sent - times.read, times.weight);
}

void RequestTally::add(const RequestTally& other) {
  request_bytes_ += other.request_bytes_;
  response_bytes_ += other.response_bytes_;
  for (std::size_t kind = 0; kind < requests_.size(); ++kind) {
    requests_[kind].count += other.requests_[kind].count;
    if (!other.spreads_[kind]) continue;
    for (const Phase phase : {kQueue, kHandle, kSend, kWhole}) {
      Spread& own = spreads_of(kind)[phase];
      const Spread& more = (*other.spreads_[kind])[phase];
      for (std::size_t i = 0; i < own.counts.size(); ++i) own.counts[i] += more.counts[i];
      own.sum += more.sum;
    }
  }
}

void UnsentAnswers::count_sent(RequestTally& tally, std::size_t bytes_left, base::MonoTime now) {
  auto answer = answers_.begin();
  for (; answer != answers_.end() && answer->end <= queued_ - bytes_left; ++answer)
    tally.count_times(answer->times, std::max(now, answer->times.ready));
  answers_.erase(answers_.begin(), answer);
  if (answers_.empty() && answers_.capacity() > kKeptAnswersMax) answers_ = std::vector<Answer>();
}

}  // namespace penstock::net
