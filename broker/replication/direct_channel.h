// A FetchChannel with a connection of its own, which is opened again after a failure or a change of address.
#pragma once

#include <memory>
#include <optional>
#include <utility>

#include "broker/replication/fetch_channel.h"
#include "kafka/client/link.h"

namespace penstock::replication {

class DirectChannel final : public FetchChannel {
 public:
  struct Parts {
    aio::Reactor& reactor;
    aio::Transport& transport;
    aio::Gate& gate;
    kafka::NodeId self;
    base::Duration response_wait;  // This is in addition to what a fetch itself may wait.
  };
  DirectChannel(Parts parts, std::shared_ptr<kafka::ReceiveTime> received)
      : parts_(parts), received_(std::move(received)) {}

  // Unlike other channels, this one allows list_offsets() while a fetch is running.
  aio::Task<base::Result<kafka::FetchResponse>> fetch(kafka::Endpoint leader,
                                                      kafka::FetchRequest request) override;
  aio::Task<base::Result<kafka::ListOffsetsResponse>> list_offsets(
      kafka::Endpoint leader, kafka::ListOffsetsRequest request) override;
  void interrupt() override;
  void reconnect() override;
  void close() override;
  base::MonoTime heard_at() const override { return received_->at; }

 private:
  struct InFlight {
    std::shared_ptr<kafka::Connection> connection;
    std::int32_t session_id = 0;
    std::int32_t session_epoch = 0;
    std::int32_t max_wait_ms = 0;
    kafka::FetchRequest::ReplicaState replica_state;
    base::MonoTime deadline;
  };

  aio::Task<kafka::Link::Opened> connect(kafka::Endpoint leader);
  static aio::Task<> repeat_session_epoch(InFlight fetch);

  const Parts parts_;
  const std::shared_ptr<kafka::ReceiveTime> received_;
  std::shared_ptr<kafka::Link> link_;
  std::optional<InFlight> in_flight_;  // It is reset when the fetch is interrupted.
  bool is_interrupted_ = false;
  bool is_closed_ = false;
};

}  // namespace penstock::replication
