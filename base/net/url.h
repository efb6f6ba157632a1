// The URL of a proxy, or of a server that may be behind one.
//
// This header is plain C++20, because the adapter of cpprestsdk includes it.
// Threads: pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace penstock::net {

struct Url {
  std::string scheme;     // "http", "https", "socks5" or "socks5h".
  std::string user_info;  // "user:password", percent-decoded. Empty if the URL has none.
  std::string host;       // In lower case. An IPv6 address has no brackets.
  std::uint16_t port = 0;
  std::string path;  // Percent-encoded, without a trailing slash.
  // These are the host and port, and everything after them, as they were written.
  std::string written_authority{};
  std::string target{};

  bool is_ipv6() const { return host.find(':') != std::string::npos; }
  bool is_socks() const { return scheme.starts_with("socks"); }
  // Returns "host:port" or "[fd00::1]:port".
  std::string authority() const;
};

// Applies the scheme's default port.
std::optional<Url> parse_url(std::string_view text);

// Returns the 4 or 16 bytes of an IP address, or an empty string for a host name.
std::string ip_address_bytes(std::string_view host);
bool is_loopback(std::string_view host);

}  // namespace penstock::net
