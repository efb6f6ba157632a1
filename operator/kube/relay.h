// A loopback port that carries this process's connections to an API server behind a proxy or at an IPv6
// address. The HTTP library supports neither IPv6 addresses nor HTTPS and SOCKS5 proxies, and it cannot be
// given a connected socket. TLS to the API server stays end to end. See docs/adr/0026.
//
// This header is plain C++20, because the HTTP library's adapter includes it.
// Threads: one accepts, and each connection has its own, up to kConnectionsMax.
// Lifetime: the destructor closes all connections and joins the threads.
#pragma once

#include <atomic>
#include <list>
#include <memory>
#include <mutex>
#include <optional>
#include <thread>

#include "operator/kube/tls_settings.h"
#include "operator/kube/url.h"

namespace penstock::kube {

struct Route {
  Url server;
  std::optional<Url> proxy;

  bool needs_relay() const { return proxy || server.is_ipv6(); }
  // An HTTP proxy gets requests for a plain HTTP server with an absolute URL, instead of a CONNECT tunnel.
  bool proxy_reads_requests() const { return proxy && !proxy->is_socks() && server.scheme == "http"; }
};

class Relay {
 public:
  static constexpr std::size_t kConnectionsMax = 512;

  // Reports its own failure to listen, and each failure to connect, to `failure`.
  Relay(Route route, TlsSettings tls, std::shared_ptr<ConnectFailure> failure);
  Relay(const Relay&) = delete;
  Relay& operator=(const Relay&) = delete;
  ~Relay();

  // "127.0.0.1:PORT", or "::1:PORT" in the HTTP library's notation. Empty if the relay could not listen.
  const std::string& address() const { return address_; }
  // Applies to new connections to an HTTPS proxy.
  void set_tls(TlsSettings tls);

 private:
  struct Connection {
    int socket = -1;
    std::atomic<bool> is_done = false;
    std::thread thread;
  };

  bool listen();
  void accept_connections();
  void serve(Connection& connection);
  void reap_connections(bool includes_open);

  const Route route_;
  const std::shared_ptr<ConnectFailure> failure_;
  std::mutex tls_mutex_;
  TlsSettings tls_;
  int listener_ = -1;
  std::string address_;
  std::atomic<bool> is_stopping_ = false;
  std::list<Connection> connections_;  // Only the accepting thread uses it.
  std::thread acceptor_;
};

}  // namespace penstock::kube
