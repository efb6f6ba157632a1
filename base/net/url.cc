#include "base/net/url.h"

#include <arpa/inet.h>

#include <cctype>

#include <fmt/core.h>
#include <re2/re2.h>

#include "base/percent_decode.h"
#include "base/text.h"

namespace penstock::net {
namespace {

bool is_alphanumeric_or(char c, std::string_view others) {
  return std::isalnum(static_cast<unsigned char>(c)) != 0 || others.contains(c);
}

}  // namespace

std::string Url::authority() const {
  return is_ipv6() ? fmt::format("[{}]:{}", host.substr(0, host.find('%')), port)
                   : fmt::format("{}:{}", host, port);
}

std::optional<Url> parse_url(std::string_view text) {
  // The groups are the scheme, the user, the authority with its IPv6 address or name and its port, and the
  // target.
  static const RE2 kUrl(
      R"((?is)(https?|socks5h?)://(?:([^/?#]*)@)?((?:\[([\w.:%-]{1,255})\]|([\w.-]{1,255}))(?::(\d*))?)([/?#].*)?)",
      RE2::Latin1);
  Url url;
  std::string user;
  std::string address;
  std::string port;
  if (!RE2::FullMatch({text.data(), text.size()}, kUrl, &url.scheme, &user, &url.written_authority, &address,
                      &url.host, &port, &url.target))
    return std::nullopt;
  url.scheme = base::to_lower(url.scheme);
  url.host = base::to_lower(address.empty() ? url.host : base::percent_decode(address).value_or(""));
  if (!address.empty() &&
      (!url.is_ipv6() || ip_address_bytes(url.host).empty() || !RE2::FullMatch(url.host, R"([\w.:%-]+)")))
    return std::nullopt;
  if (port.empty()) port = url.is_socks() ? "1080" : url.scheme == "https" ? "443" : "80";
  if (!RE2::FullMatch(port, R"((\d+))", &url.port) || url.port == 0) return std::nullopt;
  const std::string path = url.target.substr(0, url.target.find_first_of("?#"));
  if (!base::percent_decode(path)) return std::nullopt;
  for (const char c : path) {
    url.path += is_alphanumeric_or(c, "-._~!$&'()*+,;=:@/%")
                    ? std::string(1, c)
                    : fmt::format("%{:02X}", static_cast<std::uint8_t>(c));
  }
  while (url.path.ends_with('/')) url.path.pop_back();
  const auto user_info = base::percent_decode(user);
  if (!user_info) return std::nullopt;
  if (!user.empty()) url.user_info = user_info->contains(':') ? *user_info : *user_info + ":";
  return url;
}

std::string ip_address_bytes(std::string_view host) {
  char bytes[16];
  if (::inet_pton(AF_INET, std::string(host).c_str(), bytes) == 1) return {bytes, 4};
  if (::inet_pton(AF_INET6, std::string(host.substr(0, host.find('%'))).c_str(), bytes) != 1) return {};
  const std::string address(bytes, sizeof bytes);
  const bool is_mapped_ipv4 = address.starts_with(std::string(10, '\0') + "\xff\xff");
  return is_mapped_ipv4 ? address.substr(12) : address;
}

bool is_loopback(std::string_view host) {
  const std::string address = ip_address_bytes(host);
  return host == "localhost" || (address.size() == 4 && address[0] == 127) ||
         address == ip_address_bytes("::1");
}

}  // namespace penstock::net
