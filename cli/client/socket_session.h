// As session.h, for a command that makes its own connections.
//
// Threads: blocks the calling thread, which becomes the reactor's.
#pragma once

#include <functional>

#include "base/aio/reactor.h"
#include "base/aio/transport.h"
#include "base/random.h"

namespace penstock::cli {

using SocketTask =
    std::function<aio::Task<int>(aio::Reactor& reactor, aio::Transport& sockets, base::Random& random)>;
int run_with_sockets(const SocketTask& task);

}  // namespace penstock::cli
