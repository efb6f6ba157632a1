// One connection toward an API server: direct, or through an HTTP, HTTPS or SOCKS5 proxy.
//
// Source: RFC 9110, section 9.3.6 (CONNECT); RFC 1928 and RFC 1929 (SOCKS5).
// Threads: one; it blocks. Every wait ends when the client socket is closed, so the client's timeouts apply.
// Only a DNS lookup cannot be interrupted.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "base/error.h"
#include "operator/kube/relay.h"

struct bio_st;

namespace penstock::kube {

class Upstream {
 public:
  // `client` is a non-blocking socket that the caller owns.
  explicit Upstream(int client) : client_(client) {}
  Upstream(const Upstream&) = delete;
  Upstream& operator=(const Upstream&) = delete;
  ~Upstream();

  // ERRORS: kUnavailable, naming the proxy or the server and the cause.
  base::Result<> connect(const Route& route, const TlsSettings& tls);
  // Copies bytes in both directions until either side closes. REQUIRES: connect() has succeeded.
  void forward();

 private:
  base::Result<> connect_through_proxy(const Route& route, const TlsSettings& tls);
  base::Result<> connect_tcp(const Url& peer);
  base::Result<> start_tls(const Url& peer, const TlsSettings& tls);
  base::Result<> request_http_tunnel(const Url& proxy, const Url& server);
  base::Result<> authenticate_socks(const Url& proxy);
  base::Result<> request_socks_tunnel(const Url& server);

  base::Result<> wait_for(short events) const;
  base::Result<> wait_to_retry() const;
  base::Result<> write_all(std::string_view bytes);
  base::Result<std::string> read_exactly(std::size_t size);

  const int client_;
  int socket_ = -1;
  bio_st* stream_ = nullptr;  // The socket, with TLS on top of it for an HTTPS proxy.
  ConnectFailure tls_failure_;
};

}  // namespace penstock::kube
