#include "base/net/local_peer.h"

#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <bit>
#include <fstream>
#include <optional>
#include <sstream>

#include <fmt/format.h>
#include <boost/asio/ip/tcp.hpp>

namespace penstock::net {
namespace {

namespace ip = boost::asio::ip;

// A socket for both address families shows an IPv4 address in its IPv6 form.
std::optional<ip::address_v6> as_ipv6(const std::string& text) {
  boost::system::error_code code;
  const ip::address address = ip::make_address(text, code);
  if (code) return std::nullopt;
  return address.is_v6() ? address.to_v6() : ip::make_address_v6(ip::v4_mapped, address.to_v4());
}

// The kernel prints an address as 32-bit words in the machine's byte order.
std::string table_form(const ip::address_v6& address, std::uint16_t port, bool is_ipv4) {
  const auto words = std::bit_cast<std::array<std::uint32_t, 4>>(address.to_bytes());
  if (is_ipv4) return fmt::format("{:08X}:{:04X}", words.back(), port);
  return fmt::format("{:08X}:{:04X}", fmt::join(words, ""), port);
}

std::optional<uid_t> find_in_table(const char* path, const std::string& addresses) {
  std::ifstream table(path);
  for (std::string line; std::getline(table, line);) {
    const std::size_t at = line.find(addresses);
    if (at == std::string::npos) continue;
    std::istringstream fields(line.substr(at + addresses.size()));
    std::string skipped;
    uid_t user = 0;
    std::uint64_t inode = 0;
    // The columns are the state, the queues, the timer, the retransmits, the user, the probes and the inode.
    fields >> skipped >> skipped >> skipped >> skipped >> user >> skipped >> inode;
    // A socket that its process has closed has no inode, and is listed as root's.
    if (fields && inode != 0) return user;
  }
  return std::nullopt;
}

std::optional<uid_t> find_user_of_peer(const ConnectionEnds& ends) {
  const auto local = as_ipv6(ends.local_address);
  const auto peer = as_ipv6(ends.peer_address);
  if (!local || !peer) return std::nullopt;
  const auto addresses = [&](bool is_ipv4) {
    return fmt::format(": {} {} ", table_form(*peer, ends.peer_port, is_ipv4),
                       table_form(*local, ends.local_port, is_ipv4));
  };
  if (peer->is_v4_mapped()) {
    if (const auto user = find_in_table("/proc/self/net/tcp", addresses(true))) return user;
  }
  return find_in_table("/proc/self/net/tcp6", addresses(false));
}

}  // namespace

ConnectionEnds ends_of_socket(int descriptor) {
  ip::tcp::endpoint local;
  ip::tcp::endpoint peer;
  auto local_size = static_cast<socklen_t>(local.capacity());
  auto peer_size = static_cast<socklen_t>(peer.capacity());
  if (::getsockname(descriptor, local.data(), &local_size) != 0 ||
      ::getpeername(descriptor, peer.data(), &peer_size) != 0)
    return {};
  return {local.address().to_string(), local.port(), peer.address().to_string(), peer.port()};
}

base::Result<> check_peer_is_owner(const ConnectionEnds& ends) {
  const std::optional<uid_t> user = find_user_of_peer(ends);
  const uid_t owner = ::geteuid();
  if (user && (*user == owner || *user == 0)) return {};
  return base::fail(
      base::Errc::kPermissionDenied,
      fmt::format("only its owner (UID {}) and root may connect, but this connection is from {}", owner,
                  user ? fmt::format("UID {}", *user) : "an unknown user"));
}

}  // namespace penstock::net
