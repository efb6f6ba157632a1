#include "broker/net/connection.h"

#include <algorithm>
#include <array>
#include <utility>

#include "broker/net/logger.h"
#include "kafka/api_keys.h"

namespace penstock::net {

namespace {
// How much one connection may read before others of its reactor have their turn.
constexpr std::size_t kReadsPerTurnMax = 8;
// A connection that has sent this much lets the others run. With TLS, that is one encrypted write.
constexpr std::size_t kWriteBytesPerTurn = 128 << 10;
constexpr base::Duration kAuthenticationCheckInterval = base::seconds(1);
constexpr std::size_t kUrgentRequestBytesMax = 256 << 10;

// Returns whether other requests may hold their memory until this one has run. The members of a group wait
// for each other, and clients wait for the requests that brokers send on their behalf.
bool is_awaited_by_others(base::ByteSpan frame, const RequestSink& sink) {
  const auto api = static_cast<kafka::ApiKey>(RequestTally::kind_of(frame));
  return api == kafka::ApiKey::kJoinGroup || api == kafka::ApiKey::kSyncGroup || sink.is_of_node(frame);
}

// Returns whether such a request never waits for response memory, because its own API may hold all of it.
bool is_urgent(base::ByteSpan frame) {
  const auto api = static_cast<kafka::ApiKey>(RequestTally::kind_of(frame));
  return frame.size() <= kUrgentRequestBytesMax &&
         (api == kafka::ApiKey::kJoinGroup || api == kafka::ApiKey::kSyncGroup ||
          api == kafka::ApiKey::kFetch);
}
}  // namespace

Connection::Connection(Session session, std::unique_ptr<Channel> channel, aio::Reactor& reactor,
                       RequestSink& sink, ConnectionLimits limits,
                       std::function<void(std::uint64_t id)> closed)
    : session_(std::move(session)),
      channel_(std::move(channel)),
      reactor_(reactor),
      sink_(sink),
      limits_(std::move(limits)),
      closed_(std::move(closed)),
      in_(limits_.frame_bytes_max, budget()),
      out_(limits_.memory ? &limits_.memory->responses() : nullptr),
      last_{.at = reactor.now()} {}

Connection::~Connection() = default;

void Connection::start() {
  if (is_stranger())
    in_.set_limits(std::min(limits_.stranger_frame_bytes_max, limits_.frame_bytes_max),
                   limits_.strangers_memory.get(), "sasl.server.max.receive.size");
  arm_read();
}

void Connection::resume() {
  manners_.is_greeted = true;
  first_sequence_ = 1;  // This makes has_asked() true.
  arm_read();
}

bool Connection::is_between_requests() const {
  const bool has_work = !slots_.empty() || held_ || in_.pending_bytes() > 0 || !out_.is_empty();
  const bool is_waiting = is_write_armed_ || is_memory_awaited_ || is_resting_ || is_deaf();
  return !is_closed_ && !is_taking_ && !has_work && !is_waiting;
}

void Connection::move_if_wanted() {
  const std::optional<std::size_t> lane = affinity_.wanted(session_.lane);
  if (!lane || !move_to_ || !is_between_requests()) return;
  affinity_.reset();
  // A request quota is still measuring this turn, and would lose that time.
  if (session_.is_pinned || session_.exchange || session_.busy || is_stranger()) return;
  move_to_(*this, *lane);
}

std::optional<Connection::Detached> Connection::detach() {
  if (!channel_->detach()) return std::nullopt;
  is_closed_ = true;
  closed_ = nullptr;
  return Detached{.session = std::move(session_), .channel = std::move(channel_)};
}

// Who says nothing at all costs next to nothing, and gives its place first: a controller watches brokers so.
void Connection::await_login() {
  if (is_closed_ || !is_stranger() || manners_.login != aio::TimerId::kNone) return;
  check_authentication_later(kLoginMax);
}

void Connection::check_authentication_later(base::Duration left) {
  if (left <= base::Duration::zero())
    return fail({base::Errc::kTimedOut, "authentication did not complete in time"});
  manners_.login = reactor_.call_after(kAuthenticationCheckInterval, [weak = weak_from_this(), left] {
    if (const auto self = weak.lock())
      self->check_authentication_later(self->is_idle() ? left - kAuthenticationCheckInterval : left);
  });
}

bool Connection::greet() {
  if (std::exchange(manners_.is_greeted, true)) return true;
  const auto greeted = sink_.greet(session_, channel_->peer_name());
  if (!greeted) fail(greeted.error());
  lift_limits();
  return greeted.has_value();
}

void Connection::lift_limits() {
  if (manners_.login == aio::TimerId::kNone || is_stranger()) return;
  reactor_.cancel(std::exchange(manners_.login, {}));
  in_.set_limits(limits_.frame_bytes_max, budget());
}

void Connection::mute(base::Duration time) {
  manners_.muted_until = std::max(manners_.muted_until, reactor_.now() + time);
  reactor_.cancel(manners_.mute);
  manners_.mute = reactor_.call_at(manners_.muted_until, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (!self) return;
    self->manners_.mute = {};
    self->set_active();
    self->timed([&] { self->go_on(); });
  });
}

