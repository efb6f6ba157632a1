// Connects health reports to this node's controller, and gives up the quorum's leadership if this node is
// faulty.
//
// Threads: It belongs to the control reactor. Lifetime: Its parts outlive it.
#pragma once

#include <functional>
#include <vector>

#include "base/aio/reactor.h"
#include "broker/controller/controller.h"
#include "broker/health/report_sink.h"
#include "broker/metadata/config_view.h"
#include "broker/metadata/image_source.h"
#include "broker/raft/quorum_channel.h"
#include "broker/raft/raft_node.h"

namespace penstock::metadata {

class HealthService final : public health::ReportSink {
 public:
  struct Parts {
    aio::Reactor& reactor;
    const ImageSource& images;
    const BrokerConfigView& configs;
    raft::RaftNode& raft;
    const raft::QuorumChannel& channel;
    Controller& controller;
    base::Uuid incarnation_id;  // This is the broker's, or the controller's if the node is no broker.
    std::function<void()> do_due_work;
  };

  explicit HealthService(Parts parts) : parts_(std::move(parts)) {}

  Outlook outlook() const override;
  health::Response receive(const health::Report& report) override;

 private:
  health::Limits limits(const MetadataImage& image) const;
  void resign_if_faulty(const MetadataImage& image, base::MonoTime now);

  const Parts parts_;
  base::MonoTime may_resign_at_ = base::MonoTime::min();
};

}  // namespace penstock::metadata
