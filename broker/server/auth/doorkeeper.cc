#include "broker/server/auth/doorkeeper.h"

#include <algorithm>
#include <utility>

#include "base/aio/sleep.h"
#include "base/limit_delay.h"
#include "base/metrics.h"
#include "broker/security/node_authorizer.h"
#include "broker/server/auth/revocations.h"
#include "broker/server/dispatch/request_router.h"
#include "broker/server/env/json_text.h"
#include "broker/server/env/logger.h"
#include "kafka/error_codes.h"
#include "kafka/messages/request_header.h"
#include "kafka/messages/sasl_authenticate_request.h"
#include "kafka/messages/sasl_authenticate_response.h"
#include "kafka/messages/sasl_handshake_request.h"
#include "kafka/messages/sasl_handshake_response.h"

namespace penstock::server {

using kafka::ApiKey;
using kafka::ErrorCode;
using Outcome = security::SaslStep::Outcome;

namespace {

base::Counter accepted("penstock_logins_total{outcome=\"done\"}",
                       "SASL authentications, by outcome: done (succeeded) or refused (failed).");
base::Counter logins_refused("penstock_logins_total{outcome=\"refused\"}",
                             "SASL authentications, by outcome: done (succeeded) or refused (failed).");
constexpr std::size_t kNameShownMax = 200;
constexpr std::int64_t kLifetimeMsMax =
    std::int64_t{10} * 365 * 24 * 3600 * 1000;  // Clocks count nanoseconds.

constexpr std::size_t kPasswordChecksAtOnceMax = 16;
constexpr std::size_t kPasswordChecksWaitingMax = 1000;
constexpr base::Duration kPasswordCheckWaitMax = base::seconds(30);

// Awaiting this runs `work` on a worker thread, and then resumes on `reactor`.
struct OnWorkers {
  const Doorkeeper::Workers& workers;
  aio::Reactor& reactor;
  const std::function<void()>& work;