template <typename Work>
void Connection::timed(Work work) {
  if (!session_.busy) return work();
  const base::MonoTime start = reactor_.now();
  work();
  if (session_.busy) *session_.busy += reactor_.now() - start;
}

void Connection::close() {
  if (std::exchange(is_closed_, true)) return;
  const auto self = shared_from_this();
  if (is_reset_wanted_) channel_->abort();
  channel_->close();
  reactor_.cancel(manners_.login);
  reactor_.cancel(manners_.mute);
  reactor_.cancel(linger_timer_);
  held_.reset();
  session_.node_place.reset();
  session_.implicit_session.reset();
  ticket_.reset();
  disconnected_.cancel();
  // Slots stay until their requests end; they find the connection closed.
  if (auto closed = std::exchange(closed_, nullptr)) closed(session_.id);
}

void Connection::fail(const base::Error& error) {
  log.info("Closing connection {} from {} on {}: {}", session_.id, session_.peer_host, session_.listener_name,
           error.what());
  close();
}

void Connection::arm_read() {
  if (is_closed_ || is_read_armed_ || held_ || is_alone_running_ || is_memory_awaited_ || is_deaf()) return;
  is_read_armed_ = true;
  channel_->wait_readable([self = shared_from_this()] {
    self->is_read_armed_ = false;
    if (self->linger_timer_ != aio::TimerId::kNone) return self->discard_input();
    self->await_login();
    self->timed([&] { self->read_ready(); });
  });
}

void Connection::read_ready() {
  for (std::size_t i = 0; i < kReadsPerTurnMax && read_once(); ++i) {
  }
  if (is_closed_) return;
  // An idle connection holds no buffer.
  in_.release_if_empty();
  // With Nagle's algorithm, the rest of a request would wait 40 ms for the kernel's delayed acknowledgement.
  if (in_.pending_bytes() > 0 && !held_) channel_->acknowledge();
  go_on();
}

// Starts what may start and writes what is ready. Writing makes room for a frame that was held back, and
// nothing else would come to start it.
void Connection::go_on() {
  do {
    take_frames();
    flush();
  } while (!is_closed_ && !close_after_out_ && held_ && may_start(held_->bytes));
  move_if_wanted();
  arm_read();
}

bool Connection::read_once() {
  if (is_closed_ || held_ || is_alone_running_ || is_deaf() || !has_memory_to_read()) return false;
  const auto space = in_.space();
  const auto status = channel_->try_read(space);
  if (!status) {
    fail(status.error());
    return false;
  }
  if (status->is_closed) {
    close();
    return false;
  }
  if (status->would_block || !greet()) return false;
  last_.received += status->bytes;
  if (last_.received >= kProgressBytes) set_active();
  in_.received(status->bytes);
  read_at_.reset();
  take_frames();
  if (held_ && !read_at_) read_at_ = reactor_.now();
  // Admission comes at once. Otherwise many slow requests could fill the memory with their first blocks.
  return !is_closed_ && (status->bytes == space.size() || (limits_.memory && in_.needs_admission()));
}

bool Connection::has_memory_to_read() {
  if (is_stranger()) {
    // A usual login fits into the first block, which is always to be had.
    if (in_.pending_bytes() == 0 || in_.next_block_bytes() == 0 || !limits_.strangers_memory->is_spent())
      return true;
    fail({base::Errc::kLimitExceeded, "the memory limit for unauthenticated connections is exhausted"});
    return false;
  }
  if (is_memory_awaited_) return false;
  if (!limits_.memory || !in_.needs_admission()) return true;
  const std::size_t bytes = in_.unfinished_frame_bytes();
  const RequestMemory::Claim claim{
      .bytes = bytes, .speed = session_.speed.of_request(bytes), .held_bytes = in_.charged_bytes()};
  if (auto granted = limits_.memory->requests().try_admit(claim)) {
    in_.admit(std::move(*granted));
    return true;
  }
  ticket_ = limits_.memory->requests().enqueue(claim, reactor_.now());
  await_memory(base::Limit::kRequestMemory, &Connection::try_resume_reading);
  return false;
}

