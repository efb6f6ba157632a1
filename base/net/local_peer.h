// Finds the user on this machine that a TCP connection comes from, so that a loopback port can serve only its
// owner without a token.
//
// Threads: any. The lookup reads the kernel's table of sockets, so it takes longer the more there are.
// Source: /proc/net/tcp and /proc/net/tcp6 in proc_net(5).
#pragma once

#include <cstdint>
#include <string>

#include "base/error.h"

namespace penstock::net {

struct ConnectionEnds {
  std::string local_address{};
  std::uint16_t local_port = 0;
  std::string peer_address{};
  std::uint16_t peer_port = 0;
};

// Returns empty addresses if the socket is no longer connected.
ConnectionEnds ends_of_socket(int descriptor);

// Succeeds if the peer's socket belongs to this process's user or to root.
// ERRORS: kPermissionDenied, also if no process in this network namespace has that socket open.
base::Result<> check_peer_is_owner(const ConnectionEnds& ends);

}  // namespace penstock::net
