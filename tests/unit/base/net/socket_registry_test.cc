// Tests that a broker's clients see a reset when it disconnects them.
#include "base/net/socket_registry.h"

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>

#include <gtest/gtest.h>

namespace penstock::net::socket_registry_test {
namespace {

TEST(SocketRegistry, ResetsAcceptedConnectionsAndThoseInTheBacklog) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  auto* generic = reinterpret_cast<sockaddr*>(&address);
  socklen_t size = sizeof address;
  const int listener = ::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
  ASSERT_EQ(::bind(listener, generic, size), 0);
  ASSERT_EQ(::listen(listener, 2), 0);
  ASSERT_EQ(::getsockname(listener, generic, &size), 0);
  const int clients[] = {::socket(AF_INET, SOCK_STREAM, 0), ::socket(AF_INET, SOCK_STREAM, 0)};
  for (const int client : clients) ASSERT_EQ(::connect(client, generic, size), 0);
  const int accepted = ::accept(listener, nullptr, nullptr);
  ASSERT_GE(accepted, 0);

  SocketRegistry registry;
  registry.set_listener(listener);
  registry.add(accepted);
  registry.disconnect_all(false);
  for (const int end : {clients[0], clients[1], accepted}) {
    char byte = 0;
    EXPECT_EQ(::read(end, &byte, 1), -1);
    EXPECT_EQ(errno, ECONNRESET);
    ::close(end);
  }
  ::close(listener);
}

}  // namespace
}  // namespace penstock::net::socket_registry_test