  bool await_ready() const noexcept { return false; }
  void await_suspend(std::coroutine_handle<> self) const {
    workers([this, self] {
      work();
      reactor.post([self] { self.resume(); });
    });
  }
  void await_resume() const noexcept {}
};

// A stranger's words must not make lines of their own.
std::string shown(std::string_view name) { return quoted_name(name.substr(0, kNameShownMax)); }

void tell(const net::Session& session, std::string_view why) {
  security_log.info("Failed authentication with {} on listener {}: {}", session.peer_host,
                    session.listener_name, why);
}

net::Response turn_away(const net::Session& session, std::string_view why) {
  tell(session, why);
  return {.must_close = true};
}

// Empty when the frame is anything else.
template <typename Request>
std::optional<std::pair<kafka::RequestHeader, Request>> read_as(base::ByteSpan frame) {
  if (ApiKey{key_of(frame)} != Request::kApiKey) return std::nullopt;
  const auto version = base::load_be<std::int16_t>(frame.data() + 2);
  if (version < Request::kLowestVersion || version > Request::kHighestVersion) return std::nullopt;
  base::ByteReader reader(frame);
  auto header =
      kafka::decode<kafka::RequestHeader>(reader, kafka::request_header_version(Request::kApiKey, version));
  if (!header) return std::nullopt;
  auto request = kafka::decode<Request>(reader, version);
  if (!request) return std::nullopt;
  return std::pair(std::move(*header), std::move(*request));
}

// An error is the last thing that a connection hears.
template <typename Response>
net::Response answer(const kafka::RequestHeader& asked, const Response& body) {
  base::ByteWriter writer;
  if (!kafka::encode(body, asked.request_api_version, writer)) return {.must_close = true};
  net::Response response = framed(ApiKey{asked.request_api_key}, asked.request_api_version,
                                  asked.correlation_id, {.bytes = writer.take()});
  response.must_close = body.error_code != 0;
  return response;
}

net::Response bare(const security::SaslStep& step) {
  if (step.outcome == Outcome::kRefused) return {.must_close = true};
  base::ByteWriter writer;
  writer.write_int32(static_cast<std::int32_t>(step.answer.size()));
  writer.write_text(step.answer);
  return {.parts = {{.bytes = writer.take()}}};
}

}  // namespace

Doorkeeper::Doorkeeper(const Door& door, const security::ScramUsers& users, security::AclSource acls,
                       base::Random& random, net::RequestSink& router, Workers workers)
    : door_(door),
      users_(users),
      acls_(std::move(acls)),
      random_(random),
      router_(router),
      workers_(std::move(workers)),
      password_checks_(kPasswordChecksAtOnceMax, kPasswordChecksWaitingMax, base::Limit::kPasswordChecks) {}

base::Result<> Doorkeeper::greet(net::Session& session, const std::string& certificate) {
  if (door_.is_for_nodes) {
    session.principal =
        std::string(security::kNodePrefix) + (certificate.empty() ? "ANONYMOUS" : certificate);
    return {};
  }
  if (!door_.mechanisms.empty() && (certificate.empty() || !door_.config.or_certificate())) return {};
  const std::string name = certificate.empty() ? "ANONYMOUS" : door_.names.name_of(certificate).value_or("");
  if (name.empty()) {
    return base::fail(
        base::Errc::kPermissionDenied,
        "no rule in ssl.principal.mapping.rules yields a principal name for " + shown(certificate));
  }
  session.principal = "User:" + name;
  return {};
}

bool Doorkeeper::is_revoked(const net::Session& session) const {
  if (!session.last_revocation_s) return false;
  const std::string_view user = std::string_view(session.principal).substr(session.principal.find(':') + 1);
  return last_revocation_s(*acls_(), user) > *session.last_revocation_s;
}

aio::Task<net::Response> Doorkeeper::handle(net::Session& session, aio::Reactor& reactor,
                                            aio::CancelToken disconnected, net::Frame frame) {
  if (!door_.mechanisms.empty()) {
    const ApiKey key{key_of(frame.bytes)};
    const bool is_known =
        !session.principal.empty() && (!session.expires || reactor.now() < *session.expires);
    const bool is_free = key == ApiKey::kApiVersions && session.mechanism.empty();
    if (session.exchange || key == ApiKey::kSaslHandshake || !(is_known || is_free))
      return log_in(session, reactor, std::move(disconnected), std::move(frame));
    if (!is_free) session.has_been_served = true;
  }
  return router_.handle(session, reactor, std::move(disconnected), std::move(frame));
}

aio::Task<net::Response> Doorkeeper::log_in(net::Session& session, aio::Reactor& reactor,
                                            aio::CancelToken disconnected, net::Frame frame) {
  net::Response response;
  if (frame.bytes.size() > static_cast<std::size_t>(door_.config.frame_bytes_max())) {
    response = turn_away(
        session, "the request of an unauthenticated client is larger than sasl.server.max.receive.size");
  } else if (!session.exchange) {
    response = shake_hands(session, reactor, frame.bytes);
  } else if (session.is_exchange_bare) {
    const auto done = co_await step(session, reactor, disconnected, frame.bytes);
    response = bare(done.value_or(security::SaslStep()));
  } else {
    response = co_await authenticate(session, reactor, disconnected, frame.bytes);
  }
  if (!response.must_close) co_return response;
  logins_refused.add();
  session.expires = base::MonoTime::min();
  session.exchange = nullptr;
  frame = {};
  (void)co_await aio::sleep_for(reactor, base::milliseconds(door_.config.failure_delay_ms()), disconnected);
  co_return response;
}

net::Response Doorkeeper::shake_hands(net::Session& session, aio::Reactor& reactor, base::ByteSpan frame) {
  const auto asked = read_as<kafka::SaslHandshakeRequest>(frame);
  if (!asked && session.expires)
    return turn_away(session,
                     fmt::format("the SASL session of {} expired and the client did not re-authenticate",
                                 shown(session.principal)));
  if (!asked)
    return turn_away(
        session,
        fmt::format("unexpected {} request before the SASL handshake; check the client's security.protocol",
                    kafka::api_name(ApiKey{key_of(frame)})));
  const std::string& name = asked->second.mechanism;
  kafka::SaslHandshakeResponse response{.mechanisms = door_.config.mechanisms()};
  std::erase_if(response.mechanisms,
                [this](const std::string& one) { return !door_.mechanisms.contains(one); });
  const auto mechanism = door_.mechanisms.find(name);
  if (mechanism == door_.mechanisms.end()) {
    tell(session, fmt::format("SASL mechanism {} is not enabled", shown(name)));
    response.error_code = kafka::to_wire(ErrorCode::kUnsupportedSaslMechanism);
    return answer(asked->first, response);
  }
  if (!session.mechanism.empty() && session.mechanism != name)
    return turn_away(session, "the client changed its SASL mechanism during re-authentication");
  session.mechanism = name;
  session.is_exchange_bare = asked->first.request_api_version == 0;
  if (const auto scram = kafka::scram_mechanism(name)) {
    session.exchange = security::scram_exchange(*scram, users_, kafka::scram_nonce(random_));
  } else if (TokenIssuer* issuer = mechanism->second.issuer.get()) {
    session.exchange = security::bearer_exchange(
        [issuer, &reactor](std::string_view token) { return issuer->check(token, reactor.wall_ms()); });
  } else if (mechanism->second.uses_scram_credentials) {
    session.exchange = security::plain_exchange(mechanism->second.options, passwords_);
  } else {
    session.exchange = security::plain_exchange(mechanism->second.options);
  }
  return answer(asked->first, response);
}

aio::Task<net::Response> Doorkeeper::authenticate(net::Session& session, aio::Reactor& reactor,
                                                  aio::CancelToken disconnected, base::ByteSpan frame) {
  if (const auto again = read_as<kafka::SaslHandshakeRequest>(frame)) {
    tell(session, "unexpected second SaslHandshake request during authentication");
    co_return answer(again->first, kafka::SaslHandshakeResponse{
                                       .error_code = kafka::to_wire(ErrorCode::kIllegalSaslState)});
  }
  const auto asked = read_as<kafka::SaslAuthenticateRequest>(frame);
  if (!asked) co_return turn_away(session, "expected a SaslAuthenticate request after the SASL handshake");
  const auto stepped = co_await step(session, reactor, std::move(disconnected), asked->second.auth_bytes);
  if (!stepped) co_return net::Response{.must_close = true};
  const security::SaslStep& done = *stepped;
  kafka::SaslAuthenticateResponse response;
  if (done.outcome == Outcome::kRefused) {
    response.error_code = kafka::to_wire(ErrorCode::kSaslAuthenticationFailed);
    response.error_message = done.answer;
  } else {
    response.auth_bytes.assign(done.answer.begin(), done.answer.end());
  }
  if (done.outcome == Outcome::kDone && session.expires) {
    response.session_lifetime_ms = std::max<std::int64_t>(
        std::chrono::ceil<base::milliseconds>(*session.expires - reactor.now()).count(), 1);
  }
  co_return answer(asked->first, response);
}

aio::Task<std::optional<security::SaslStep>> Doorkeeper::step(net::Session& session, aio::Reactor& reactor,
                                                              aio::CancelToken disconnected,
                                                              base::ByteSpan message) {
  // These are read before the password is checked, so a revocation in between still closes the connection.
  const auto acls = acls_();
  security::SaslStep done = session.exchange(base::as_text(message));
  if (done.slow_work) {
    const auto slot = co_await password_checks_.acquire(
        reactor, session.peer_host, reactor.now() + kPasswordCheckWaitMax, std::move(disconnected));
    if (!slot) {
      tell(session, "too many PLAIN password checks are pending");
      co_return std::nullopt;
    }
    const OnWorkers check{workers_, reactor, done.slow_work};
    co_await check;
    done = session.exchange(base::as_text(message));
  }
  done = apply_step(session, reactor, std::move(done));
  if (done.outcome == Outcome::kDone) session.last_revocation_s = last_revocation_s(*acls, done.user);
  co_return done;
}

security::SaslStep Doorkeeper::apply_step(net::Session& session, aio::Reactor& reactor,
                                          security::SaslStep done) {
  const std::string principal = "User:" + done.user;
  if (done.outcome == Outcome::kDone && session.has_been_served && session.principal != principal) {
    done.outcome = Outcome::kRefused;
    done.answer = "Cannot change principals during re-authentication";
    done.why = "cannot change principals during re-authentication from " + shown(session.principal);
  }
  if (done.outcome == Outcome::kDone && done.user == "ANONYMOUS") {
    done.outcome = Outcome::kRefused;
    done.answer = "Authentication failed";
    done.why = "the user name ANONYMOUS is reserved for unauthenticated clients";
  }
  if (!done.why.empty())
    tell(session, fmt::format("{}{}: {}", session.mechanism,
                              done.user.empty() ? "" : " as " + shown(done.user), done.why));
  if (done.outcome != Outcome::kDone) return done;
  accepted.add();
  security_log.debug("Successfully authenticated {} on listener {} from {}", shown(principal),
                     session.listener_name, session.peer_host);
  session.principal = principal;
  session.has_been_served = true;
  session.exchange = nullptr;
  const std::int64_t reauth_ms = door_.mechanisms.at(session.mechanism).reauth_ms;
  std::int64_t lifetime_ms = reauth_ms > 0 ? std::min(reauth_ms, kLifetimeMsMax) : kLifetimeMsMax;
  if (done.expires_ms) lifetime_ms = std::min(lifetime_ms, *done.expires_ms - reactor.wall_ms());
  if (reauth_ms > 0 || done.expires_ms) session.expires = reactor.now() + base::milliseconds(lifetime_ms);
  return done;
}

}  // namespace penstock::server
