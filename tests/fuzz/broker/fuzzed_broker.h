// A whole broker, with its controller, on a simulated disk and network. It has the topic kSampleName.
//
// Starting a broker takes much longer than an input, so one serves kInputsPerBroker inputs. A finding may
// therefore need the inputs before it. Its stack trace does not.
//
// Threads: one.
#pragma once

#include <array>
#include <functional>
#include <memory>

#include "base/assert.h"
#include "broker/metadata/features.h"
#include "broker/raft/voters.h"
#include "kafka/codec.h"
#include "kafka/message_registry.h"
#include "tests/fuzz/sample_message.h"
#include "tests/sim/host.h"
#include "tests/support/repair_crcs.h"

namespace penstock::testing {

inline constexpr std::uint16_t kPlainPort = 9092;
inline constexpr std::uint16_t kControllerPort = 9093;
inline constexpr std::uint16_t kSaslPort = 9094;

inline base::Bytes request_frame(kafka::ApiKey key, std::int16_t version, base::ByteSpan body) {
  base::ByteWriter frame;
  frame.write_int16(std::to_underlying(key));
  frame.write_int16(version);
  frame.write_int32(1);
  frame.write_int16(1);
  frame.write_text("c");
  if (kafka::request_header_version(key, version) >= 2) frame.write_unsigned_varint(0);
  frame.write_bytes(body);
  return frame.take();
}

// Returns the input's parts, each behind its size as a broker expects it.
inline base::Bytes framed_parts(base::ByteReader& input) {
  base::ByteWriter frames;
  while (input.remaining() > 0) {
    base::Bytes part = take_part(input);
    repair_embedded_crcs(part);
    frames.write_int32(static_cast<std::int32_t>(part.size()));
    frames.write_bytes(part);
  }
  return frames.take();
}

class FuzzedBroker {
 public:
  static constexpr int kInputsPerBroker = 200;

  // Returns the broker for the next input.
  static FuzzedBroker& next() {
    // It is not destroyed at exit, when the loggers and the metrics may be gone.
    static FuzzedBroker* broker = nullptr;
    static int inputs = 0;
    if (inputs++ % kInputsPerBroker == 0) {
      delete broker;
      broker = new FuzzedBroker();
    }
    return *broker;
  }

  FuzzedBroker(const FuzzedBroker&) = delete;
  FuzzedBroker& operator=(const FuzzedBroker&) = delete;
  ~FuzzedBroker() {
    run_->stop();
    run_until([this] { return run_->stopped.has_value(); }, "the broker does not stop");
    scheduler_.run_for(base::seconds(1));
  }

  base::Uuid topic_id() { return run_->parts().metadata->images().current()->topic(kSampleName)->id; }

  // Sends the bytes on a new connection, and returns what the broker has sent within a short time.
  base::Bytes exchange(std::uint16_t port, base::ByteSpan sent) {
    base::Bytes received;
    bool has_ended = false;
    std::unique_ptr<aio::Stream> stream;
    reactor_.post([&] { aio::start_detached(talk(port, sent, stream, received, has_ended)); });
    scheduler_.run_for(base::milliseconds(50));
    if (stream) stream->close();
    run_until([&has_ended] { return has_ended; }, "a closed connection does not end");
    return received;
  }

  net::HttpReply call_admin_api(net::HttpRequest request) {
    request.authorization = "Bearer token";
    std::optional<net::HttpReply> reply;
    run_->control().post([&] { aio::start_detached(call_route(request, reply)); });
    run_until([&reply] { return reply.has_value(); }, "an admin request gets no response");
    return std::move(reply).value_or(net::HttpReply());
  }

 private:
  FuzzedBroker() {
    const base::Uuid directory_id{0x51, 1};
    server::FormatPlan plan;
    plan.cluster_id = "4L6g3nShT-eMCtK--X86sw";
    plan.node = kafka::NodeId(1);
    plan.directories = {"/data"};
    plan.metadata_directory = "/data";
    plan.directory_id = directory_id;
    plan.features = metadata::default_levels();
    plan.voters = raft::parse_voters("1@n1:9093:" + directory_id.to_string(), "CONTROLLER").value();
    server::format_directories(disk_, scheduler_.random(), scheduler_.wall_ms(), plan).value();
    network_.set_delay_max(base::microseconds(100));
    network_.power_on("n1");
    disk_.begin_process();
    base::write_file_atomically(disk_, "/data/admin-token", base::as_bytes("token")).value();
    run_ = std::make_unique<sim::Run>(network_, disk_, "n1", 2, properties(), sim::MachineClock());
    run_->start();
    run_until([this] { return run_->started.has_value(); }, "the broker does not start");
    BASE_ASSERT(run_->started->has_value(), run_->started->error().what().c_str());
    create_topics();
  }

