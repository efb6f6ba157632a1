#include "base/net/host_check.h"

#include <algorithm>
#include <string>

#include <boost/asio/ip/address.hpp>

namespace penstock::net {
namespace {

bool has_only(std::string_view text, std::string_view letters) {
  return !text.empty() && text.find_first_not_of(letters) == std::string_view::npos;
}

bool is_localhost(std::string_view name) {
  constexpr std::string_view kName = "localhost";
  return std::equal(name.begin(), name.end(), kName.begin(), kName.end(),
                    [](char given, char wanted) { return (given | 0x20) == wanted; });
}

}  // namespace

bool is_loopback_host(std::string_view host) {
  const std::size_t colon = host.find(':', host.starts_with('[') ? host.find(']') : 0);
  if (colon != std::string_view::npos && !has_only(host.substr(colon + 1), "0123456789")) return false;
  const std::string name(host.substr(0, colon));
  if (is_localhost(name)) return true;
  boost::system::error_code code;
  if (name.starts_with('[') && name.ends_with(']')) {
    const std::string inner = name.substr(1, name.size() - 2);
    return has_only(inner, "0123456789abcdefABCDEF:") &&
           boost::asio::ip::make_address_v6(inner, code).is_loopback();
  }
  // Four decimal numbers: "127.1" and "0x7f.0.0.1" are names to some.
  return has_only(name, "0123456789.") && boost::asio::ip::make_address_v4(name, code).is_loopback();
}

}  // namespace penstock::net
