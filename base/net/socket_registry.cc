#include "base/net/socket_registry.h"

#include <sys/socket.h>
#include <unistd.h>

namespace penstock::net {

namespace {

// Clients that reconnect at once must not keep the caller in the loop.
constexpr int kBacklogClosedMax = 1024;

}  // namespace

void reset_connection(int descriptor) {
  sockaddr nowhere{};
  nowhere.sa_family = AF_UNSPEC;
  if (::connect(descriptor, &nowhere, sizeof nowhere) != 0) ::shutdown(descriptor, SHUT_RDWR);
}

void SocketRegistry::add(int descriptor) {
  const std::lock_guard lock(mutex_);
  connections_[descriptor] = false;
}

void SocketRegistry::set_spared(int descriptor, bool is_spared) {
  const std::lock_guard lock(mutex_);
  connections_[descriptor] = is_spared;
}

void SocketRegistry::remove(int descriptor) {
  const std::lock_guard lock(mutex_);
  connections_.erase(descriptor);
}

void SocketRegistry::set_listener(int descriptor) {
  const std::lock_guard lock(mutex_);
  listener_ = descriptor;
}

void SocketRegistry::disconnect_all(bool keeps_spared) {
  const std::lock_guard lock(mutex_);
  for (const auto& [descriptor, is_spared] : connections_) {
    if (!is_spared || !keeps_spared) reset_connection(descriptor);
  }
  for (int i = 0; i < kBacklogClosedMax && listener_ >= 0; ++i) {
    const int waiting = ::accept4(listener_, nullptr, nullptr, SOCK_CLOEXEC);
    if (waiting < 0) break;
    reset_connection(waiting);
    ::close(waiting);
  }
}

}  // namespace penstock::net
