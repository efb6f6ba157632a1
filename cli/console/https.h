// The console's own TLS: a certificate and its key from files, which may be renewed while it runs.
//
// Threads:  the reactor; handshakes on a thread of their own, so that no search keeps anybody out.
// Lifetime: the reactor outlives it; it outlives the ports that it covers.
#pragma once

#include <memory>
#include <string>

#include "base/net/http_server.h"
#include "kafka/tls/serving/keys.h"

namespace penstock::console {

class Https {
 public:
  explicit Https(aio::Reactor& reactor) : reactor_(reactor) {}

  // Both in PEM. Blocks. ERRORS: naming the file, or what is wrong with it.
  base::Result<> open(const std::string& certificate_file, const std::string& key_file);
  // From then on it takes nothing but TLS. REQUIRES: open() has succeeded.
  void cover(net::HttpServer& port);
  // Reads the files if it has not for some seconds. While they are no valid pair, the last one stays in use.
  aio::Task<> refresh();

 private:
  aio::Reactor& reactor_;
  std::unique_ptr<kafka::TlsKeys> keys_;
  base::MonoTime reads_at_{};
  std::string told_;  // What was wrong the last time.
  aio::BlockingPool handshakes_{1};
};

}  // namespace penstock::console
