// A range of IPv4 or IPv6 addresses in CIDR notation.
//
// Threads: values. Source: RFC 4632, RFC 4291.
#pragma once

#include <array>
#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace penstock::resources {

// In sort order, a range comes directly before the ranges that it contains.
class Cidr {
 public:
  // Clears the address bits after the prefix. Returns nullopt if the prefix length is missing, and for an
  // IPv4 range that is written as IPv6.
  static std::optional<Cidr> parse(std::string_view text);

  std::string to_string() const;
  int prefix_bits() const { return prefix_bits_; }
  bool contains(const Cidr& other) const;
  // Returns the range of which this one is a half. REQUIRES: prefix_bits() > 0.
  Cidr parent() const { return with_prefix(prefix_bits_ - 1); }
  // Returns the other half of parent(). REQUIRES: prefix_bits() > 0.
  Cidr sibling() const;

  friend auto operator<=>(const Cidr&, const Cidr&) = default;

 private:
  Cidr with_prefix(int bits) const;

  bool is_ipv6_ = false;
  std::array<std::uint8_t, 16> bytes_{};
  int prefix_bits_ = 0;
};

}  // namespace penstock::resources
