// An IPv4 or IPv6 address, or a range of them in CIDR notation.
//
// Threads: a value. Source: RFC 4632, RFC 4291.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/bytes.h"

namespace penstock::security {

class AddressRange {
 public:
  // "10.1.2.3", "10.0.0.0/8", "2001:db8::/32". nullopt for all else: no name is looked up, and IPv4 is not
  // written as IPv6.
  static std::optional<AddressRange> parse(std::string_view text);

  // Never one of the other family.
  bool contains(const AddressRange& other) const;
  friend auto operator<=>(const AddressRange&, const AddressRange&) = default;

 private:
  std::array<std::uint8_t, 16> bytes_{};
  unsigned bits_ = 0;  // So many of the first count.
  bool is_v6_ = false;
};

// Of 4 or 16 bytes; nullopt for others.
std::optional<std::string> address_text(base::ByteSpan bytes);

}  // namespace penstock::security
