#include "base/rest/endpoint.h"

#include <re2/re2.h>

#include "base/percent_decode.h"

namespace penstock::rest {

// Proxies and servers normalize empty and dot segments, which would invalidate the signature.
std::optional<net::HttpUrl> parse_endpoint(const std::string& text) {
  static const RE2 kPath(R"((/[!-.0-~]+)*/?)");
  static const RE2 kDotSegment(R"(/\.\.?(/|$))");
  auto url = net::parse_http_url(text);
  if (!url || url->target.find_first_of("?#") != std::string::npos) return std::nullopt;
  const auto path = base::percent_decode(url->target);
  if (!path || !RE2::FullMatch(*path, kPath) || RE2::PartialMatch(*path, kDotSegment)) return std::nullopt;
  return std::move(*url);
}

}  // namespace penstock::rest