void Connection::await_memory(base::Limit limit, bool (Connection::*try_resume)()) {
  is_memory_awaited_ = true;
  memory_awaited_since_ = reactor_.now();
  limits_.memory->wait(limit, [weak = weak_from_this(), try_resume] {
    const auto self = weak.lock();
    return !self || self->is_closed_ || (*self.*try_resume)();
  });
}

void Connection::stop_waiting_for_memory() {
  is_reset_wanted_ = true;
  fail(
      {base::Errc::kTimedOut, "timed out waiting for request or response memory (queued.max.request.bytes)"});
}

bool Connection::try_resume_reading() {
  if (!ticket_->is_decided) return false;
  std::optional<base::MemoryCharge> granted = std::move(std::exchange(ticket_, nullptr)->granted);
  is_memory_awaited_ = false;
  if (is_deaf()) return true;  // Others must not wait for its quota. It queues again when it reads again.
  if (!granted) {
    stop_waiting_for_memory();
    return true;
  }
  in_.admit(std::move(*granted));
  set_active();
  receiving_since_ = last_.at;
  timed([this] { read_ready(); });
  return true;
}

// Returns false if the request has to wait, or has been rejected.
bool Connection::reserve_response_memory(Frame& frame) {
  if (!limits_.memory || is_stranger() || (session_.exchange && session_.is_exchange_bare)) return true;
  const auto bytes = demand_ ? demand_->bytes : sink_.memory_to_reserve(frame.bytes);
  if (!bytes) {
    fail(bytes.error());
    return false;
  }
  MemoryGate::Demand demand = std::exchange(demand_, std::nullopt)
                                  .value_or(MemoryGate::Demand{RequestTally::kind_of(frame.bytes), *bytes});
  auto reserved = limits_.memory->try_reserve(demand);
  // This check decodes the header, so it comes last.
  if (!reserved && is_awaited_by_others(frame.bytes, sink_)) {
    demand.is_awaited = true;
    reserved = is_urgent(frame.bytes)
                   ? base::MemoryCharge(&limits_.memory->responses(), demand.bytes, demand.api)
                   : limits_.memory->try_reserve(demand);
  }
  if (reserved) {
    frame.reserved = std::move(*reserved);
    return true;
  }
  demand.has_waited = true;
  demand_ = demand;
  await_memory(base::Limit::kResponseMemory, &Connection::try_resume_starting);
  return false;
}

bool Connection::try_resume_starting() {
  if (!held_) return true;  // The connection is lingering.
  if (!limits_.memory->has_response_memory(*demand_)) {
    if (reactor_.now() - memory_awaited_since_ >= RequestMemory::kWaitMax) stop_waiting_for_memory();
    return is_closed_;
  }
  is_memory_awaited_ = false;
  timed([this] { go_on(); });
  return true;
}

bool Connection::is_in_the_way() const {
  if (!limits_.memory) return false;
  const base::MonoTime now = reactor_.now();
  const bool is_stalled = now - last_.at > kStalledMax;
  if (is_stalled && out_.charged_bytes() > 0 && limits_.memory->responses().waiting() > 0) return true;
  if (limits_.memory->requests().waiting() == 0) return false;
  if (is_stalled && held_ && !out_.is_empty()) return true;
  if (!receiving_since_ || in_.charged_bytes() == 0 || !is_read_armed_ || is_deaf()) return false;
  return now - *receiving_since_ > (is_stalled ? kStalledMax : kReceiveMax);
}

bool Connection::may_start(base::ByteSpan frame) const {
  if (is_deaf() || is_memory_awaited_) return false;
  const bool is_memory_spent = limits_.memory && limits_.memory->responses().is_spent();
  if (is_resting_ || out_.bytes() > (is_memory_spent || is_stranger() ? 0 : limits_.out_bytes_max))
    return false;
  if (slots_.empty()) return true;
  if (is_alone_running_ || is_stranger() || !sink_.is_pipelined(frame)) return false;
  if (RequestTally::kind_of(frame) != running_api_) return false;
  constexpr std::uint8_t kProduceApiKey = 0;
  if (running_api_ == kProduceApiKey && (was_slow_ || is_slow(slots_.front()))) return false;
  return slots_.size() < limits_.requests_in_flight_max &&
         bytes_in_flight_ + frame.size() <= limits_.bytes_in_flight_max;
}

