#include "broker/net/socket_acceptor.h"

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

namespace penstock::net::socket_acceptor_test {
namespace {

bool can_connect(std::uint16_t port) {
  const int client = ::socket(AF_INET, SOCK_STREAM, 0);
  const sockaddr_in address{
      .sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}, .sin_zero = {}};
  const int result = ::connect(client, reinterpret_cast<const sockaddr*>(&address), sizeof address);
  ::close(client);
  return result == 0;
}

struct SocketAcceptorTest : ::testing::Test {
  std::unique_ptr<Acceptor> acceptor(std::uint16_t port) {
    return make_socket_acceptor("127.0.0.1", port, {&reactor});
  }

  base::SystemClock clock;
  aio::BlockingPool pool{1};
  aio::AsioReactor reactor{clock, pool};
};

TEST_F(SocketAcceptorTest, RefusesClientsWhileItChecksItsPort) {
  const auto checking = acceptor(0);
  ASSERT_TRUE(checking->check_port());
  EXPECT_FALSE(can_connect(checking->port()));
}

TEST_F(SocketAcceptorTest, CheckFailsForAPortThatIsInUse) {
  const auto listening = acceptor(0);
  ASSERT_TRUE(listening->listen());
  EXPECT_TRUE(can_connect(listening->port()));
  const auto checked = acceptor(listening->port())->check_port();
  ASSERT_FALSE(checked);
  EXPECT_EQ(checked.error().code(), base::Errc::kAlreadyExists);
}

}  // namespace
}  // namespace penstock::net::socket_acceptor_test
