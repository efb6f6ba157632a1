// An Acceptor of plain TCP over Boost.Asio.
//
// Threads: the first of `reactors`, which outlive it.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/aio/asio_reactor.h"
#include "base/net/socket_buffers.h"
#include "broker/net/acceptor.h"

namespace penstock::net {

// An empty host means every address. A host name means those of its addresses that this machine has, up
// to 16. `reactors` is not empty.
std::unique_ptr<Acceptor> make_socket_acceptor(std::string host, std::uint16_t port,
                                               std::vector<aio::AsioReactor*> reactors,
                                               aio::AsioReactor* accepting = nullptr,
                                               std::shared_ptr<SocketBufferBudget> buffers = nullptr);

}  // namespace penstock::net
