// What the client of a cloud service uses of its process. Whatever it references outlives the client.
#pragma once

#include <memory>

#include "base/aio/reactor.h"
#include "base/aio/transport.h"
#include "base/disk.h"
#include "base/net/http_client.h"
#include "base/random.h"

namespace penstock::rest {

struct Environment {
  aio::Reactor& reactor;
  aio::Transport& plain_transport;
  std::shared_ptr<aio::Transport> tls_transport;
  base::Disk& disk;
  base::Random& random;

  aio::Transport& transport_for(const net::HttpUrl& url) const {
    return url.is_tls ? *tls_transport : plain_transport;
  }
};

}  // namespace penstock::rest
