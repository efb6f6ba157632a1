// Whether every reactor still answers: a broker whose process is there but whose partitions wait for ever is
// not alive.
//
// Threads: ask() on the control reactor.
// Lifetime: the reactors outlive it; an answer may come after its end.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/aio/reactor.h"
#include "base/aio/task.h"

namespace penstock::server {

class ReactorPulse {
 public:
  // Above any turn that is merely long, below the time-out of a probe.
  static constexpr auto kPatience = base::seconds(2);

  ReactorPulse(aio::Reactor& control, const std::vector<aio::Reactor*>& lanes);

  // Sends a message to each lane and waits until all have answered, or for kPatience. Names who has not:
  // "reactor-1"; empty when all have. A lane that owes an answer is not asked again.
  aio::Task<std::string> ask();

 private:
  struct Lane {
    aio::Reactor* reactor;
    bool owes_answer = false;
  };
  std::string silent() const;

  aio::Reactor& control_;
  const std::shared_ptr<std::vector<Lane>> lanes_;
};

}  // namespace penstock::server
