// Selects the proxy for an API server from HTTPS_PROXY, HTTP_PROXY and NO_PROXY.
//
// Source: the rules of Go's golang.org/x/net/http/httpproxy, which kubectl uses.
// Threads: pure functions, except that from_environment() reads the environment.
#pragma once

#include <optional>
#include <string>

#include "base/error.h"
#include "operator/kube/url.h"

namespace penstock::kube {

struct ProxySettings {
  std::string https_proxy{};
  std::string http_proxy{};
  std::string no_proxy{};

  // An upper-case variable takes precedence over its lower-case form unless it is empty.
  static ProxySettings from_environment();

  // Returns nothing for a direct connection. A loopback server is never proxied.
  // ERRORS: kInvalidArgument naming the variable. Its value may hold a password, so it is not quoted.
  base::Result<std::optional<Url>> proxy_for(const Url& server) const;
};

}  // namespace penstock::kube
