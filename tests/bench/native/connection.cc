#include "tests/bench/native/connection.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/sendfile.h>
#include <unistd.h>

#include <array>

#include <fmt/core.h>
#include <openssl/ssl.h>

#include "tests/bench/native/program.h"

namespace penstock::bench {
namespace {

constexpr std::size_t kFrameBytesMax = 128 << 20;
constexpr std::size_t kInputBytesMin = 128 << 10;
constexpr std::size_t kSizeBytes = 4;

SSL_CTX* tls_context(const SSL_METHOD* method, const std::string& key_and_certificate_file) {
  SSL_CTX* context = SSL_CTX_new(method);
  SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION);
  SSL_CTX_set_ciphersuites(context, "TLS_AES_256_GCM_SHA384");
  SSL_CTX_set_mode(context, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
  SSL_CTX_set_read_ahead(context, 1);
  SSL_CTX_set_default_read_buffer_len(context, kInputBytesMin);
  if (key_and_certificate_file.empty()) return context;
  if (SSL_CTX_use_certificate_chain_file(context, key_and_certificate_file.c_str()) != 1 ||
      SSL_CTX_use_PrivateKey_file(context, key_and_certificate_file.c_str(), SSL_FILETYPE_PEM) != 1) {
    fail("Failed to load a key and a certificate from " + key_and_certificate_file);
  }
  return context;
}

sockaddr_in socket_address(const std::string& host, int port) {
  sockaddr_in address{.sin_family = AF_INET, .sin_port = htons(static_cast<std::uint16_t>(port))};
  if (inet_pton(AF_INET, host.c_str(), &address.sin_addr) != 1) fail(host + " is not an IPv4 address");
  return address;
}

void enable_socket_option(int socket, int level, int option) {
  const int on = 1;
  if (setsockopt(socket, level, option, &on, sizeof on) != 0) fail_system_call("set a socket option");
}

}  // namespace

EventLoop::EventLoop() : epoll_(epoll_create1(0)) {
  if (epoll_ < 0) fail_system_call("create an epoll instance");
}

void EventLoop::watch(int operation, int descriptor, std::uint32_t events, Handler* handler) const {
  epoll_event event{.events = events, .data = {.ptr = handler}};
  if (epoll_ctl(epoll_, operation, descriptor, &event) != 0) fail_system_call("watch a socket");
}

void EventLoop::run_once(std::int64_t deadline_ns) const {
  std::array<epoll_event, 256> events;
  const std::int64_t wait_ns = std::max<std::int64_t>(deadline_ns - now_ns(), 0);
  const timespec timeout{.tv_sec = wait_ns / kSecondNs, .tv_nsec = wait_ns % kSecondNs};
  const int count =
      epoll_pwait2(epoll_, events.data(), events.size(), deadline_ns == kNever ? nullptr : &timeout, nullptr);
  if (count < 0 && errno != EINTR) fail_system_call("wait with epoll_pwait2, which needs Linux 5.11");
  for (int i = 0; i < count; ++i) (*static_cast<Handler*>(events[i].data.ptr))(events[i].events);
}

TlsContext tls_client_context(const std::string& ca_file, const std::string& key_and_certificate_file) {
  if (ca_file.empty()) return nullptr;
  SSL_CTX* context = tls_context(TLS_client_method(), key_and_certificate_file);
  if (SSL_CTX_load_verify_file(context, ca_file.c_str()) != 1) fail("Failed to load a CA from " + ca_file);
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER, nullptr);
  return {context, SSL_CTX_free};
}

TlsContext tls_server_context(const std::string& key_and_certificate_file) {
  if (key_and_certificate_file.empty()) return nullptr;
  SSL_CTX* context = tls_context(TLS_server_method(), key_and_certificate_file);
  return {context, SSL_CTX_free};
}

