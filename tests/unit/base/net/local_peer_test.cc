#include "base/net/local_peer.h"

#include <gtest/gtest.h>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>

namespace penstock::net::local_peer_test {
namespace {

using boost::asio::ip::make_address;
using boost::asio::ip::tcp;

struct LocalPeer : ::testing::Test {
  boost::asio::io_context context;
  tcp::acceptor acceptor{context, {make_address("127.0.0.2"), 0}};
  tcp::socket client{context};
};

TEST_F(LocalPeer, IsTheOwnerOnlyWhileItsSocketIsOpen) {
  client.connect(acceptor.local_endpoint());
  tcp::socket served = acceptor.accept();
  const ConnectionEnds ends = ends_of_socket(served.native_handle());
  EXPECT_EQ(ends.peer_port, client.local_endpoint().port());
  EXPECT_TRUE(check_peer_is_owner(ends));
  // The kernel lists a closed socket as root's, whoever has sent a request through it.
  client.close();
  EXPECT_FALSE(check_peer_is_owner(ends));
}

TEST_F(LocalPeer, OfAnUnconnectedSocketIsNotTheOwner) {
  const auto checked = check_peer_is_owner(ends_of_socket(acceptor.native_handle()));
  ASSERT_FALSE(checked);
  EXPECT_EQ(checked.error().code(), base::Errc::kPermissionDenied);
}

}  // namespace
}  // namespace penstock::net::local_peer_test
