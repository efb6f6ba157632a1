// What is to be reconciled: keys, each at most once in the queue and never twice under way.
//
// A key that is added while its pass runs is run again after it: changes in between are coalesced. A failed
// pass is retried with jittered back-off of its own, so that one bad resource starves nobody. Keys may belong
// to groups, which take turns and have a limit each: passes that wait for a cluster that does not answer
// leave room for others', as long as fewer clusters are silent than the limits have room for. Bounds: those
// of QueueLimits; the back-off is between kBackOffMin and kBackOffMax. Threads: one reactor. Lifetime: stop()
// before destruction.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <string>

#include "base/aio/gate.h"
#include "base/aio/reactor.h"
#include "base/random.h"
#include "operator/controller/step.h"

namespace penstock::reconcile {

struct QueueLimits {
  int passes = 8;           // At a time.
  int passes_of_group = 8;  // The same, of one group.
};

class WorkQueue {
 public:
  using Pass = std::function<aio::Task<base::Result<PassOutcome>>(std::string key)>;
  using GroupOf = std::function<std::string(const std::string& key)>;

  WorkQueue(aio::Reactor& reactor, base::Random& random, Pass pass, QueueLimits limits = {},
            GroupOf group_of = {})
      : reactor_(reactor),
        random_(random),
        pass_(std::move(pass)),
        limits_(limits),
        group_of_(std::move(group_of)) {}

  // Waits for the passes under way.
  aio::Task<> stop();

  void add(const std::string& key);

  std::uint64_t passes() const { return passes_; }
  std::uint64_t failures() const { return failures_; }
  std::size_t depth() const { return depth_; }

  static constexpr base::Duration kBackOffMin = base::milliseconds(200);
  static constexpr base::Duration kBackOffMax = base::seconds(30);

 private:
  struct Item {
    bool is_queued = false;
    bool is_running = false;
    int failures = 0;
    aio::TimerId timer = aio::TimerId::kNone;
  };
  struct Group {
    std::deque<std::string> ready;
    int running = 0;
    bool has_turn = false;  // It is among turns_.
  };

  void push(const std::string& key);
  void give_turn(const std::string& name);
  void start_more();
  aio::Task<> run(std::string key, std::string group);
  void schedule(const std::string& key, base::Duration delay);
  base::Duration back_off(int failures);

  aio::Reactor& reactor_;
  base::Random& random_;
  Pass pass_;
  const QueueLimits limits_;
  GroupOf group_of_;
  std::map<std::string, Item> items_;
  std::map<std::string, Group> groups_;  // Those with something ready or under way.
  std::deque<std::string> turns_;        // Groups that may start a pass, each once.
  std::size_t depth_ = 0;
  int running_ = 0;
  std::uint64_t passes_ = 0;
  std::uint64_t failures_ = 0;
  bool is_stopped_ = false;
  aio::Gate gate_;
};

}  // namespace penstock::reconcile
