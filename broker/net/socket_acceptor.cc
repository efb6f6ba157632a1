#include "broker/net/socket_acceptor.h"

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include <fmt/core.h>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ip/v6_only.hpp>

#include "base/aio/turn_watch.h"
#include "base/net/socket_channel.h"

namespace penstock::net {

namespace {

namespace asio = boost::asio;
using asio::ip::tcp;

constexpr int kBacklog = 1024;
constexpr std::size_t kListenAddressesMax = 16;
// A port that the kernel has chosen for one address may be taken on another.
constexpr int kFreePortAttemptsMax = 8;

// Returns whether this machine lacks the address or its family. A link-local address without a scope is
// invalid.
bool is_unusable_address(const boost::system::error_code& code) {
  return code == asio::error::address_family_not_supported ||
         code == boost::system::errc::address_not_available || code == asio::error::invalid_argument ||
         code == asio::error::no_such_device;
}

enum class PortUse { kCheck, kListen };

boost::system::error_code open_socket(tcp::acceptor& socket, const tcp::endpoint& endpoint, bool is_v6_only,
                                      PortUse use) {
  boost::system::error_code code;
  socket.open(endpoint.protocol(), code);
  if (code) return code;
  if (endpoint.address().is_v6()) socket.set_option(asio::ip::v6_only(is_v6_only), code);
  socket.set_option(tcp::acceptor::reuse_address(true), code);
  // Without this, Asio blocks until the next connection after an aborted one.
  socket.set_option(tcp::acceptor::enable_connection_aborted(true), code);
  socket.bind(endpoint, code);
  if (!code) socket.non_blocking(true, code);
  if (!code && use == PortUse::kListen) socket.listen(kBacklog, code);
  return code;
}

class SocketAcceptor final : public Acceptor {
 public:
  SocketAcceptor(std::string host, std::uint16_t port, aio::AsioReactor& accepting,
                 std::vector<aio::AsioReactor*> reactors, std::shared_ptr<SocketBufferBudget> buffers)
      : host_(std::move(host)),
        port_(port),
        reactors_(std::move(reactors)),
        accepting_(accepting),
        buffers_(std::move(buffers)) {}
  ~SocketAcceptor() override { close(); }

  base::Result<> check_port() override { return open(PortUse::kCheck); }

  base::Result<> listen() override {
    TRY(open(PortUse::kListen));
    for (std::size_t i = 0; i < sockets_.size(); ++i)
      registries_->at(i).set_listener(sockets_[i].native_handle());
    return {};
  }

  // A connection is accepted only once its lane is known, so the sockets wait for readiness instead of
  // accepting.
  void accept(std::size_t lane, Accepted accepted) override {
    const auto shared = std::make_shared<Accepted>(std::move(accepted));
    waiting_ = shared;
    for (tcp::acceptor& socket : sockets_) {
      socket.async_wait(tcp::acceptor::wait_read,
                        [this, lane, shared](const boost::system::error_code& code) {
                          // The callback is empty if another socket was first, or if the acceptor was closed
                          // or destroyed.
                          if (code == asio::error::operation_aborted || !*shared) return;
                          const aio::Turn turn;
                          accept_ready(lane, std::exchange(*shared, nullptr));
                        });
    }
  }

  void close() override {
    for (SocketRegistry& registry : *registries_) registry.set_listener(-1);
    boost::system::error_code ignored;
    for (tcp::acceptor& socket : sockets_) socket.close(ignored);
    if (const auto waiting = waiting_.lock()) *waiting = nullptr;
  }

  void disconnect_all(bool keeps_spared) override {
    for (SocketRegistry& registry : *registries_) registry.disconnect_all(keeps_spared);
  }

  std::uint16_t port() const override {
    if (sockets_.empty()) return port_;
    boost::system::error_code code;
    const auto endpoint = sockets_.front().local_endpoint(code);
    return code ? port_ : endpoint.port();
  }

 private:
  using Registries = std::array<SocketRegistry, kListenAddressesMax>;

