// Measures this node's health and reports it to every voter.
//
// Threads: It has a reactor of its own, which neither touches a disk nor logs, so it keeps running while
// every other reactor is blocked. Lifetime: Call stop() before it is destroyed. It outlives the work of the
// watched reactors. Bounds: It has one connection and one request in flight to each voter.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include "base/aio/cancel.h"
#include "base/aio/gate.h"
#include "base/aio/reactor.h"
#include "base/aio/task.h"
#include "base/aio/transport.h"
#include "base/disk_calls.h"
#include "broker/health/peer_prober.h"
#include "broker/health/quorum_contact.h"
#include "broker/health/report.h"
#include "broker/health/report_sink.h"
#include "broker/health/stall_monitor.h"
#include "kafka/client/link.h"

namespace penstock::health {

class Reporter {
 public:
  struct LaneReport {
    std::map<kafka::NodeId, base::Duration>
        overdue{};  // This is how overdue the next byte of each leader is.
    std::map<kafka::NodeId, base::MonoTime> heard_at{};
    std::vector<std::int64_t> ready_handovers{};
  };
  struct Parts {
    aio::Reactor& reactor;
    aio::Transport& transport;
    aio::Reactor& control;
    ReportSink& sink;
    std::vector<aio::Reactor*> lanes;
    kafka::NodeId self;
    // This runs on the given lane, and prepares the handovers that the response requests.
    std::function<LaneReport(std::size_t lane, const Response&)> check_lane;
    std::function<base::DiskActivity()> disk_activity;
    // This must work while the lanes are blocked.
    std::function<void(bool spares_marked)> disconnect_clients;
    // This runs on `control`, and is null unless the node is a broker.
    std::function<std::vector<base::Uuid>()> take_busy_topics{};
    // The remaining parts are null unless the node is a broker. The functions run on `reactor`.
    PeerProber* prober = nullptr;
    std::function<kafka::Offset()> applied_offset{};
    std::function<void(const QuorumContact&, bool is_in_doubt)> on_contact{};
    // This sets the version of the marked partitions, and their list unless the voter has that version.
    std::function<void(Report&, std::int64_t voters_version)> add_marks{};
    std::function<bool()> is_disk_full{};
  };

  explicit Reporter(Parts parts);

  void start();
  // Sends the next report early.
  void report_soon() { pause_.cancel(); }
  // Reports more often from now on, so that the handovers of a controlled shutdown finish sooner.
  void begin_shutdown();
  aio::Task<> stop();

 private:
  struct Voter {
    std::shared_ptr<kafka::Link> link;
    // This is the maximum while a request is in flight.
    base::MonoTime next_report_at{};
    std::int64_t marks_version = -1;
  };

  aio::Task<> run();
  Report measure();
  void merge(const LaneReport& lane);
  void handle(Response response);
  std::shared_ptr<const Response> requests();
  void follow_voters();
  void publish_contact();
  void deliver_locally(Report report);
  aio::Task<> send(std::shared_ptr<Voter> voter, Report report);

  const Parts parts_;
  StallMonitor stalls_;
  ReportSink::Outlook outlook_;
  std::vector<base::Uuid> busy_topics_;  // The next report takes them.
  QuorumContact contact_;
  LaneReport lanes_;
  std::mutex mutex_;  // It guards the latest response with handovers and its expiry, which the lanes read.
  std::shared_ptr<const Response> requests_;
  base::MonoTime requests_expire_at_ = base::MonoTime::min();
  base::DiskActivity disk_;
  std::map<kafka::Endpoint, std::shared_ptr<Voter>> voters_;
  bool is_delivering_ = false;
  std::int64_t local_marks_version_ = -1;
  std::optional<base::MonoTime> shutdown_at_;
  aio::CancelSource pause_;  // Cancelling it sends the next report early.
  aio::CancelSource stopping_;
  aio::Gate gate_;
};

}  // namespace penstock::health