  static base::Properties properties() {
    base::Properties all = {
        {"node.id", "1"},
        {"process.roles", "broker,controller"},
        {"listeners", "PLAINTEXT://:9092,CONTROLLER://:9093,SASL://:9094"},
        {"advertised.listeners", "PLAINTEXT://n1:9092,CONTROLLER://n1:9093,SASL://n1:9094"},
        {"listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL:SASL_PLAINTEXT"},
        {"listener.name.sasl.sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512"},
        {"listener.name.sasl.plain.sasl.jaas.config",
         R"(org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="secret";)"},
        {"connection.failed.authentication.delay.ms", "0"},
        {"authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"},
        {"super.users", "User:ANONYMOUS"},
        {"controller.listener.names", "CONTROLLER"},
        {"controller.quorum.bootstrap.servers", "n1:9093"},
        {"log.dirs", "/data"},
        {"num.partitions", "2"},
        {"penstock.admin.listener", "127.0.0.1:9640"},
        {"penstock.admin.token.file", "/data/admin-token"},
        {"group.initial.rebalance.delay.ms", "0"},
        {"transaction.state.log.min.isr", "1"},
        {"share.coordinator.state.topic.min.isr", "1"},
        {"penstock.log.level", "error"}};
    for (const std::string topic :
         {"offsets.topic", "transaction.state.log", "share.coordinator.state.topic"})
      all[topic + ".num.partitions"] = all[topic + ".replication.factor"] = "1";
    return all;
  }

  // Metadata creates the sample topic, and FindCoordinator the topic of each coordinator.
  void create_topics() {
    base::Bytes requests;
    append_part(requests, request_frame(kafka::ApiKey::kMetadata, 1, base::Bytes{0, 0, 0, 1, 0, 1, 't'}));
    for (const std::uint8_t key_type : {0, 1})
      append_part(requests,
                  request_frame(kafka::ApiKey::kFindCoordinator, 1, base::Bytes{0, 1, 't', key_type}));
    base::ByteReader reader(requests);
    exchange(kPlainPort, framed_parts(reader));
    scheduler_.run_for(base::seconds(1));
    BASE_ASSERT(run_->parts().metadata->images().current()->topic(kSampleName), "the topic was not created");
  }

  void run_until(const std::function<bool()>& condition, const char* failure) {
    const base::MonoTime deadline = scheduler_.now() + std::chrono::minutes(10);
    while (!condition()) {
      const bool has_progressed = scheduler_.step() && scheduler_.now() < deadline;
      BASE_ASSERT(has_progressed, failure);
    }
  }

  aio::Task<> talk(std::uint16_t port, base::ByteSpan sent, std::unique_ptr<aio::Stream>& stream,
                   base::Bytes& received, bool& has_ended) {
    auto connected = co_await transport_->connect("n1", port, reactor_.now() + base::milliseconds(10));
    if (connected) stream = std::move(*connected);
    std::array<std::uint8_t, 4096> buffer{};
    for (bool is_open = stream && co_await stream->write_all(sent); is_open;) {
      const std::size_t count = (co_await stream->read_some(buffer)).value_or(0);
      received.insert(received.end(), buffer.begin(), buffer.begin() + static_cast<std::ptrdiff_t>(count));
      is_open = count > 0;
    }
    has_ended = true;
  }

  aio::Task<> call_route(net::HttpRequest request, std::optional<net::HttpReply>& reply) {
    reply = co_await run_->admin_route(std::move(request));
  }

  aio::SimScheduler scheduler_{1, {.blocking_max = base::microseconds(200)}};
  sim::SimNetwork network_{scheduler_};
  SimDisk disk_;
  aio::SimReactor reactor_{scheduler_};
  std::unique_ptr<aio::Transport> transport_ = network_.transport("client", reactor_);
  std::unique_ptr<sim::Run> run_;
};

}  // namespace penstock::testing