  base::Result<> open(PortUse use) {
    const std::string where = fmt::format("listen on {}:{}", host_.empty() ? "*" : host_, port_);
    boost::system::error_code code;
    // As in Kafka, whose JVM binds :: for it, 0.0.0.0 means every address of both families.
    if (host_.empty() || host_ == "0.0.0.0") {
      code = bind_all({asio::ip::address_v6::any()}, use);
      if (is_unusable_address(code)) code = bind_all({asio::ip::address_v4::any()}, use);
    } else {
      const std::set<asio::ip::address> addresses = resolve();
      if (addresses.empty())
        return base::fail(base::Errc::kInvalidArgument, fmt::format("{}: cannot resolve the host", where));
      for (int attempt = 0; attempt < kFreePortAttemptsMax; ++attempt) {
        code = bind_all(addresses, use);
        if (port_ != 0 || code != asio::error::address_in_use) break;
      }
    }
    if (code == asio::error::address_in_use) {
      return base::fail(
          base::Errc::kAlreadyExists,
          fmt::format(
              "{}: Address already in use; stop the process that uses the port, or configure another port",
              where));
    }
    if (code) return base::fail(base::Error::from_errno(code.value(), where));
    return {};
  }

  // The set orders IPv4 addresses first, which Java clients prefer.
  std::set<asio::ip::address> resolve() const {
    tcp::resolver resolver(accepting_.context());
    boost::system::error_code code;
    std::set<asio::ip::address> addresses;
    for (const auto& entry : resolver.resolve(host_, std::to_string(port_), tcp::resolver::passive, code))
      addresses.insert(entry.endpoint().address());
    return addresses;
  }

  // A port that is taken on any address is an error, because some clients would reach another process.
  boost::system::error_code bind_all(const std::set<asio::ip::address>& addresses, PortUse use) {
    boost::system::error_code code;
    for (const asio::ip::address& address : addresses) {
      if (sockets_.size() == kListenAddressesMax) break;
      tcp::acceptor socket(accepting_.context());
      code = open_socket(socket, {address, port()}, !sockets_.empty(), use);
      if (!code) {
        sockets_.push_back(std::move(socket));
      } else if (!is_unusable_address(code)) {
        sockets_.clear();
        break;
      }
    }
    return sockets_.empty() ? code : boost::system::error_code();
  }

  // The sockets take turns, so that a busy address cannot starve another.
  void accept_ready(std::size_t lane, Accepted accepted) {
    boost::system::error_code code;
    for (tcp::acceptor& socket : sockets_) socket.cancel(code);
    for (std::size_t tried = 0; tried < sockets_.size(); ++tried) {
      const std::size_t at = next_socket_++ % sockets_.size();
      tcp::socket socket = sockets_[at].accept(reactors_.at(lane)->context(), code);
      if (code == asio::error::would_block || code == asio::error::connection_aborted) continue;
      if (code) {
        accepted(base::fail(base::Error::from_errno(code.value(), "accept")));
      } else {
        accepted(std::make_unique<SocketChannel>(
            std::move(socket), std::shared_ptr<SocketRegistry>(registries_, &registries_->at(at)), buffers_));
      }
      return;
    }
    accept(lane, std::move(accepted));
  }

  const std::string host_;
  const std::uint16_t port_;
  const std::vector<aio::AsioReactor*> reactors_;
  aio::AsioReactor& accepting_;
  const std::shared_ptr<SocketBufferBudget> buffers_;
  // Each socket has the registry at its index. The array has a fixed size, because other threads iterate over
  // it.
  const std::shared_ptr<Registries> registries_ = std::make_shared<Registries>();
  std::vector<tcp::acceptor> sockets_;
  std::size_t next_socket_ = 0;
  std::weak_ptr<Accepted> waiting_;  // The pending waits own the callback.
};

}  // namespace

std::unique_ptr<Acceptor> make_socket_acceptor(std::string host, std::uint16_t port,
                                               std::vector<aio::AsioReactor*> reactors,
                                               aio::AsioReactor* accepting,
                                               std::shared_ptr<SocketBufferBudget> buffers) {
  if (accepting == nullptr) accepting = reactors.front();
  return std::make_unique<SocketAcceptor>(std::move(host), port, *accepting, std::move(reactors),
                                          std::move(buffers));
}

}  // namespace penstock::net
