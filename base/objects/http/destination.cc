#include "base/objects/http/destination.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>
#include <re2/re2.h>

#include "base/percent_decode.h"
#include "base/text.h"

namespace penstock::objects::http {

namespace {

// The location is left out, because its query may contain a credential.
std::unexpected<StoreError> bad_redirect(std::string_view why) {
  return store_failure(Fault::kInvalidRequest, fmt::format("HTTP 307 was not followed: {}", why));
}

}  // namespace

StoreResult<Destination> redirected(const Destination& from, std::string_view key,
                                    std::string_view location) {
  static const RE2 kParameterName(R"([\w.~-]+)");
  net::HttpUrl requested = from.server;
  requested.target = rest::encode_path(from.path);
  const auto url = net::resolve_redirect(requested, location);
  if (!url) return bad_redirect(url.error().what());
  const std::size_t query_at = std::min(url->target.find('?'), url->target.size());
  const auto path = base::percent_decode(url->target.substr(0, query_at));
  // The response for another object, or for a login page, must not count as the response for this one.
  if (!path || (!key.empty() && !path->ends_with(fmt::format("/{}", key))))
    return bad_redirect("the Location header names another object");
  Destination to{*url, *path, from.query};
  for (const std::string& parameter : base::split_words(url->target.substr(query_at), "?&")) {
    const std::size_t equals = parameter.find('=');
    const std::string name = parameter.substr(0, equals);
    const auto value = base::percent_decode(equals == std::string::npos ? "" : parameter.substr(equals + 1));
    if (!value || !RE2::FullMatch(name, kParameterName))
      return bad_redirect("the Location header has an invalid query");
    to.query.try_emplace(name, *value);
  }
  return to;
}

}  // namespace penstock::objects::http
