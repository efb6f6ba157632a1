#include "cli/producer/batch_sender.h"

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "base/aio/counted_transport.h"
#include "base/aio/sleep.h"
#include "base/config_text.h"
#include "base/saturating.h"
#include "cli/client/client_properties.h"
#include "cli/client/rdkafka_handle.h"
#include "cli/client/socket_session.h"
#include "cli/framework/interrupt.h"
#include "cli/producer/record_feeder.h"
#include "kafka/client/cluster.h"
#include "kafka/messages/init_producer_id_request.h"
#include "kafka/messages/init_producer_id_response.h"
#include "kafka/messages/produce_request.h"
#include "kafka/messages/produce_response.h"

namespace penstock::producer {

namespace {

using kafka::ErrorCode;

constexpr std::string_view kBatchProducerProperties =
    "acks,batch.size,bootstrap.servers,buffer.memory,client.id,compression.gzip.level,compression.lz4.level,"
    "compression.type,compression.zstd.level,delivery.timeout.ms,enable.idempotence,key.serializer,linger.ms,"
    "max.block.ms,max.in.flight.requests.per.connection,max.request.size,metadata.max.age.ms,"
    "partitioner.adaptive.partitioning.enable,partitioner.ignore.keys,request.timeout.ms,retries,"
    "retry.backoff.ms,value.serializer";
// The loop checks for Ctrl-C and for expired batches this often.
constexpr base::Duration kProducerTick = base::milliseconds(100);
constexpr base::Duration kProducerConnectTimeout = base::seconds(10);
constexpr base::Duration kMetadataCallTimeoutMax = base::seconds(5);
constexpr std::int16_t kLastProduceVersionByName = 12;

base::Result<> read_producer_settings(const base::Properties& properties, SenderOptions& options) {
  const auto number = [&properties](std::string_view name, std::int64_t fallback) {
    return cli::integer_property(properties, name).value_or(fallback);
  };
  const auto time = [&number](std::string_view name, std::int64_t fallback_ms) {
    return base::saturating_ms(number(name, fallback_ms));
  };
  options.acks = static_cast<std::int16_t>(cli::property_or(properties, "acks", "") == "1" ? 1 : -1);
  options.request_timeout = time("request.timeout.ms", 30'000);
  options.block_max = time("max.block.ms", 60'000);
  if (properties.contains("max.block.ms")) options.buffer_wait_max = options.block_max;
  options.metadata_age_max = time("metadata.max.age.ms", 300'000);
  BatchingOptions& batching = options.batching;
  batching.batch_bytes = number("batch.size", batching.batch_bytes);
  batching.request_bytes_max = number("max.request.size", batching.request_bytes_max);
  batching.buffer_bytes =
      number("buffer.memory", std::max(batching.buffer_bytes, batching.request_bytes_max));
  batching.in_flight_max = number("max.in.flight.requests.per.connection", batching.in_flight_max);
  batching.retries_max = number("retries", batching.retries_max);
  batching.linger = time("linger.ms", 5);
  batching.retry_backoff = std::max(time("retry.backoff.ms", 100), base::milliseconds(1));
  batching.delivery_timeout =
      std::max<base::Duration>(base::seconds(120), batching.linger + options.request_timeout);
  if (const std::int64_t ms = number("delivery.timeout.ms", 0); ms > 0) {
    batching.delivery_timeout = base::saturating_ms(ms);
    options.request_timeout = std::min(options.request_timeout, base::saturating_ms(ms));
    if (!options.buffer_wait_max) options.block_max = std::min(options.block_max, base::saturating_ms(ms));
  }
  const std::string codec = cli::property_or(properties, "compression.type", "none");
  TRY_ASSIGN(batching.compression, kafka::parse_compression(codec));
  if (const auto level = cli::integer_property(properties, fmt::format("compression.{}.level", codec)))
    batching.compression_level = static_cast<int>(*level);
  batching.is_idempotent = cli::is_idempotent_producer(properties);
  batching.ignores_keys = cli::property_or(properties, "partitioner.ignore.keys", "") == "true";
  batching.is_adaptive =
      cli::property_or(properties, "partitioner.adaptive.partitioning.enable", "") != "false";
  return {};
}

// A process runs one sender.
base::Counter producer_incoming_bytes("penstock_perf_incoming_bytes_total",
                                      "Bytes that the producer received.");
base::Counter producer_outgoing_bytes("penstock_perf_outgoing_bytes_total", "Bytes that the producer sent.");

// One loop appends records and starts requests. Tasks in the gate wait for responses, and wake the loop.
class BatchSender {
 public:
  struct Parts {
    aio::Reactor& reactor;
    aio::Transport& transport;
    base::Random& random;
    kafka::AdminClient& admin;
    const SenderOptions& options;
    RecordSource& source;
    WireTotals& totals;
  };
  explicit BatchSender(Parts parts)
      : parts_(parts),
        accumulator_(parts.options.batching, parts.random,
                     [this](const ProducerBatch& batch, ErrorCode error) { count(batch, error); }) {}

  aio::Task<base::Result<>> run();

 private:
  struct Broker {
    kafka::Endpoint endpoint;
    std::shared_ptr<kafka::Connection> connection;
    std::int64_t in_flight = 0;
    bool is_connecting = false;
    base::MonoTime not_before{};  // It is set by a throttle or by a failure to connect.
  };

  aio::Task<> await_topic();
  aio::Task<> send_all();
  // Returns when it has more to do, unless a response comes first.
  base::MonoTime start_requests();
  aio::Task<> wait_until(base::MonoTime due);
  void wake();
  void refresh_if_due();
  aio::Task<> refresh();
  void take_metadata(const view::Cluster& cluster);
  aio::Task<> connect(Broker& broker);
  aio::Task<> init_producer_id(std::shared_ptr<kafka::Connection> connection);
  aio::Task<> send(Broker& broker, std::vector<ProducerBatch*> batches);
  void count(const ProducerBatch& batch, ErrorCode error);
  base::MonoTime now() const { return parts_.reactor.now(); }
  base::MonoTime after_backoff() const { return now() + parts_.options.batching.retry_backoff; }

  const Parts parts_;
  Accumulator accumulator_;
  RecordFeeder feeder_{parts_.source, accumulator_, parts_.options.buffer_wait_max};
  std::map<std::int32_t, Broker> brokers_;  // Tasks refer to the entries, so none is erased.
  base::Uuid topic_id_;
  bool has_topic_ = false;
  std::string metadata_problem_ = "no broker has responded";
  base::MonoTime metadata_stale_at_{};
  base::MonoTime refresh_not_before_{};  // It is MonoTime::max() during a refresh.
  base::MonoTime init_not_before_{};     // It is MonoTime::max() during an InitProducerId request.
  std::optional<base::Error> fatal_;
  std::optional<aio::Completion<bool>> waiter_;
  aio::Gate gate_;
};

aio::Task<base::Result<>> BatchSender::run() {
  co_await await_topic();
  if (has_topic_) {
    parts_.source.start([this] { parts_.reactor.post([this] { wake(); }); });
    co_await send_all();
    std::vector<RecordStamp> pending = accumulator_.pending();
    if (const auto& waiting = feeder_.waiting()) pending.push_back(waiting->stamp());
    if (!pending.empty())
      parts_.source.on_failed(pending, fatal_ ? fatal_->what() : std::string(kSendInterrupted));
    parts_.source.stop();
  }
  base::Result<> result;
  if (fatal_) result = base::fail(*fatal_);
  fatal_.emplace(base::Errc::kShuttingDown, "the producer is shutting down");
  for (auto& [id, broker] : brokers_) {
    if (broker.connection) broker.connection->close(*fatal_);
  }
  co_await parts_.admin.stop();
  co_await gate_.close();
  co_await aio::yield(parts_.reactor);  // This runs what the source has posted.
  co_return result;
}

aio::Task<> BatchSender::await_topic() {
  const base::MonoTime deadline = now() + parts_.options.block_max;
  while (!has_topic_ && !fatal_ && !cli::is_interrupted()) {
    refresh_if_due();
    co_await wait_until(now() + kProducerTick);
    if (has_topic_ || fatal_ || now() < deadline) continue;
    fatal_.emplace(base::Errc::kUnavailable,
                   fmt::format("topic {}: {} (no metadata after {} ms, max.block.ms)", parts_.options.topic,
                               metadata_problem_, parts_.options.block_max.count()));
  }
}

aio::Task<> BatchSender::send_all() {
  base::MonoTime give_up_at = base::MonoTime::max();
  base::MonoTime tick_at{};
  while (!fatal_ && now() < give_up_at) {
    if (cli::is_interrupted()) give_up_at = std::min(give_up_at, now() + kInterruptedWait);
    if (now() >= tick_at) {
      tick_at = now() + kProducerTick;
      accumulator_.expire(now());
      if (accumulator_.needs_leader() || feeder_.needs_metadata()) metadata_stale_at_ = {};
    }
    const base::MonoTime append_at = feeder_.feed(now(), parts_.reactor.wall_ms());
    if (feeder_.has_ended()) {
      if (accumulator_.is_empty()) break;
      accumulator_.flush();
    }
    refresh_if_due();
    co_await wait_until(std::min({append_at, start_requests(), tick_at}));
  }
}

base::MonoTime BatchSender::start_requests() {
  base::MonoTime next = base::MonoTime::max();
  for (auto& [id, broker] : brokers_) {
    if (now() < broker.not_before) {
      next = std::min(next, broker.not_before);
    } else if (!broker.connection || !broker.connection->is_open()) {
      const bool is_needed =
          accumulator_.needs_producer_id() || accumulator_.due(id) != base::MonoTime::max();
      if (is_needed && !broker.is_connecting) aio::spawn(gate_, "connect", connect(broker));
    } else if (broker.connection->is_expiring()) {
      // Batches must arrive in order, so the next connection opens after the last response.
      broker.connection->retire();
      if (!broker.connection->is_open()) next = now();
    } else {
      if (accumulator_.needs_producer_id() && now() >= init_not_before_)
        aio::spawn(gate_, "producer ID", init_producer_id(broker.connection));
      const auto has_room = [&] { return broker.in_flight < parts_.options.batching.in_flight_max; };
      while (has_room() && broker.connection->is_open()) {
        std::vector<ProducerBatch*> batches = accumulator_.drain(id, now());
        if (batches.empty()) break;
        aio::spawn(gate_, "produce", send(broker, std::move(batches)));
      }
      if (has_room()) next = std::min(next, accumulator_.due(id));
    }
  }
  return next;
}

aio::Task<> BatchSender::wait_until(base::MonoTime due) {
  if (due <= now()) co_return co_await aio::yield(parts_.reactor);
  const aio::Completion<bool> woken;
  waiter_ = woken;
  const aio::TimerId timer = parts_.reactor.call_at(due, [woken] { woken.set(true); });
  co_await woken.wait();
  parts_.reactor.cancel(timer);
  waiter_.reset();
}

void BatchSender::wake() {
  if (const auto waiter = std::exchange(waiter_, std::nullopt))
    parts_.reactor.post([woken = *waiter] { woken.set(true); });
}

void BatchSender::refresh_if_due() {
  if (now() >= std::max(metadata_stale_at_, refresh_not_before_)) aio::spawn(gate_, "metadata", refresh());
}

aio::Task<> BatchSender::refresh() {
  refresh_not_before_ = base::MonoTime::max();
  ++parts_.totals.requests;
  const auto response = co_await view::describe_topics(
      parts_.admin, {.names = std::vector{parts_.options.topic}, .creates_topics = true});
  refresh_not_before_ = after_backoff();
  if (response) {
    ++parts_.totals.responses;
    take_metadata(*response);
  } else if (response.error().code() == base::Errc::kPermissionDenied) {
    fatal_ = response.error();
  } else {
    metadata_problem_ = response.error().what();
    cli::report_client_error(metadata_problem_);
  }
  wake();
}

void BatchSender::take_metadata(const view::Cluster& cluster) {
  const view::Topic* topic = cluster.topic(parts_.options.topic);
  if (topic == nullptr || topic->partitions.empty()) {
    const ErrorCode error = topic == nullptr ? cluster.refused.at(parts_.options.topic) : ErrorCode::kNone;
    metadata_problem_ = error == ErrorCode::kNone ? "it has no partitions" : kafka::error_message(error);
    const bool is_denied = error == ErrorCode::kTopicAuthorizationFailed;
    if (is_denied || error == ErrorCode::kInvalidTopicException) {
      fatal_.emplace(is_denied ? base::Errc::kPermissionDenied : base::Errc::kUnavailable,
                     fmt::format("topic {}: {}", parts_.options.topic, metadata_problem_));
    }
    return;
  }
  // Only a recreated topic loses partitions, so this broker's metadata is outdated.
  if (topic->id == topic_id_ && std::ssize(topic->partitions) < accumulator_.partition_count()) return;
  std::vector<std::int32_t> leaders;
  for (const view::Partition& partition : topic->partitions) {
    const view::Broker* leader = cluster.broker(partition.leader.value_or(-1));
    leaders.push_back(leader == nullptr || leader->is_fenced ? -1 : leader->id);
    if (leaders.back() >= 0)
      brokers_[leader->id].endpoint = {leader->host, static_cast<std::uint16_t>(leader->port)};
  }
  accumulator_.set_leaders(leaders);
  feeder_.note_metadata(now());
  topic_id_ = topic->id;
  has_topic_ = true;
  metadata_stale_at_ = now() + parts_.options.metadata_age_max;
}

aio::Task<> BatchSender::connect(Broker& broker) {
  broker.is_connecting = true;
  // One more request than the batches' may be under way, for the producer ID.
  const kafka::ConnectionOptions options{
      .client_id = parts_.options.client.client_id,
      .in_flight_max = static_cast<std::size_t>(parts_.options.batching.in_flight_max) + 1};
  const auto opened = co_await kafka::Connection::open(
      parts_.reactor, parts_.transport, gate_, broker.endpoint, options, now() + kProducerConnectTimeout);
  broker.is_connecting = false;
  if (fatal_) {
    if (opened) (*opened)->close(*fatal_);
  } else if (opened) {
    broker.connection = *opened;
  } else if (opened.error().code() == base::Errc::kPermissionDenied) {
    fatal_ = opened.error();
  } else {
    cli::report_client_error(opened.error().what());
    broker.not_before = after_backoff();
    metadata_stale_at_ = {};
  }
  wake();
}

aio::Task<> BatchSender::init_producer_id(std::shared_ptr<kafka::Connection> connection) {
  init_not_before_ = base::MonoTime::max();
  kafka::InitProducerIdRequest request;
  request.transactional_id.reset();
  request.transaction_timeout_ms = INT32_MAX;
  ++parts_.totals.requests;
  const auto response = co_await connection->call(std::move(request), now() + parts_.options.request_timeout);
  init_not_before_ = after_backoff();
  if (response) ++parts_.totals.responses;
  const auto error = response ? static_cast<ErrorCode>(response->error_code) : ErrorCode::kNetworkException;
  if (error == ErrorCode::kNone) {
    accumulator_.set_producer_id(kafka::ProducerId(response->producer_id),
                                 kafka::ProducerEpoch(response->producer_epoch));
  } else if (!kafka::is_retriable(error)) {
    fatal_.emplace(error == ErrorCode::kClusterAuthorizationFailed ? base::Errc::kPermissionDenied
                                                                   : base::Errc::kUnavailable,
                   fmt::format("Failed to get a producer ID: {}", kafka::error_message(error)));
  } else if (!response) {
    connection->close(response.error());
  }
  wake();
}

aio::Task<> BatchSender::send(Broker& broker, std::vector<ProducerBatch*> batches) {
  kafka::ProduceRequest request;
  request.acks = parts_.options.acks;
  request.timeout_ms = static_cast<std::int32_t>(parts_.options.request_timeout.count());
  auto& topic = request.topic_data.emplace_back();
  topic.name = parts_.options.topic;
  topic.topic_id = topic_id_;
  for (const ProducerBatch* batch : batches) {
    topic.partition_data.push_back({.index = batch->partition, .records = batch->records()});
    parts_.totals.records += std::ssize(batch->stamps);
  }
  ++parts_.totals.requests;
  ++broker.in_flight;
  const std::shared_ptr<kafka::Connection> connection = broker.connection;
  const auto response = co_await connection->call(
      std::move(request), now() + parts_.options.request_timeout,
      topic_id_.is_zero() ? kLastProduceVersionByName : kafka::ProduceRequest::kHighestVersion);
  --broker.in_flight;
  if (fatal_) co_return;
  std::map<std::int32_t, ErrorCode> errors;
  if (response) {
    ++parts_.totals.responses;
    if (response->throttle_time_ms > 0)
      broker.not_before = now() + base::milliseconds(response->throttle_time_ms);
    for (const auto& answered : response->responses) {
      for (const auto& row : answered.partition_responses)
        errors[row.index] = static_cast<ErrorCode>(row.error_code);
    }
  } else {
    cli::report_client_error(response.error().what());
    connection->close(response.error());
  }
  for (ProducerBatch* batch : batches) {
    const auto found = errors.find(batch->partition);
    const ErrorCode error = found == errors.end() ? ErrorCode::kNetworkException : found->second;
    if (error != ErrorCode::kNone && kafka::is_retriable(error)) metadata_stale_at_ = {};
    accumulator_.complete(*batch, error, now());
  }
  wake();
}

void BatchSender::count(const ProducerBatch& batch, ErrorCode error) {
  if (error == ErrorCode::kNone) return parts_.source.on_acknowledged(batch.stamps);
  parts_.source.on_failed(batch.stamps, kafka::error_message(error));
}

struct BatchRun {
  const SenderOptions& options;
  RecordSource& source;
  WireTotals totals{};
  base::Result<> result{};
};

// The references are the caller's, which blocks until this ends.
aio::Task<int> run_batch_sender(BatchRun& run, aio::Reactor& reactor, aio::Transport& sockets,
                                base::Random& random) {
  kafka::SecureTransport secure(reactor, sockets, random,
                                [&run](const std::string&) { return run.options.client.security; });
  const auto transport = aio::count_bytes(secure, producer_incoming_bytes, producer_outgoing_bytes);
  const kafka::AdminClientOptions& admin_options = run.options.client;
  kafka::AdminClient admin(reactor, *transport, random, admin_options);
  base::SeededRandom partitioner(random.next());
  BatchSender sender({reactor, *transport, partitioner, admin, run.options, run.source, run.totals});
  run.result = co_await sender.run();
  co_return 0;
}

// Returns false for a name that neither client knows, such as a mistyped one.
bool needs_librdkafka(const std::string& name, const std::string& value) {
  if (cli::is_java_property(name)) return cli::is_java_property(cli::ClientType::kProducer, name);
  if (name.starts_with("sasl.") || name.starts_with("ssl.")) return true;
  cli::RdKafkaConfig config;
  std::array<char, 512> error{};
  return rd_kafka_conf_set(config.raw(), name.c_str(), value.c_str(), error.data(), error.size()) !=
         RD_KAFKA_CONF_UNKNOWN;
}

}  // namespace

base::Result<std::optional<std::string>> property_for_librdkafka(const base::Properties& properties) {
  // With these, the other security properties have librdkafka's syntax too.
  for (const char* name : {"sasl.username", "sasl.mechanisms", "ssl.ca.location", "ssl.key.location"}) {
    if (properties.contains(name)) return name;
  }
  if (cli::property_or(properties, "acks", "") == "0") return "acks=0";
  base::Properties left = properties;
  TRY(cli::take_security(left));
  for (const std::string& name : base::split_config_list(kBatchProducerProperties)) left.erase(name);
  for (const auto& [name, value] : left) {
    if (needs_librdkafka(name, value)) return name;
  }
  return std::nullopt;
}

base::Result<SenderOptions> sender_options_of(const std::string& bootstrap, std::string topic,
                                              base::Properties properties, BatchingOptions defaults) {
  SenderOptions options{.topic = std::move(topic), .batching = defaults, .client = {}};
  TRY(read_producer_settings(properties, options));
  cli::AdminOptions& client = options.client;
  TRY_ASSIGN(client.security, cli::take_security(properties));
  TRY_ASSIGN(client.bootstrap, kafka::parse_endpoints(bootstrap));
  client.client_id = cli::property_or(properties, "client.id", "");
  client.call_timeout = std::clamp<base::Duration>(options.block_max, kProducerTick, kMetadataCallTimeoutMax);
  client.on_retry = [](const base::Error& cause, kafka::ErrorCode) {
    cli::report_client_error(cause.what());
  };
  for (const auto& [name, value] : properties) {
    if (cli::is_java_property(cli::ClientType::kProducer, name)) continue;
    cli::warn_ignored_property(name, cli::is_java_property(name) ? "it is not a producer property"
                                                                 : "this tool does not support it");
  }
  return options;
}

base::Result<WireTotals> send_records(const SenderOptions& options, RecordSource& source) {
  BatchRun run{.options = options, .source = source};
  cli::run_with_sockets([&run](aio::Reactor& reactor, aio::Transport& sockets, base::Random& random) {
    return run_batch_sender(run, reactor, sockets, random);
  });
  TRY(run.result);
  run.totals.outgoing_bytes = static_cast<std::int64_t>(producer_outgoing_bytes.value());
  run.totals.incoming_bytes = static_cast<std::int64_t>(producer_incoming_bytes.value());
  return run.totals;
}

}  // namespace penstock::producer
