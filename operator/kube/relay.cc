#include "operator/kube/relay.h"

#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>

#include "operator/kube/upstream.h"

namespace penstock::kube {
namespace {

constexpr long kDescriptorsSearchedMax = 65536;
constexpr auto kAcceptRetryDelay = std::chrono::milliseconds(100);

// Returns the raw address that getsockname() or getpeername() reports, or an empty string.
std::string socket_address(int socket, int (*query)(int, sockaddr*, socklen_t*)) {
  sockaddr_storage address{};
  socklen_t size = sizeof address;
  if (query(socket, reinterpret_cast<sockaddr*>(&address), &size) != 0) return {};
  return {reinterpret_cast<const char*>(&address), size};
}

// Other users of this machine can reach the port too, and they must not get the use of our proxy credentials.
bool is_from_this_process(int accepted) {
  const std::string local = socket_address(accepted, ::getsockname);
  const std::string peer = socket_address(accepted, ::getpeername);
  const long descriptors = std::min(::sysconf(_SC_OPEN_MAX), kDescriptorsSearchedMax);
  for (int other = 0; other < descriptors && !peer.empty(); ++other) {
    if (socket_address(other, ::getsockname) == peer && socket_address(other, ::getpeername) == local)
      return true;
  }
  return false;
}

}  // namespace

Relay::Relay(Route route, TlsSettings tls, std::shared_ptr<ConnectFailure> failure)
    : route_(std::move(route)), failure_(std::move(failure)), tls_(std::move(tls)) {
  if (!listen()) {
    failure_->set(base::Error::from_errno(errno, "failed to listen on a loopback port").what());
    return;
  }
  acceptor_ = std::thread([this] { accept_connections(); });
}

Relay::~Relay() {
  is_stopping_ = true;
  if (listener_ < 0) return;
  ::shutdown(listener_, SHUT_RDWR);
  if (acceptor_.joinable()) acceptor_.join();
  ::close(listener_);
}

void Relay::set_tls(TlsSettings tls) {
  const std::lock_guard lock(tls_mutex_);
  tls_ = std::move(tls);
}

bool Relay::listen() {
  // The HTTP library resolves with AI_ADDRCONFIG, which rejects 127.0.0.1 on a host that has only IPv6.
  addrinfo hints{};
  hints.ai_flags = AI_ADDRCONFIG | AI_NUMERICHOST;
  hints.ai_socktype = SOCK_STREAM;
  for (const std::string host : {"127.0.0.1", "::1"}) {
    addrinfo* found = nullptr;
    if (::getaddrinfo(host.c_str(), "0", &hints, &found) != 0) continue;
    const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> address(found, ::freeaddrinfo);
    listener_ = ::socket(address->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    char port[NI_MAXSERV];
    if (listener_ < 0 || ::bind(listener_, address->ai_addr, address->ai_addrlen) != 0 ||
        ::listen(listener_, SOMAXCONN) != 0 ||
        ::getsockname(listener_, address->ai_addr, &address->ai_addrlen) != 0 ||
        ::getnameinfo(address->ai_addr, address->ai_addrlen, nullptr, 0, port, sizeof port, NI_NUMERICSERV) !=
            0)
      return false;
    address_ = host + ":" + port;
    return true;
  }
  errno = EADDRNOTAVAIL;
  return false;
}

void Relay::accept_connections() {
  // The connections' threads inherit the mask, so a write to a closed socket cannot raise SIGPIPE.
  sigset_t signals;
  sigfillset(&signals);
  ::pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  while (!is_stopping_) {
    const int socket = ::accept4(listener_, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
    reap_connections(/*includes_open=*/false);
    if (socket < 0) {
      if (!is_stopping_) std::this_thread::sleep_for(kAcceptRetryDelay);
      continue;
    }
    if (connections_.size() == kConnectionsMax || !is_from_this_process(socket)) {
      ::close(socket);
      continue;
    }
    Connection& connection = connections_.emplace_back();
    connection.socket = socket;
    connection.thread = std::thread([this, &connection] { serve(connection); });
  }
  reap_connections(/*includes_open=*/true);
}

void Relay::serve(Connection& connection) {
  const int enabled = 1;
  ::setsockopt(connection.socket, IPPROTO_TCP, TCP_NODELAY, &enabled, sizeof enabled);
  std::unique_lock lock(tls_mutex_);
  const TlsSettings tls = tls_;
  lock.unlock();
  Upstream upstream(connection.socket);
  const auto connected = upstream.connect(route_, tls);
  failure_->set(connected ? "" : connected.error().what());
  if (connected) upstream.forward();
  ::shutdown(connection.socket, SHUT_RDWR);
  connection.is_done = true;
}

void Relay::reap_connections(bool includes_open) {
  connections_.remove_if([includes_open](Connection& connection) {
    if (!includes_open && !connection.is_done) return false;
    ::shutdown(connection.socket, SHUT_RDWR);
    connection.thread.join();
    ::close(connection.socket);
    return true;
  });
}

}  // namespace penstock::kube
