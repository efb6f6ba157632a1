// One client connection: frames in, requests to the sink, responses out in the order of the requests.
//
// All frames of a read are taken at once and all responses that are ready leave in one write. Consecutive
// requests of one pipelined API (Produce, Fetch) run side by side. Any other request waits until those before
// it are answered, so it sees their effects, as in Kafka.
// Reading stops while a lone request runs or while too much is in flight, so a client that does not
// read its answers costs a bounded amount. Their MemoryGate bounds what all connections hold together.
//
// Threads: one reactor.
// Lifetime: shared; kept alive by its pending operations, and by requests that run. After close() the owner's
// `closed` call-back is made once and the object goes when the last request has ended.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "base/aio/cancel.h"
#include "base/aio/gate.h"
#include "base/aio/reactor.h"
#include "base/net/channel.h"
#include "broker/net/frame_buffer.h"
#include "broker/net/lane_affinity.h"
#include "broker/net/memory_gate.h"
#include "broker/net/out_queue.h"
#include "broker/net/request_sink.h"
#include "broker/net/request_tally.h"

namespace penstock::net {

struct ConnectionLimits {
  std::int32_t frame_bytes_max = 104'857'600;  // socket.request.max.bytes
  std::size_t requests_in_flight_max = 64;
  std::size_t bytes_in_flight_max = 128 << 20;
  // No further request is started while more than this waits to be written.
  std::size_t out_bytes_max = 8 << 20;
  std::shared_ptr<MemoryGate> memory;  // Of this reactor; null: no bound over all connections.
  RequestTally* tally = nullptr;       // Of this reactor; null: nothing is counted.
  // Returns a Session::node_place, or null if nodes have reached their own limit.
  std::function<std::shared_ptr<const void>()> admit_node;
  bool is_for_nodes = false;  // Closed at the first request of anybody else.

  // Where a client must show who it is, these count until its session has a principal. Null elsewhere.
  std::shared_ptr<base::MemoryBudget> strangers_memory;
  std::int32_t stranger_frame_bytes_max = 524'288;
};

class Connection : public std::enable_shared_from_this<Connection> {
 public:
  Connection(Session session, std::unique_ptr<Channel> channel, aio::Reactor& reactor, RequestSink& sink,
             ConnectionLimits limits, std::function<void(std::uint64_t id)> closed);
  ~Connection();

  // What a connection takes along to another reactor.
  struct Detached {
    Session session;
    std::unique_ptr<Channel> channel;
  };
  // Called between requests with the lane that the connection should move to. It may call detach().
  using MoveTo = std::function<void(Connection& connection, std::size_t lane)>;
  // Without it, the connection stays on its reactor.
  void set_mover(MoveTo move_to) { move_to_ = std::move(move_to); }
  // Ends this object without closing its channel, and without the `closed` callback. Returns nothing if the
  // channel cannot move now. REQUIRES: called by the mover.
  std::optional<Detached> detach();

  void start();
  // Replaces start() for a connection that was created from a Detached.
  void resume();
  // Ends the connection at once; requests that run are told by their token.
  void close();

  const Session& session() const { return session_; }
  // When a request last came whole, kProgressBytes of one had come, or bytes of an answer went: a client that
  // lets a request trickle in is not active.
  base::MonoTime last_active() const { return last_.at; }
  // Returns false while the client waits for the broker.
  bool is_idle() const { return slots_.empty() && !is_memory_awaited_ && !channel_->is_busy(); }
  // Whether a request has ever come whole, from somebody who is known.
  bool has_asked() const { return !is_stranger() && (first_sequence_ > 0 || !slots_.empty()); }
  // Whether it holds memory that others wait for, and its client does nothing to let go of it: a request does
  // not come on, an answer is not taken.
  bool is_in_the_way() const;
  bool has_revoked_credentials() const { return channel_->is_peer_revoked() || sink_.is_revoked(session_); }

  static constexpr std::size_t kProgressBytes = 64 * 1024;
  static constexpr base::Duration kStalledMax = base::seconds(10);
  // A request that trickles in may hold memory for this long while others wait.
  static constexpr base::Duration kReceiveMax = base::seconds(300);
  // A client has this long from its first byte to authenticate, without the time that it waits for the
  // broker.
  static constexpr base::Duration kLoginMax = base::seconds(10);
  // After the last response, the client has this long to close its end.
  static constexpr base::Duration kLingerMax = base::seconds(30);
  // While Produce requests take longer, they run one at a time, as in Kafka. A leader change fails all that
  // are running, and a producer without idempotence then duplicates their records.
  static constexpr base::Duration kPipelinedProduceMax = base::milliseconds(250);
  // Requests started in one turn of the reactor.
  static constexpr std::size_t kRequestsPerTurnMax = 256;