int connect_to(const std::string& host, int port) {
  const sockaddr_in address = socket_address(host, port);
  for (const std::int64_t deadline_ns = now_ns() + 10 * kSecondNs;; usleep(10'000)) {
    const int client = socket(AF_INET, SOCK_STREAM, 0);
    if (client < 0) fail_system_call("create a socket");
    if (connect(client, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0) return client;
    if (errno != ECONNREFUSED || now_ns() > deadline_ns) {
      fail_system_call(fmt::format("connect to {}:{}", host, port));
    }
    ::close(client);
  }
}

int listen_on_loopback(int port) {
  const sockaddr_in address = socket_address("127.0.0.1", port);
  const int listener = socket(AF_INET, SOCK_STREAM, 0);
  enable_socket_option(listener, SOL_SOCKET, SO_REUSEADDR);
  if (bind(listener, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 ||
      listen(listener, SOMAXCONN) != 0) {
    fail_system_call(fmt::format("listen on port {}", port));
  }
  return listener;
}

Connection::Connection(const EventLoop& loop, int socket, Side side, SSL_CTX* tls, FrameHandler on_frame)
    : loop_(loop), socket_(socket), side_(side), on_frame_(std::move(on_frame)), input_(kInputBytesMin) {
  enable_socket_option(socket_, IPPROTO_TCP, TCP_NODELAY);
  if (tls != nullptr) {
    tls_ = SSL_new(tls);
    SSL_set_fd(tls_, socket_);
    // The floor sends several records in one system call, as a broker can.
    if (side == Side::kServer) {
      BIO* buffer = BIO_new(BIO_f_buffer());
      BIO_set_write_buffer_size(buffer, kInputBytesMin);
      SSL_set0_wbio(tls_, BIO_push(buffer, BIO_new_socket(socket_, BIO_NOCLOSE)));
    }
    // The handshake happens in the first reads and writes, so two nodes can connect to each other at once.
    side == Side::kServer ? SSL_set_accept_state(tls_) : SSL_set_connect_state(tls_);
  }
  fcntl(socket_, F_SETFL, O_NONBLOCK);
  on_events_ = [this](std::uint32_t events) {
    if ((events & EPOLLOUT) != 0) flush();
    if ((events & ~EPOLLOUT) != 0) receive();
  };
  loop_.watch(EPOLL_CTL_ADD, socket_, EPOLLIN, &on_events_);
}

Connection::~Connection() {
  close();
  SSL_free(tls_);
}

void Connection::close() {
  if (!is_closed()) ::close(std::exchange(socket_, -1));
}

std::size_t Connection::transferred(std::int64_t result) {
  if (result > 0) return static_cast<std::size_t>(result);
  if (tls_ != nullptr) {
    const int error = SSL_get_error(tls_, static_cast<int>(result));
    if (error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE) return 0;
  } else if (result < 0 && errno == EAGAIN) {
    return 0;
  }
  if (side_ == Side::kClient) {
    fail(tls_ != nullptr && SSL_is_init_finished(tls_) == 0 ? "The TLS handshake with the broker failed"
                                                            : "The broker closed a connection; see its log");
  }
  close();
  return 0;
}

void Connection::receive() {
  while (!is_closed()) {
    std::uint8_t* to = input_.data() + received_;
    const std::size_t space = input_.size() - received_;
    const std::size_t bytes = transferred(tls_ != nullptr ? SSL_read(tls_, to, static_cast<int>(space))
                                                          : recv(socket_, to, space, 0));
    received_ += bytes;
    deliver_frames();
    // epoll reports what remains in the socket, but not what OpenSSL has buffered.
    if (bytes == 0 || tls_ == nullptr || SSL_has_pending(tls_) == 0) return;
  }
}

void Connection::deliver_frames() {
  std::size_t at = 0;
  std::size_t size = 0;
  while (received_ - at >= kSizeBytes) {
    size = base::load_be<std::uint32_t>(&input_[at]);
    if (size > kFrameBytesMax)
      fail(fmt::format("Received a frame of {} bytes; is the peer using TLS?", size));
    if (received_ - at - kSizeBytes < size) break;
    on_frame_({input_.data() + at + kSizeBytes, size});
    at += kSizeBytes + size;
  }
  received_ -= at;
  if (at > 0) std::memmove(input_.data(), input_.data() + at, received_);
  // A buffer that barely fits a large frame receives little of the next one, so little has to be moved.
  if (input_.size() < kSizeBytes + size) input_.resize(kSizeBytes + size);
}

void Connection::write_frame(base::ByteSpan message, std::span<const kafka::RecordsPiece> pieces) {
  std::size_t size = message.size();
  for (const kafka::RecordsPiece& piece : pieces) size += piece.records.size();
  output_.write_uint32(static_cast<std::uint32_t>(size));
  std::size_t at = 0;
  for (const kafka::RecordsPiece& piece : pieces) {
    output_.write_bytes(message.subspan(at, piece.position - at));
    write_records(piece.records);
    at = piece.position;
  }
  output_.write_bytes(message.subspan(at));
}

void Connection::write_records(const kafka::RecordsRef& records) {
  if (!records.is_file()) return output_.write_bytes(records.bytes);
  const std::size_t at = output_.size();
  if (tls_ == nullptr) return file_ranges_.push_back({.position = at, .records = records});
  output_.bytes().resize(at + records.size());
  if (pread(records.descriptor, &output_.bytes()[at], records.size(), records.position) != records.length) {
    fail_system_call("read a log");
  }
}

bool Connection::send_some() {
  const std::size_t size = (file_ranges_.empty() ? output_.size() : file_ranges_.front().position) - sent_;
  if (size > 0) {
    const std::uint8_t* from = &output_.bytes()[sent_];
    const std::size_t bytes =
        transferred(tls_ != nullptr ? SSL_write(tls_, from, static_cast<int>(size))
                                    : send(socket_, from, size, file_ranges_.empty() ? 0 : MSG_MORE));
    sent_ += bytes;
    return bytes > 0;
  }
  kafka::RecordsRef& range = file_ranges_.front().records;
  const std::size_t bytes = transferred(sendfile(socket_, range.descriptor, &range.position, range.size()));
  range.length -= static_cast<std::int64_t>(bytes);
  if (range.length == 0) file_ranges_.pop_front();
  return bytes > 0;
}

void Connection::flush() {
  bool is_blocked = false;
  while (!is_closed() && !is_blocked && (sent_ < output_.size() || !file_ranges_.empty())) {
    is_blocked = !send_some();
  }
  if (tls_ != nullptr && !is_closed() && !is_blocked) is_blocked = BIO_flush(SSL_get_wbio(tls_)) != 1;
  // Dropping the sent bytes only when they are the larger part keeps the copying linear.
  if (sent_ > output_.size() / 2) {
    output_.bytes().erase(output_.bytes().begin(),
                          output_.bytes().begin() + static_cast<std::ptrdiff_t>(sent_));
    for (kafka::RecordsPiece& range : file_ranges_) range.position -= sent_;
    sent_ = 0;
  }
  if (!is_closed() && is_blocked != std::exchange(is_blocked_, is_blocked)) {
    loop_.watch(EPOLL_CTL_MOD, socket_, is_blocked ? EPOLLIN | EPOLLOUT : EPOLLIN, &on_events_);
  }
}

}  // namespace penstock::bench
