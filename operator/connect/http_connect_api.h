// Implements ConnectApi with one HTTP/1.1 connection for each request.
//
// Bounds: It remembers a worker that timed out for kSilenceMemory, and calls it again only afterwards.
// Threads: It belongs to one reactor. Lifetime: Its calls end before it does, which stop() brings about.
#pragma once

#include <map>
#include <set>
#include <string>

#include "base/aio/reactor.h"
#include "base/aio/transport.h"
#include "operator/connect/connect_api.h"

namespace penstock::reconcile {

class HttpConnectApi final : public ConnectApi {
 public:
  static constexpr base::Duration kReadTimeout = base::seconds(5);
  // An unhealthy worker responds after ten seconds.
  static constexpr base::Duration kHealthTimeout = base::seconds(12);
  // A worker validates a config against the external system, and gives up after 90 seconds itself.
  static constexpr base::Duration kWriteTimeout = base::seconds(95);
  static constexpr base::Duration kSilenceMemory = base::seconds(10);
  static constexpr std::size_t kResponseBytesMax = 4 << 20;

  HttpConnectApi(aio::Reactor& reactor, aio::Transport& transport)
      : reactor_(reactor), transport_(transport) {}

  aio::Task<base::Result<ConnectResponse>> call(std::string host, ConnectRequest request) override;
  // Fails the calls that are in progress, and all later ones.
  void stop();

 private:
  aio::Task<base::Result<ConnectResponse>> exchange(std::string host, ConnectRequest request);

  aio::Reactor& reactor_;
  aio::Transport& transport_;
  std::map<std::string, base::MonoTime> silent_until_;
  std::set<aio::Stream*> streams_;
  bool is_stopped_ = false;
};

}  // namespace penstock::reconcile
