// What a server sends to Penstock's Kafka client, as a mirror's source does. The first byte selects between
// the bytes of a connection, and the parts of a SASL exchange.
#include <optional>

#include "base/aio/gate.h"
#include "base/aio/sim_scheduler.h"
#include "base/aio/sleep.h"
#include "base/assert.h"
#include "kafka/client/connection.h"
#include "kafka/message_registry.h"
#include "kafka/messages/api_versions_response.h"
#include "kafka/messages/fetch_request.h"
#include "kafka/messages/fetch_response.h"
#include "kafka/sasl/login.h"
#include "tests/fuzz/input_stream.h"
#include "tests/fuzz/run_input.h"
#include "tests/fuzz/sample_message.h"

namespace penstock::testing {
namespace {

constexpr std::int16_t kFetchVersion = 11;

// Each read takes some time, so that a response can arrive after its request.
class SlowStream final : public aio::Stream {
 public:
  SlowStream(aio::Reactor& reactor, base::ByteSpan input) : reactor_(reactor), input_(input, 64) {}

  aio::Task<base::Result<std::size_t>> read_some(std::span<std::uint8_t> buffer) override {
    (void)co_await aio::sleep_for(reactor_, base::milliseconds(1));
    co_return co_await input_.read_some(buffer);
  }
  aio::Task<base::Result<>> write_all(base::ByteSpan bytes) override { return input_.write_all(bytes); }
  void close() override { input_.close(); }

 private:
  aio::Reactor& reactor_;
  InputStream input_;
};

struct InputTransport final : aio::Transport {
  InputTransport(aio::Reactor& the_reactor, base::ByteSpan the_input)
      : reactor(the_reactor), input(the_input) {}

  aio::Task<base::Result<std::unique_ptr<aio::Stream>>> connect(std::string /*host*/, std::uint16_t /*port*/,
                                                                base::MonoTime /*deadline*/) override {
    co_return std::make_unique<SlowStream>(reactor, input);
  }

  aio::Reactor& reactor;
  base::ByteSpan input;
};

aio::Task<> fetch_once(InputTransport& transport, bool& has_ended) {
  const base::MonoTime deadline = transport.reactor.now() + base::seconds(10);
  aio::Gate gate;
  const kafka::Endpoint source{.host = "source"};
  const kafka::ConnectionOptions options{.response_bytes_max = 1 << 20};
  auto connection =
      co_await kafka::Connection::open(transport.reactor, transport, gate, source, options, deadline);
  if (connection) {
    (void)co_await (*connection)->call(kafka::FetchRequest(), deadline);
    (*connection)->close({base::Errc::kCancelled, "the input has ended"});
  }
  co_await gate.close();
  has_ended = true;
}

void authenticate(const char* mechanism, base::ByteReader& input) {
  kafka::SaslClient client({.mechanism = mechanism, .user = "alice", .password = base::Secret("secret")},
                           "nonce");
  while (input.remaining() > 0) {
    const auto next = client.next(base::as_text(take_part(input)));
    if (!next) return;
    BASE_ASSERT(*next || std::string_view(mechanism) != "SCRAM-SHA-256",
                "a server without the password has authenticated itself");
    if (!*next) return;
  }
}

void append_response(base::Bytes& seed, std::int32_t correlation_id, base::ByteSpan body) {
  base::ByteWriter frame;
  frame.write_int32(static_cast<std::int32_t>(body.size() + sizeof correlation_id));
  frame.write_int32(correlation_id);
  frame.write_bytes(body);
  seed = prefixed(std::move(seed), frame.span());
}

}  // namespace

void run_input(base::ByteReader& input) {
  const int kind = input.read_uint8() % 3;
  if (kind > 0) return authenticate(kind == 1 ? "SCRAM-SHA-256" : "OAUTHBEARER", input);
  aio::SimScheduler scheduler(1);
  aio::SimReactor reactor(scheduler);
  InputTransport transport(reactor, input.rest());
  bool has_ended = false;
  reactor.post([&] { aio::start_detached(fetch_once(transport, has_ended)); });
  scheduler.run_for(base::seconds(60));
  BASE_ASSERT(has_ended, "a call has outlived its deadline");
}

std::vector<base::Bytes> make_seeds() {
  kafka::ApiVersionsResponse versions;
  versions.api_keys.push_back({.api_key = 1, .min_version = 4, .max_version = kFetchVersion});
  base::ByteWriter body;
  kafka::encode(versions, 3, body).value();
  base::Bytes connection = {0};
  append_response(connection, 1, body.span());
  append_response(connection, 2,
                  SampleMessage(*kafka::descriptor(kafka::ApiKey::kFetch, false), kFetchVersion, {}).bytes());
  base::Bytes scram = {1};
  append_part(scram, base::as_bytes("r=nonceserver,s=c2FsdA==,i=4096"));
  append_part(scram, base::as_bytes("v=c2lnbmF0dXJl"));
  base::Bytes bearer = {2};
  append_part(bearer, base::as_bytes(R"({"status":"invalid_token"})"));
  return {connection, scram, bearer};
}

}  // namespace penstock::testing
