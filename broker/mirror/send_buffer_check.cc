#include "broker/mirror/send_buffer_check.h"

#include <algorithm>
#include <vector>

#include <fmt/format.h>

#include "base/config_text.h"
#include "base/quantity_words.h"
#include "kafka/client/admin_client.h"
#include "kafka/client/messages.h"

namespace penstock::mirror {

namespace {

constexpr const char* kSendBufferConfig = "socket.send.buffer.bytes";
// Only Penstock has this config. It lets the kernel size the send buffer.
constexpr const char* kPenstockConfig = "penstock.reactors";
constexpr std::int64_t kDefaultSendBufferBytes = 102'400;
constexpr std::int64_t kFastConnectionBytesPerSecond = 25'000'000;
constexpr base::Duration kSendBufferCheckInterval = base::seconds(300);
constexpr int kRoundTripSamples = 3;

}  // namespace

std::optional<SendBufferLimit> send_buffer_limit(std::optional<std::int64_t> buffer_bytes,
                                                 base::Duration round_trip, std::int64_t rate_limit) {
  const std::int64_t buffer =
      std::min<std::int64_t>(buffer_bytes.value_or(kDefaultSendBufferBytes), INT32_MAX);
  const std::int64_t round_trip_ms = round_trip / base::milliseconds(1);
  if (buffer <= 0 || round_trip_ms <= 0) return std::nullopt;
  // Linux doubles the buffer, and uses about a fifth of the result for its own bookkeeping.
  const std::int64_t rate = buffer * 1600 / round_trip_ms;
  if (rate >= kFastConnectionBytesPerSecond || (rate_limit > 0 && rate_limit <= rate)) return std::nullopt;
  const std::string cause =
      buffer_bytes ? fmt::format("Its {} is {}, so", kSendBufferConfig, buffer)
                   : fmt::format("If it is Apache Kafka with the default {},", kSendBufferConfig);
  return SendBufferLimit{rate, fmt::format("A round trip to the source takes {} ms. {} a single partition is "
                                           "copied at no more than about {}/s. To "
                                           "lift that limit, set {}=-1 on the source's brokers.",
                                           round_trip_ms, cause, base::bytes_text(rate), kSendBufferConfig)};
}

aio::Task<> SendBufferCheck::check() {
  aio::Reactor& reactor = context_.broker.reactor;
  is_behind_ = !context_.spec.paused && context_.state.lag_records() > 0 &&
               context_.state.lag_ms(reactor.wall_ms()) >= context_.broker.config.stall_timeout_ms();
  // The other steps of a pass report a source that fails.
  if (is_behind_ && reactor.now() >= next_at_ && co_await measure())
    next_at_ = reactor.now() + kSendBufferCheckInterval;
}

aio::Task<base::Result<>> SendBufferCheck::measure() {
  aio::Reactor& reactor = context_.broker.reactor;
  base::Duration round_trip = base::Duration::max();
  for (int i = 0; i < kRoundTripSamples; ++i) {
    const base::MonoTime started = reactor.now();
    CO_TRY(co_await source_.describe(std::vector<std::string>(), false));
    round_trip = std::min(round_trip, reactor.now() - started);
  }
  const kafka::NodeId broker = source_.some_broker();
  const view::ConfigQuery query{
      view::ConfigOwner::kBroker, {std::to_string(broker.value())}, {kSendBufferConfig, kPenstockConfig}};
  CO_TRY_ASSIGN(auto response, co_await source_.call(broker, view::configs_request(query)));
  const view::Configs configs = view::to_configs(query, std::move(response)).front();
  limit_ =
      configs.find(kPenstockConfig) != nullptr
          ? std::nullopt
          : send_buffer_limit(configs.number(kSendBufferConfig), round_trip, context_.spec.bytes_per_second);
  co_return base::Result<>{};
}

}  // namespace penstock::mirror
