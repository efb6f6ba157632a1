// Decides which requests may use /v1: those with the token or, without a token file, those that the broker's
// own user or root sends on loopback.
//
// Threads: one reactor.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "base/aio/reactor.h"
#include "base/disk.h"
#include "base/net/http_server.h"

namespace penstock::server {

class AdminAccess {
 public:
  AdminAccess(aio::Reactor& reactor, base::Disk& disk, std::string token_file, bool is_loopback)
      : reactor_(reactor), disk_(disk), token_file_(std::move(token_file)), is_loopback_(is_loopback) {}

  // Reads the token. It blocks.
  base::Result<> load();
  // Returns the response to a request that is not allowed. If the request has another token, this reads the
  // file again, at most once per second. The request outlives the task.
  aio::Task<std::optional<net::HttpReply>> check(const net::HttpRequest& request);

 private:
  bool has_token(const net::HttpRequest& request) const;

  aio::Reactor& reactor_;
  base::Disk& disk_;
  const std::string token_file_;
  const bool is_loopback_;
  std::string token_;
  base::MonoTime may_reload_at_ = base::MonoTime::min();
};

}  // namespace penstock::server