 private:
  struct Slot {
    std::size_t request_bytes = 0;
    base::MonoTime started_at{};
    std::optional<Response> response;
    RequestTimes times{};
  };

  bool is_stranger() const { return limits_.strangers_memory && session_.principal.empty(); }
  bool is_deaf() const { return close_after_out_ || is_ending_ || manners_.mute != aio::TimerId::kNone; }
  bool is_slow(const Slot& slot) const { return reactor_.now() - slot.started_at > kPipelinedProduceMax; }
  void await_login();
  void check_authentication_later(base::Duration left);
  bool greet();
  void lift_limits();
  void mute(base::Duration time);
  template <typename Work>
  void timed(Work work);
  void read_ready();
  bool read_once();
  void take_frames();
  void go_on();
  void start_request(Frame frame);
  static aio::Task<> run_request(std::shared_ptr<Connection> self, std::uint64_t sequence, Frame frame);
  void update_spared();
  void complete(std::uint64_t sequence, Response response);
  bool may_start(base::ByteSpan frame) const;
  bool has_memory_to_read();
  bool try_resume_reading();
  bool reserve_response_memory(Frame& frame);
  bool try_resume_starting();
  void stop_waiting_for_memory();
  void record_arrival();
  void await_memory(base::Limit limit, bool (Connection::*try_resume)());
  base::MemoryBudget* budget() const {
    return limits_.memory ? &limits_.memory->requests().budget() : nullptr;
  }
  void rest();
  void go_on_later();
  bool is_between_requests() const;
  void move_if_wanted();
  void arm_read();
  void set_active();
  void send(Slot& slot);
  void flush();
  void linger();
  void discard_input();
  std::function<void()> pause_writing();
  std::optional<std::size_t> write_some();
  void fail(const base::Error& error);

  Session session_;
  std::unique_ptr<Channel> channel_;  // It is null after detach().
  aio::Reactor& reactor_;
  RequestSink& sink_;
  const ConnectionLimits limits_;
  std::function<void(std::uint64_t)> closed_;
  MoveTo move_to_;
  LaneAffinity affinity_;

  FrameBuffer in_;
  std::optional<Frame> held_;  // A frame that must wait for those before it.
  std::deque<Slot> slots_;     // Requests in order, at most requests_in_flight_max.
  std::uint64_t first_sequence_ = 0;
  std::size_t bytes_in_flight_ = 0;
  bool is_alone_running_ = false;
  bool was_slow_ = false;  // The last request that completed took longer than kPipelinedProduceMax.
  std::uint8_t running_api_ = RequestTally::kNoKind;  // All requests in `slots_` have this API key.
  std::size_t turn_left_ = kRequestsPerTurnMax;  // Requests that may start before others have their turn.
  bool is_resting_ = false;
  bool is_going_on_later_ = false;
  struct Manners {
    bool is_greeted = false;
    aio::TimerId login{};
    aio::TimerId mute{};
    base::MonoTime muted_until{};
  };
  Manners manners_;

  OutQueue out_;
  // Of the last read, which has brought whatever waits to be started; none until there is a reason to ask the
  // clock.
  std::optional<base::MonoTime> read_at_;
  UnsentAnswers unsent_;
  bool close_after_out_ = false;
  bool is_reset_wanted_ = false;
  bool is_ending_ = false;  // A response with is_last is complete.
  aio::TimerId linger_timer_ = aio::TimerId::kNone;

  bool is_memory_awaited_ = false;
  base::MonoTime memory_awaited_since_{};
  std::optional<MemoryGate::Demand> demand_;  // This is set once `held_` has had to wait for response memory.
  std::shared_ptr<RequestMemory::Ticket> ticket_;
  std::optional<base::MonoTime> receiving_since_;  // The next request has held memory since then.

  bool is_read_armed_ = false;
  bool is_write_armed_ = false;
  bool is_taking_ = false;
  bool is_closed_ = false;
  struct Activity {
    base::MonoTime at;
    std::size_t received = 0;  // Since then.
  };
  Activity last_;
  aio::CancelSource disconnected_;
};

}  // namespace penstock::net
