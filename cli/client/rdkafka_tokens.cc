#include "cli/client/rdkafka_tokens.h"

#include <array>
#include <mutex>
#include <optional>
#include <vector>

#include "cli/client/socket_session.h"

namespace penstock::cli {

namespace {

// librdkafka needs an expiration, and requests the next token after 80% of the time until then.
constexpr std::int64_t kAssumedTokenLifetimeMs = 60'000;

struct RdKafkaIdentity {
  kafka::ClientSecurity security;
  std::string host;
};
// The callback cannot get this as an argument, because the commands use each handle's opaque pointer.
std::optional<RdKafkaIdentity> rdkafka_identity;

aio::Task<int> set_rdkafka_token(rd_kafka_t* handle, aio::Reactor& reactor,
                                 std::unique_ptr<kafka::TokenSource> source) {
  const auto token = co_await source->get(rdkafka_identity->host);
  if (!token) co_return rd_kafka_oauthbearer_set_token_failure(handle, token.error().what().c_str());
  std::vector<const char*> extensions;
  for (const auto& [name, value] : rdkafka_identity->security.login->extensions) {
    extensions.push_back(name.c_str());
    extensions.push_back(value.c_str());
  }
  std::array<char, 512> error{};
  const std::int64_t expires_ms = token->expires_ms.value_or(reactor.wall_ms() + kAssumedTokenLifetimeMs);
  if (rd_kafka_oauthbearer_set_token(handle, token->value.text.c_str(), expires_ms, "penstock",
                                     extensions.data(), extensions.size(), error.data(),
                                     error.size()) != RD_KAFKA_RESP_ERR_NO_ERROR)
    co_return rd_kafka_oauthbearer_set_token_failure(handle, error.data());
  co_return 0;
}

void on_token_refresh(rd_kafka_t* handle, const char* /*config*/, void* /*opaque*/) {
  run_with_sockets([handle](aio::Reactor& reactor, aio::Transport& sockets, base::Random& random) {
    return set_rdkafka_token(handle, reactor, rdkafka_identity->security.tokens(reactor, sockets, random));
  });
}

}  // namespace

void use_tokens_in_rdkafka(const kafka::ClientSecurity& security, const std::string& host) {
  static std::once_flag once;
  std::call_once(once, [&] { rdkafka_identity = {security, host}; });
}

void configure_token_refresh(rd_kafka_conf_t* config) {
  if (!rdkafka_identity) return;
  rd_kafka_conf_set_oauthbearer_token_refresh_cb(config, on_token_refresh);
  rd_kafka_conf_enable_sasl_queue(config, 1);
}

base::Result<> start_token_refresh(rd_kafka_t* handle) {
  rd_kafka_error_t* error = rdkafka_identity ? rd_kafka_sasl_background_callbacks_enable(handle) : nullptr;
  if (error == nullptr) return {};
  const std::string reason = rd_kafka_error_string(error);
  rd_kafka_error_destroy(error);
  return base::fail(base::Errc::kUnavailable, "failed to start refreshing OAuth tokens: " + reason);
}

}  // namespace penstock::cli
