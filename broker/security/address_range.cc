#include "broker/security/address_range.h"

#include <arpa/inet.h>

#include <algorithm>
#include <charconv>
#include <cstring>

namespace penstock::security {

namespace {

std::optional<unsigned> number(std::string_view text, unsigned most) {
  unsigned value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || end != text.data() + text.size() || value > most) return std::nullopt;
  return value;
}

// Not inet_pton: Kafka's controllers also store ranges with leading zeros.
bool read_v4(std::string_view text, std::uint8_t* bytes) {
  for (int i = 0; i < 4; ++i) {
    const std::size_t end = i < 3 ? text.find('.') : text.size();
    const auto part = end <= 3 ? number(text.substr(0, end), 255) : std::nullopt;
    if (!part) return false;
    bytes[i] = static_cast<std::uint8_t>(*part);
    if (i < 3) text.remove_prefix(end + 1);
  }
  return true;
}

bool read_v6(std::string_view text, std::uint8_t* bytes) {
  if (text.starts_with('[') && text.ends_with(']')) text = text.substr(1, text.size() - 2);
  const std::string without_zone(text.substr(0, text.find('%')));
  in6_addr address{};
  if (text.contains('\0') || ::inet_pton(AF_INET6, without_zone.c_str(), &address) != 1) return false;
  std::memcpy(bytes, &address, sizeof address);
  return !IN6_IS_ADDR_V4MAPPED(&address);
}

}  // namespace

std::optional<AddressRange> AddressRange::parse(std::string_view text) {
  AddressRange range;
  const std::size_t slash = text.find('/');
  const std::string_view address = text.substr(0, slash);
  range.is_v6_ = address.contains(':');
  if (!(range.is_v6_ ? read_v6 : read_v4)(address, range.bytes_.data())) return std::nullopt;
  const unsigned all = range.is_v6_ ? 128 : 32;
  const auto bits = slash == std::string_view::npos ? all : number(text.substr(slash + 1), all);
  if (!bits) return std::nullopt;
  range.bits_ = *bits;
  return range;
}

bool AddressRange::contains(const AddressRange& other) const {
  if (is_v6_ != other.is_v6_ || other.bits_ < bits_) return false;
  const unsigned whole = bits_ / 8;
  const unsigned rest = bits_ % 8;
  return std::equal(bytes_.begin(), bytes_.begin() + whole, other.bytes_.begin()) &&
         (rest == 0 || (bytes_[whole] ^ other.bytes_[whole]) >> (8 - rest) == 0);
}

std::optional<std::string> address_text(base::ByteSpan bytes) {
  if (bytes.size() != 4 && bytes.size() != 16) return std::nullopt;
  char text[INET6_ADDRSTRLEN] = {};
  ::inet_ntop(bytes.size() == 4 ? AF_INET : AF_INET6, bytes.data(), text, sizeof text);
  return text;
}

}  // namespace penstock::security
