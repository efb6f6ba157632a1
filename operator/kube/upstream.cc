#include "operator/kube/upstream.h"

#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>

#include <fmt/core.h>
#include <openssl/ssl.h>

#include "base/base64.h"
#include "base/json_string.h"

namespace penstock::kube {
namespace {

constexpr std::size_t kProxyHeaderBytesMax = 16 << 10;
constexpr std::size_t kForwardBufferBytes = 16 << 10;

constexpr char kSocksVersion = 5;
constexpr char kSocksNoAuthentication = 0;
constexpr char kSocksPassword = 2;
constexpr char kSocksConnect = 1;
constexpr char kSocksIpv4 = 1;
constexpr char kSocksDomain = 3;
constexpr char kSocksIpv6 = 4;

std::unexpected<base::Error> unreachable(std::string cause) {
  return base::fail(base::Errc::kUnavailable, std::move(cause));
}

std::string with_length_byte(const std::string& text) { return static_cast<char>(text.size()) + text; }

std::string_view socks_reply_text(char code) {
  constexpr std::string_view kTexts[] = {"general failure",       "not allowed by the proxy's rules",
                                         "network unreachable",   "host unreachable",
                                         "connection refused",    "TTL expired",
                                         "command not supported", "address type not supported"};
  const auto index = static_cast<std::size_t>(code - 1);
  return index < std::size(kTexts) ? kTexts[index] : "unknown error";
}

// One direction of a forwarded connection.
struct ForwardPipe {
  // Copies until a socket would block, and records what to wait for. Returns false at the end of the stream.
  bool advance(pollfd& source_wait, pollfd& sink_wait) {
    while (true) {
      if (pending.empty()) {
        const int size = BIO_read(source, buffer, sizeof buffer);
        if (size <= 0) return retry_later(source, source_wait);
        pending = {buffer, static_cast<std::size_t>(size)};
      }
      const int size = BIO_write(sink, pending.data(), static_cast<int>(pending.size()));
      if (size <= 0) return retry_later(sink, sink_wait);
      pending.remove_prefix(static_cast<std::size_t>(size));
    }
  }

  static bool retry_later(BIO* stream, pollfd& wait) {
    wait.events |= BIO_should_write(stream) != 0 ? POLLOUT : POLLIN;
    return BIO_should_retry(stream) != 0;
  }

