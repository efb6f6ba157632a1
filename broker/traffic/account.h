// The account of a broker's traffic. At each tick it moves the reactors' tallies to the ledger, and saves the
// times of use if they have changed enough.
//
// Lifetime: await stop() before destruction, after the last request.
// Threads:  report() runs on any reactor, and the rest on the control reactor. The ledger is used only on the
//           blocking pool.
// Errors:   a file that cannot be read or written is logged, and the earlier use of topics is then unknown.
#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/aio/cancel.h"
#include "base/aio/gate.h"
#include "base/aio/reactor.h"
#include "base/disk.h"
#include "broker/metadata/image_source.h"
#include "broker/traffic/ledger.h"

namespace penstock::traffic {

class Account {
 public:
  struct Parts {
    aio::Reactor& control;
    std::vector<aio::Reactor*> lanes;
    base::Disk& disk;
    std::string directory;
    metadata::ImageSource& images;
    kafka::NodeId self;
    std::int64_t interval_ms = 0;
  };
  explicit Account(Parts parts);

  // Returns the tally of each lane.
  std::vector<Tally*> tallies();
  // REQUIRES: the image is current, because topics that it lacks are forgotten.
  aio::Task<> start();
  aio::Task<> stop();

  // Before start(), it returns a report without a time.
  aio::Task<Report> report(aio::Reactor& home, bool with_history);
  const Totals& totals() const { return totals_; }
  // Returns Ledger::busy_topics() once after each tick, and otherwise nothing.
  std::vector<base::Uuid> take_busy_topics() { return std::exchange(busy_topics_, {}); }

 private:
  aio::Task<> run();
  aio::Task<> tick(bool is_last);
  // These two block.
  TopicUseTable load_topic_use(std::int64_t now_ms) const;
  void save_topic_use(const std::string& text) const;
  std::string path() const { return parts_.directory + "/.topic-use"; }

  const Parts parts_;
  std::vector<Tally> tallies_;
  Totals totals_;
  std::vector<base::Uuid> busy_topics_;
  std::mutex mutex_;  // It guards ledger_.
  std::optional<Ledger> ledger_;
  bool is_running_ = false;
  aio::CancelSource stopping_;
  aio::Gate gate_;
};

}  // namespace penstock::traffic
