#include "operator/resources/values/cidr.h"

#include <arpa/inet.h>

#include <algorithm>
#include <charconv>
#include <cstring>

namespace penstock::resources {

std::optional<Cidr> Cidr::parse(std::string_view text) {
  const std::size_t slash = text.find('/');
  if (slash == std::string_view::npos || text.contains('\0')) return std::nullopt;
  const std::string address(text.substr(0, slash));
  Cidr cidr;
  cidr.is_ipv6_ = address.contains(':');
  in6_addr parsed{};
  if (::inet_pton(cidr.is_ipv6_ ? AF_INET6 : AF_INET, address.c_str(), &parsed) != 1) return std::nullopt;
  if (cidr.is_ipv6_ && IN6_IS_ADDR_V4MAPPED(&parsed)) return std::nullopt;
  std::memcpy(cidr.bytes_.data(), &parsed, sizeof parsed);
  std::uint8_t bits = 0;
  const auto [end, error] = std::from_chars(text.data() + slash + 1, text.data() + text.size(), bits);
  if (error != std::errc() || end != text.data() + text.size() || bits > (cidr.is_ipv6_ ? 128 : 32))
    return std::nullopt;
  return cidr.with_prefix(bits);
}

std::string Cidr::to_string() const {
  char address[INET6_ADDRSTRLEN] = {};
  ::inet_ntop(is_ipv6_ ? AF_INET6 : AF_INET, bytes_.data(), address, sizeof address);
  return std::string(address) + "/" + std::to_string(prefix_bits_);
}

bool Cidr::contains(const Cidr& other) const {
  return other.prefix_bits_ >= prefix_bits_ && other.with_prefix(prefix_bits_) == *this;
}

Cidr Cidr::sibling() const {
  const auto last_bit = static_cast<std::size_t>(prefix_bits_ - 1);
  Cidr other = *this;
  other.bytes_[last_bit / 8] ^= static_cast<std::uint8_t>(0x80 >> (last_bit % 8));
  return other;
}

Cidr Cidr::with_prefix(int bits) const {
  Cidr cidr = *this;
  cidr.prefix_bits_ = bits;
  for (std::uint8_t& byte : cidr.bytes_) {
    byte &= static_cast<std::uint8_t>(0xff00 >> std::clamp(bits, 0, 8));
    bits -= 8;
  }
  return cidr;
}

}  // namespace penstock::resources
