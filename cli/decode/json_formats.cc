#include "cli/decode/json_formats.h"

#include <arpa/inet.h>

#include <utility>

#include <re2/re2.h>

#include "cli/decode/logical_values.h"

namespace penstock::decode {
namespace {

// The parsers accept more spellings than RFC 3339 does.
bool is_strict_time(const std::string& text) {
  static const RE2 kZoned(R"(\S+([Zz]|[+-]\d\d:\d\d))");
  return RE2::FullMatch(text, kZoned);
}

template <int kFamily>
bool is_ip_address(const std::string& text) {
  in6_addr address{};
  return !text.contains('\0') && ::inet_pton(kFamily, text.c_str(), &address) == 1;
}

bool is_host_name(const std::string& text) {
  static const RE2 kLabels(R"(([[:alnum:]]([[:alnum:]-]{0,61}[[:alnum:]])?\.)+)");
  return text.size() <= 253 && RE2::FullMatch(text + ".", kLabels);
}

bool is_email_address(const std::string& text) {
  static const RE2 kAddress(
      R"re((?:[\w!#$%&'*+/=?^`{|}~-]+(?:\.[\w!#$%&'*+/=?^`{|}~-]+)*|"(?:[^"\\]|\\.)*")@(.+))re");
  std::string host;
  if (!RE2::FullMatch(text, kAddress, &host)) return false;
  if (!host.starts_with('[') || !host.ends_with(']')) return is_host_name(host);
  host.pop_back();
  return host.starts_with("[IPv6:") ? is_ip_address<AF_INET6>(host.substr(6))
                                    : is_ip_address<AF_INET>(host.substr(1));
}

bool is_absolute_uri(const std::string& text) {
  static const RE2 kUri(R"([[:alpha:]][[:alnum:]+.-]*:([\w.~:/?#\[\]@!$&'()*+,;=-]|%[[:xdigit:]]{2})*)");
  return RE2::FullMatch(text, kUri);
}

constexpr std::pair<std::string_view, FormatCheck> kFormatChecks[] = {
    {"date", [](const std::string& text) { return parse_date(text).has_value(); }},
    {"time", [](const std::string& text) { return parse_time_of_day(text) && is_strict_time(text); }},
    {"date-time", [](const std::string& text) { return parse_timestamp(text) && is_strict_time(text); }},
    {"uuid", [](const std::string& text) { return parse_uuid(text).has_value(); }},
    {"ipv4", is_ip_address<AF_INET>},
    {"ipv6", is_ip_address<AF_INET6>},
    {"hostname", is_host_name},
    {"email", is_email_address},
    {"uri", is_absolute_uri},
};

}  // namespace

FormatCheck find_format_check(std::string_view format) {
  for (const auto& [name, check] : kFormatChecks) {
    if (name == format) return check;
  }
  return nullptr;
}

}  // namespace penstock::decode