  BIO* source;
  BIO* sink;
  std::string_view pending{};
  char buffer[kForwardBufferBytes]{};
};

}  // namespace

Upstream::~Upstream() {
  BIO_free_all(stream_);
  if (socket_ >= 0) ::close(socket_);
}

base::Result<> Upstream::connect(const Route& route, const TlsSettings& tls) {
  const auto connected = route.proxy ? connect_through_proxy(route, tls) : connect_tcp(route.server);
  if (connected) return {};
  return base::fail(connected.error().context(
      fmt::format("failed to connect to {}{}", route.server.authority(),
                  route.proxy ? " through proxy " + route.proxy->authority() : "")));
}

base::Result<> Upstream::connect_through_proxy(const Route& route, const TlsSettings& tls) {
  const Url& proxy = *route.proxy;
  TRY(connect_tcp(proxy));
  if (proxy.is_socks()) {
    TRY(authenticate_socks(proxy));
    return request_socks_tunnel(route.server);
  }
  if (proxy.scheme == "https") TRY(start_tls(proxy, tls));
  return route.proxy_reads_requests() ? base::Result<>() : request_http_tunnel(proxy, route.server);
}

base::Result<> Upstream::connect_tcp(const Url& peer) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (const int error = ::getaddrinfo(peer.host.c_str(), std::to_string(peer.port).c_str(), &hints, &found))
    return unreachable(::gai_strerror(error));
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> addresses(found, ::freeaddrinfo);
  int error = 0;
  for (const addrinfo* address = found; address != nullptr; address = address->ai_next) {
    if (socket_ >= 0) ::close(socket_);
    socket_ = ::socket(address->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    error = socket_ >= 0 && ::connect(socket_, address->ai_addr, address->ai_addrlen) == 0 ? 0 : errno;
    if (error == EINPROGRESS) {
      TRY(wait_for(POLLOUT));
      socklen_t size = sizeof error;
      ::getsockopt(socket_, SOL_SOCKET, SO_ERROR, &error, &size);
    }
    if (error != 0) continue;
    const int enabled = 1;
    ::setsockopt(socket_, IPPROTO_TCP, TCP_NODELAY, &enabled, sizeof enabled);
    stream_ = BIO_new_socket(socket_, BIO_NOCLOSE);
    return {};
  }
  return unreachable(std::generic_category().message(error));
}

// kubectl verifies an HTTPS proxy with the cluster's TLS settings.
base::Result<> Upstream::start_tls(const Url& peer, const TlsSettings& tls) {
  const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context(SSL_CTX_new(TLS_client_method()),
                                                                  SSL_CTX_free);
  if (!context) return unreachable("cannot create a TLS context");
  if (tls.ca_pem.empty()) SSL_CTX_set_default_verify_paths(context.get());
  configure_tls(context.get(), tls, peer.host, tls_failure_);
  BIO* encrypted = BIO_new_ssl(context.get(), /*client=*/1);
  if (encrypted == nullptr) return unreachable("cannot create a TLS connection");
  stream_ = BIO_push(encrypted, stream_);
  while (BIO_do_handshake(stream_) <= 0) {
    if (BIO_should_retry(stream_) == 0)
      return unreachable(tls_failure_.get().empty() ? "the TLS handshake failed" : tls_failure_.get());
    TRY(wait_to_retry());
  }
  return {};
}

base::Result<> Upstream::request_http_tunnel(const Url& proxy, const Url& server) {
  std::string request =
      fmt::format("CONNECT {0} HTTP/1.1\r\nHost: {0}\r\nUser-Agent: penstock\r\n", server.authority());
  if (!proxy.user_info.empty())
    request += "Proxy-Authorization: Basic " + base::encode_base64(proxy.user_info) + "\r\n";
  TRY(write_all(request + "\r\n"));
  // The bytes after the header belong to the tunnel, so the header is read one byte at a time.
  std::string header;
  while (!header.ends_with("\n\r\n") && !header.ends_with("\n\n")) {
    if (header.size() == kProxyHeaderBytesMax) return unreachable("the response header is too large");
    TRY_ASSIGN(const std::string byte, read_exactly(1));
    header += byte;
  }
  const std::string status = header.substr(0, std::min<std::size_t>(header.find_first_of("\r\n"), 200));
  if (status.starts_with("HTTP/1.") && status.find(" 200") == status.find(' ') && status.contains(' '))
    return {};
  return unreachable("the proxy responded with " + base::quoted_name(status));
}

base::Result<> Upstream::authenticate_socks(const Url& proxy) {
  std::string methods{kSocksNoAuthentication};
  if (!proxy.user_info.empty()) methods += kSocksPassword;
  TRY(write_all(kSocksVersion + with_length_byte(methods)));
  TRY_ASSIGN(const std::string choice, read_exactly(2));
  if (choice[0] != kSocksVersion) return unreachable("the proxy does not speak SOCKS5");
  if (!methods.contains(choice[1])) return unreachable("the proxy requires another authentication method");
  if (choice[1] == kSocksNoAuthentication) return {};
  const std::string user = proxy.user_info.substr(0, proxy.user_info.find(':'));
  const std::string password = proxy.user_info.substr(user.size() + 1);
  if (user.size() > 255 || password.size() > 255)
    return unreachable("SOCKS5 limits the user name and the password to 255 bytes each");
  TRY(write_all("\x01" + with_length_byte(user) + with_length_byte(password)));
  TRY_ASSIGN(const std::string verdict, read_exactly(2));
  if (verdict[1] != 0) return unreachable("the proxy rejected the user name or password");
  return {};
}

// The proxy resolves a host name, as it does for kubectl.
base::Result<> Upstream::request_socks_tunnel(const Url& server) {
  const std::string address = ip_address_bytes(server.host);
  std::string request{kSocksVersion, kSocksConnect, 0};
  request += address.empty() ? kSocksDomain + with_length_byte(server.host)
                             : (address.size() == 4 ? kSocksIpv4 : kSocksIpv6) + address;
  request += {static_cast<char>(server.port >> 8), static_cast<char>(server.port & 0xff)};
  TRY(write_all(request));
  TRY_ASSIGN(const std::string reply, read_exactly(4));
  if (reply[1] != 0) return unreachable(fmt::format("the proxy reported: {}", socks_reply_text(reply[1])));
  std::size_t bound_address_bytes = reply[3] == kSocksIpv4 ? 4 : 16;
  if (reply[3] == kSocksDomain) {
    TRY_ASSIGN(const std::string length, read_exactly(1));
    bound_address_bytes = static_cast<std::uint8_t>(length[0]);
  }
  TRY(read_exactly(bound_address_bytes + sizeof server.port));
  return {};
}

void Upstream::forward() {
  const std::unique_ptr<BIO, decltype(&BIO_free)> client(BIO_new_socket(client_, BIO_NOCLOSE), BIO_free);
  ForwardPipe requests{client.get(), stream_};
  ForwardPipe responses{stream_, client.get()};
  while (true) {
    pollfd waits[] = {{client_, POLLRDHUP, 0}, {socket_, 0, 0}};
    const bool can_send = requests.advance(waits[0], waits[1]);
    if (!responses.advance(waits[1], waits[0]) || !can_send) return;
    // A socket that has failed would wake poll() continuously while its last bytes wait for the client.
    if (waits[1].events == 0) waits[1].fd = -1;
    if (::poll(waits, std::size(waits), -1) < 0 && errno != EINTR) return;
    if ((waits[0].revents & (POLLRDHUP | POLLHUP | POLLERR)) != 0) return;
  }
}

base::Result<> Upstream::wait_for(short events) const {
  pollfd waits[] = {{client_, POLLRDHUP, 0}, {socket_, events, 0}};
  while (::poll(waits, std::size(waits), -1) < 0 && errno == EINTR) {
  }
  if (waits[0].revents != 0 || waits[1].revents == 0)
    return unreachable("no response before the request ended");
  return {};
}

base::Result<> Upstream::wait_to_retry() const {
  if (BIO_should_retry(stream_) == 0) return unreachable("the proxy closed the connection");
  return wait_for(BIO_should_write(stream_) != 0 ? POLLOUT : POLLIN);
}

base::Result<> Upstream::write_all(std::string_view bytes) {
  while (!bytes.empty()) {
    const int size = BIO_write(stream_, bytes.data(), static_cast<int>(bytes.size()));
    if (size > 0) bytes.remove_prefix(static_cast<std::size_t>(size));
    if (size <= 0) TRY(wait_to_retry());
  }
  return {};
}

base::Result<std::string> Upstream::read_exactly(std::size_t size) {
  std::string bytes(size, '\0');
  for (std::size_t filled = 0; filled < size;) {
    const int count = BIO_read(stream_, bytes.data() + filled, static_cast<int>(size - filled));
    if (count > 0) filled += static_cast<std::size_t>(count);
    if (count <= 0) TRY(wait_to_retry());
  }
  return bytes;
}

}  // namespace penstock::kube
