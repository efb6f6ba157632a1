// One part of the metrics as scrapes share it. However many ask, it is gathered once at a time; and one that
// hangs, on a reactor, a disk or another broker, keeps no scrape from the other parts.
//
// Threads: one reactor. Lifetime: stop() before destruction.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/aio/completion.h"
#include "base/aio/gate.h"
#include "broker/metrics/sources.h"

namespace penstock::metrics {

class Gathering {
 public:
  // Between two beginnings.
  static constexpr base::Duration kRestMin = base::milliseconds(50);
  // What is older is no answer: no value is better than a wrong one.
  static constexpr base::Duration kAgeMax = base::seconds(90);

  // A gathering is waited for until `patience` after its beginning.
  Gathering(aio::Reactor& reactor, std::unique_ptr<Part> part, base::Duration patience)
      : reactor_(reactor), part_(std::move(part)), patience_(patience) {}

  // Begins, unless it is under way or the last one is good enough.
  void ask();
  aio::Task<> wait();
  // Null when there is none that is young enough.
  std::shared_ptr<const std::string> text() const { return age() <= kAgeMax ? text_ : nullptr; }
  // Since the beginning of the last one that has ended, or since the first was asked for.
  base::Duration age() const { return reactor_.now() - text_at_.value_or(reactor_.now()); }
  aio::Task<> stop() { return gate_.close(); }

 private:
  aio::Task<> run();
  void end_waiting();

  aio::Reactor& reactor_;
  const std::unique_ptr<Part> part_;
  const base::Duration patience_;
  std::shared_ptr<const std::string> text_;
  std::optional<base::MonoTime> text_at_;
  base::MonoTime good_until_{};
  base::MonoTime rests_until_{};
  bool is_awaited_ = false;
  std::vector<aio::Completion<bool>> waiters_;  // At most one for each connection of the HTTP ports.
  aio::Gate gate_;
};

}  // namespace penstock::metrics
