// Parses the base URL of a service.
//
// Threads: a pure function.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/net/http_client.h"

namespace penstock::rest {

inline constexpr std::string_view kEndpointForm = "http://host[:port][/path] or https://host[:port][/path]";

// Returns nothing unless the text has kEndpointForm.
std::optional<net::HttpUrl> parse_endpoint(const std::string& text);

}  // namespace penstock::rest
