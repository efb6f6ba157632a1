#include "broker/server/admin/admin_access.h"

#include <fmt/format.h>
#include <openssl/crypto.h>

#include "base/aio/sleep.h"
#include "base/net/host_check.h"
#include "base/net/json_reply.h"
#include "base/text.h"

namespace penstock::server {

namespace {

constexpr std::int64_t kTokenBytesMax = 4096;

base::Result<std::string> read_token(base::Disk& disk, const std::string& path) {
  if (path.empty()) return std::string();
  auto bytes = base::read_file(disk, path, kTokenBytesMax);
  if (!bytes) return base::fail(bytes.error().context("config penstock.admin.token.file"));
  const std::string_view text = base::trim(base::as_text(*bytes), " \t\r\n");
  if (text.empty()) {
    return base::fail_config(base::Errc::kInvalidArgument, "penstock.admin.token.file",
                             fmt::format("{} is empty", path));
  }
  return std::string(text);
}

}  // namespace

base::Result<> AdminAccess::load() {
  TRY_ASSIGN(token_, read_token(disk_, token_file_));
  return {};
}

bool AdminAccess::has_token(const net::HttpRequest& request) const {
  const std::string expected = "Bearer " + token_;
  return request.authorization.size() == expected.size() &&
         CRYPTO_memcmp(request.authorization.data(), expected.data(), expected.size()) == 0;
}

aio::Task<std::optional<net::HttpReply>> AdminAccess::check(const net::HttpRequest& request) {
  if (request.has_origin)
    co_return net::json_error(403, "Requests from web browsers (with an Origin header) are not allowed");
  if (token_.empty()) {
    if (!is_loopback_) {
      co_return net::json_error(403,
                                "The admin API is disabled: set penstock.admin.token.file, or bind "
                                "penstock.admin.listener to a loopback address");
    }
    // A website whose name resolves to this machine sends no Origin with a GET, but it does send that name.
    if (!request.host.empty() && !net::is_loopback_host(request.host)) {
      co_return net::json_error(403,
                                "The Host header must be localhost or a loopback address, because "
                                "penstock.admin.token.file is not set");
    }
    const auto owned = co_await aio::run_blocking(
        reactor_, [&request] { return net::check_peer_is_owner(request.connection); });
    if (owned) co_return std::nullopt;
    co_return net::json_error(403, "The broker has no admin token, so " + owned.error().what() +
                                       ". Run the command as that user, or set penstock.admin.token.file");
  }
  if (!has_token(request) && !request.authorization.empty() && reactor_.now() >= may_reload_at_) {
    may_reload_at_ = reactor_.now() + base::seconds(1);
    // If the file is missing or empty, the previous token stays in effect.
    if (auto token = co_await aio::run_blocking(reactor_, [this] { return read_token(disk_, token_file_); }))
      token_ = std::move(*token);
  }
  if (has_token(request)) co_return std::nullopt;
  co_return net::json_error(
      401,
      "Missing or invalid admin token: send the header 'Authorization: Bearer TOKEN' with "
      "the token from penstock.admin.token.file");
}

}  // namespace penstock::server
