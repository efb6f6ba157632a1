// Connects to HTTPS servers, through the proxy that the settings select.
//
// Threads: one reactor. Lifetime: the references outlive it.
#pragma once

#include <utility>

#include "base/net/proxy_transport.h"
#include "kafka/client/secure_transport.h"

namespace penstock::kafka {

class HttpsTransport final : public aio::Transport {
 public:
  HttpsTransport(aio::Reactor& reactor, aio::Transport& sockets, base::Random& random,
                 const ClientSecurity& tls, net::ProxySettings proxies)
      : to_proxy_(reactor, sockets, random, [tls](const std::string&) { return tls; }),
        tunnels_(reactor, sockets, to_proxy_, std::move(proxies)),
        to_server_(reactor, tunnels_, random, [tls](const std::string&) { return tls; }) {}

  aio::Task<base::Result<std::unique_ptr<aio::Stream>>> connect(std::string host, std::uint16_t port,
                                                                base::MonoTime deadline) override {
    return to_server_.connect(std::move(host), port, deadline);
  }

 private:
  SecureTransport to_proxy_;  // Only a proxy with an https URL needs this.
  net::ProxyTransport tunnels_;
  SecureTransport to_server_;
};

}  // namespace penstock::kafka
