// Whoever signs the tokens of a listener: its keys, kept fresh, and what its tokens must say.
//
// While it cannot be reached the last keys count. A broker starts without any, and refuses tokens until it
// has some. Threads: check() on any; run() on the control reactor.
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "base/aio/cancel.h"
#include "base/net/http_client.h"
#include "broker/security/login/config.h"
#include "broker/security/login/token.h"
#include "broker/server/env/environment.h"
#include "kafka/tls/serving/keys.h"

namespace penstock::server {

class TokenIssuer {
 public:
  // `options` are those of sasl.jaas.config: their ssl.* say whom to trust for https, as in Kafka.
  // ERRORS: kInvalidArgument naming the config that is wrong or missing.
  static base::Result<std::unique_ptr<TokenIssuer>> make(const security::LoginConfig& config,
                                                         const base::Properties& options);

  // Reads what is in files. Blocks.
  base::Result<> open(base::Disk& disk);
  aio::Task<> run(Environment& environment, aio::CancelToken stop);

  // ERRORS: as security::check_token.
  base::Result<security::TokenHolder> check(std::string_view token, std::int64_t now_ms);

 private:
  using Keys = std::vector<security::TokenKey>;

  aio::Task<base::Result<>> fetch(Environment& environment, aio::Transport& transport);
  // Follows redirects. One timeout covers all of them.
  aio::Task<base::Result<std::string>> download(Environment& environment, aio::Transport& transport);
  base::Result<> use(std::string_view json);

  security::TokenRules rules_;
  base::Duration refresh_every_{};
  std::string path_;                     // Of a file, or else
  std::optional<net::HttpUrl> url_;      // this.
  std::unique_ptr<kafka::TlsKeys> tls_;  // With a URL, because http may redirect to https.
  std::atomic<bool> is_key_missed_ = false;
  std::mutex mutex_;
  std::shared_ptr<const Keys> keys_ = std::make_shared<Keys>();
};

}  // namespace penstock::server