void Connection::record_arrival() {
  const std::optional<base::MonoTime> since = std::exchange(receiving_since_, std::nullopt);
  if (held_->bytes.size() <= FrameBuffer::kShortBlockBytes) return;
  session_.speed.record(held_->bytes.size(), since ? reactor_.now() - *since : base::Duration::zero());
}

void Connection::take_frames() {
  // A request that completes at once calls back into here; the outer loop goes on then.
  if (std::exchange(is_taking_, true)) return;
  while (!is_closed_ && !close_after_out_) {
    if (!held_) {
      auto next = in_.next_frame();
      if (!next) {
        is_taking_ = false;
        return fail(next.error());
      }
      if (!*next) break;
      held_ = std::move(**next);
      record_arrival();
      if (limits_.is_for_nodes && !is_stranger() && !sink_.is_of_node(held_->bytes)) {
        is_taking_ = false;
        return close();
      }
      if (!is_stranger() && !std::exchange(session_.is_classified, true) && limits_.admit_node &&
          sink_.is_of_node(held_->bytes))
        session_.node_place = limits_.admit_node();
    }
    if (!may_start(held_->bytes)) break;
    if (turn_left_ == 0) {
      rest();
      break;
    }
    if (!reserve_response_memory(*held_)) break;
    --turn_left_;
    Frame frame = std::move(*held_);
    held_.reset();
    start_request(std::move(frame));
  }
  if (!receiving_since_ && !held_ && in_.pending_bytes() > 0) receiving_since_ = reactor_.now();
  is_taking_ = false;
}

// Small requests that are answered at once would keep a reactor for as long as a client sends them: others
// first.
void Connection::rest() {
  is_resting_ = true;
  reactor_.post([self = shared_from_this()] {
    self->is_resting_ = false;
    self->turn_left_ = kRequestsPerTurnMax;
    if (!self->is_closed_) self->timed([&] { self->go_on(); });
  });
}

// Nothing that a stranger says keeps its place for it.
void Connection::set_active() {
  if (!is_stranger()) last_ = {.at = reactor_.now()};
}

void Connection::start_request(Frame frame) {
  set_active();
  const std::uint64_t sequence = first_sequence_ + slots_.size();
  slots_.push_back(
      Slot{.request_bytes = frame.bytes.size(), .started_at = last_.at, .response = std::nullopt});
  if (limits_.tally != nullptr) {
    const bool has_header = !session_.exchange || !session_.is_exchange_bare;
    const std::uint8_t kind = has_header ? RequestTally::kind_of(frame.bytes) : RequestTally::kNoKind;
    const base::MonoTime now = is_stranger() ? reactor_.now() : last_.at;
    if (!read_at_) read_at_ = now;
    const std::uint32_t weight = limits_.tally->count_request(kind, frame.bytes.size(), now);
    if (weight > 0) slots_.back().times = {.kind = kind, .weight = weight, .read = *read_at_, .started = now};
  }
  bytes_in_flight_ += frame.bytes.size();
  is_alone_running_ = session_.exchange || !sink_.is_pipelined(frame.bytes);
  running_api_ = RequestTally::kind_of(frame.bytes);
  aio::start_detached(run_request(shared_from_this(), sequence, std::move(frame)));
  update_spared();
}

void Connection::update_spared() {
  if (is_closed_ || !session_.spared_until) return;
  const bool is_spared =
      *session_.spared_until != base::MonoTime::min() && reactor_.now() < *session_.spared_until;
  if (std::exchange(session_.is_spared, is_spared) != is_spared) channel_->set_spared(is_spared);
}

aio::Task<> Connection::run_request(std::shared_ptr<Connection> self, std::uint64_t sequence, Frame frame) {
  Response response = co_await self->sink_.handle(self->session_, self->reactor_, self->disconnected_.token(),
                                                  std::move(frame));
  self->complete(sequence, std::move(response));
}

