#include "kafka/client/endpoint.h"

#include <charconv>
#include <optional>

#include <fmt/format.h>

#include "base/config_text.h"
#include "base/text.h"

namespace penstock::kafka {

using base::Errc;
using base::fail;
using base::Result;

namespace {

std::optional<std::uint16_t> parse_port(std::string_view text) {
  std::uint16_t port = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), port);
  if (error != std::errc() || end != text.data() + text.size() || port == 0) return std::nullopt;
  return port;
}

Result<Endpoint> parse_one(std::string_view text, std::uint16_t default_port) {
  Endpoint endpoint;
  endpoint.port = default_port;
  // Kafka's clients ignore a listener name in front of the address: "PLAINTEXT://localhost:9092".
  if (const std::size_t scheme = text.find("://"); scheme != std::string_view::npos)
    text.remove_prefix(scheme + 3);
  std::string_view port;
  if (text.starts_with('[')) {
    const std::size_t close = text.find(']');
    if (close == std::string_view::npos)
      return fail(Errc::kInvalidArgument, fmt::format("missing ']' in address '{}'", text));
    endpoint.host = text.substr(1, close - 1);
    port = text.substr(close + 1);
  } else {
    const std::size_t colon = text.rfind(':');
    endpoint.host = text.substr(0, colon);
    port = colon == std::string_view::npos ? std::string_view() : text.substr(colon);
  }
  if (!port.empty()) {
    const auto number = port.starts_with(':') ? parse_port(port.substr(1)) : std::nullopt;
    if (!number) return fail(Errc::kInvalidArgument, fmt::format("invalid port in address '{}'", text));
    endpoint.port = *number;
  }
  if (endpoint.host.empty())
    return fail(Errc::kInvalidArgument, fmt::format("missing host in address '{}'", text));
  return endpoint;
}

}  // namespace

std::string Endpoint::to_string() const {
  return host.find(':') == std::string::npos ? fmt::format("{}:{}", host, port)
                                             : fmt::format("[{}]:{}", host, port);
}

Result<std::vector<Endpoint>> parse_endpoints(std::string_view text, std::uint16_t default_port) {
  std::vector<Endpoint> endpoints;
  for (const std::string_view entry : base::split(text, ',')) {
    TRY_ASSIGN(Endpoint endpoint, parse_one(base::trim_config_value(entry), default_port));
    endpoints.push_back(std::move(endpoint));
  }
  return endpoints;
}

}  // namespace penstock::kafka
