// The controller, wherever it is: asks this node while it is the active controller, else the leader of the
// metadata quorum over the network, and asks the next one when that is not the controller any more.
//
// What a lost connection may have left done is asked again, as Kafka's brokers do; a topic that was created
// twice is then answered with TOPIC_ALREADY_EXISTS.
//
// Threads: every call from the reactor `home`, where it also ends; the rest on the control reactor.
// Lifetime: stop() completes every call with NOT_CONTROLLER.
// ERRORS: in the responses; REQUEST_TIMED_OUT when no controller answered in time, UNSUPPORTED_VERSION when
// it lacks the API. Bounds: one connection of each lane, with ConnectionOptions::in_flight_max requests.
// Admin requests wait here for a few slots, because the controller handles those of one connection one at a
// time.
#pragma once

#include <array>
#include <functional>
#include <memory>
#include <optional>

#include "base/aio/cancel.h"
#include "base/aio/gate.h"
#include "base/aio/slot_queue.h"
#include "base/aio/transport.h"
#include "broker/metadata/controller_api.h"
#include "kafka/client/link.h"
#include "kafka/ids.h"

namespace penstock::metadata {

struct ControllerRouterOptions {
  aio::Reactor* reactor = nullptr;      // The control reactor.
  aio::Transport* transport = nullptr;  // Null: there is no other node.
  kafka::NodeId self{};
  ControllerApi* local = nullptr;
  std::function<kafka::NodeId()> leader;      // kNoNode while there is none.
  std::function<kafka::LeaderEpoch()> epoch;  // The current epoch of the metadata quorum.
  std::function<std::optional<kafka::Endpoint>(kafka::NodeId)> where_is;  // The listener of a controller.
  base::Duration heartbeat_timeout = base::milliseconds(4500);
};

class ControllerRouter final : public ControllerApi {
 public:
  explicit ControllerRouter(ControllerRouterOptions options);

  aio::Task<> stop();
  // Sends the requests that wait for an earlier leader to the new one. The quorum calls this only after it
  // has stored the election, so some requests may already wait for the new leader. Those are not sent again.
  void on_leader_changed();

 private:
  // Requests of one connection are answered one after the other: a heartbeat waits for no topic.
  enum class Lane : std::uint8_t { kLifecycle, kPartitions, kHandovers, kAdmin };
  static constexpr std::size_t kLanes = 4;
  struct LeaderLink {
    std::shared_ptr<kafka::Link> link;
    kafka::LeaderEpoch epoch{};
  };

  aio::Task<> answer(aio::Reactor& home, AnyCall call) override;
  template <typename Request>
  aio::Task<> serve(aio::Reactor& home, Call<Request>& call);
  struct Patience {
    Lane lane = Lane::kAdmin;
    bool is_tried_again = true;
    base::Duration time{};
  };
  Patience patience_for(kafka::ApiKey key) const;
  template <typename Request>
  aio::Task<typename Request::Response> route(Request request, const Requester& requester);
  // Returns null if the lane's requests do not queue.
  const aio::SlotQueue* slots_of(Lane lane) const;
  // nullopt: nobody answered; worth another try.
  template <typename Request>
  aio::Task<std::optional<typename Request::Response>> ask_leader(const Request& request, Lane lane,
                                                                  base::MonoTime deadline);

  const ControllerRouterOptions options_;
  std::array<LeaderLink, kLanes> links_;  // To the leader that was asked last.
  aio::SlotQueue admin_slots_;
  aio::SlotQueue handover_slots_;
  aio::CancelSource stopping_;
  aio::Gate gate_;
};

}  // namespace penstock::metadata