void Connection::complete(std::uint64_t sequence, Response response) {
  if (is_closed_) return;
  is_reset_wanted_ = is_reset_wanted_ || response.must_reset;
  update_spared();
  lift_limits();
  if (response.throttle > base::Duration::zero()) mute(response.throttle);
  is_ending_ = is_ending_ || response.is_last;
  Slot& done = slots_[static_cast<std::size_t>(sequence - first_sequence_)];
  done.response = std::move(response);
  was_slow_ = !is_taking_ && is_slow(done);
  if (done.times.weight > 0) done.times.ready = reactor_.now();
  while (!slots_.empty() && slots_.front().response && !close_after_out_) {
    Slot slot = std::move(slots_.front());
    slots_.pop_front();
    ++first_sequence_;
    bytes_in_flight_ -= slot.request_bytes;
    send(slot);
    close_after_out_ = slot.response->must_close;
  }
  if (slots_.empty()) is_alone_running_ = false;
  // Within take_frames() the write waits, so that the responses of one read leave together.
  if (is_taking_) return;
  if (!slots_.empty() && !out_.is_empty() && !held_ && !close_after_out_) return go_on_later();
  timed([this] { go_on(); });
}

// Pipelined requests often complete in the same turn, after one write or one fetch. Their responses then
// share a write too.
void Connection::go_on_later() {
  if (std::exchange(is_going_on_later_, true)) return;
  reactor_.post([self = shared_from_this()] {
    self->is_going_on_later_ = false;
    if (!self->is_closed_) self->timed([&] { self->go_on(); });
  });
}

void Connection::send(Slot& slot) {
  Response& response = *slot.response;
  const std::size_t before = out_.bytes();
  std::size_t bytes = 0;
  for (OutPart& part : response.parts) bytes += out_.push(std::move(part), running_api_);
  affinity_.note(response.partition_lane, slot.request_bytes + bytes);
  if (limits_.tally == nullptr) return;
  limits_.tally->count_response(bytes);
  slot.times.kind = response.must_close ? RequestTally::kNoKind : response.kind.value_or(slot.times.kind);
  if (!response.parts.empty()) return unsent_.add(slot.times, out_.bytes() - before);
  if (slot.times.weight > 0) limits_.tally->count_times(slot.times, slot.times.ready);
}

void Connection::flush() {
  for (std::size_t written = 0; !is_closed_ && !is_write_armed_ && !out_.is_empty();) {
    if (written >= kWriteBytesPerTurn) return reactor_.post(pause_writing());
    const std::optional<std::size_t> bytes = write_some();
    if (!bytes) return;
    written += *bytes;
  }
  if (is_closed_ || !out_.is_empty()) return;
  if (close_after_out_) return close();
  if (is_ending_ && slots_.empty() && linger_timer_ == aio::TimerId::kNone) linger();
}

// Closing a socket with unread requests would reset it, and the client could lose responses that it has not
// read.
void Connection::linger() {
  held_.reset();
  in_ = FrameBuffer(0);
  channel_->shut_down_writes();
  linger_timer_ = reactor_.call_after(kLingerMax, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->close();
  });
  if (!is_read_armed_) discard_input();
}

void Connection::discard_input() {
  if (is_closed_) return;
  std::array<std::uint8_t, 16 << 10> discarded;
  const auto status = channel_->try_read(discarded);
  if (!status || status->is_closed) return close();
  auto again = [self = shared_from_this()] { self->discard_input(); };
  if (status->would_block) return channel_->wait_readable(std::move(again));
  reactor_.post(std::move(again));
}

// Returns the callback that resumes it.
std::function<void()> Connection::pause_writing() {
  is_write_armed_ = true;
  return [self = shared_from_this()] {
    self->is_write_armed_ = false;
    if (self->is_closed_) return;
    self->timed([&] {
      self->flush();
      self->go_on();
    });
  };
}

// Writes once. Returns no size if it must wait, or if the connection has been closed.
std::optional<std::size_t> Connection::write_some() {
  const auto status = out_.write(*channel_);
  if (!status) {
    fail(status.error());
  } else if (status->is_closed) {
    close();
  } else if (status->would_block) {
    channel_->wait_writable(pause_writing());
  } else {
    set_active();
    if (!unsent_.is_empty()) unsent_.count_sent(*limits_.tally, out_.bytes(), last_.at);
    if (!status->is_full) return status->bytes;
    channel_->wait_writable(pause_writing());
  }
  return std::nullopt;
}

}  // namespace penstock::net
