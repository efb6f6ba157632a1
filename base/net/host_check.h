// Whose requests a port on loopback answers: whoever asks for this machine by a name that no other machine
// can have.
//
// A web page may give its own name an address of this machine ("DNS rebinding"); the browser then sends the
// page's requests here, with that name in Host. "127.evil.com" is such a name, "127.0.0.1" is not.
//
// Threads: pure functions.
#pragma once

#include <string_view>

namespace penstock::net {

// Whether a Host header is "localhost", an address of 127.0.0.0/8 in four numbers, or "[::1]", with or
// without a port.
bool is_loopback_host(std::string_view host);

}  // namespace penstock::net
