#include "cli/console/bearer.h"

#include <algorithm>
#include <cctype>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/base64.h"
#include "base/json_depth.h"
#include "base/text.h"
#include "cli/console/calls.h"

namespace penstock::console {

namespace {

constexpr std::size_t kBearerBytesMax = 32 << 10;
constexpr int kClaimsDepthMax = 16;
constexpr double kExpiresSecondsMax = 1e12;

}  // namespace

base::Result<Bearer> read_bearer(const std::string& token) {
  const auto is_of_token = [](unsigned char c) {
    return std::isalnum(c) != 0 || std::string_view("-._~+/=").contains(static_cast<char>(c));
  };
  if (token.empty() || token.size() > kBearerBytesMax || !std::ranges::all_of(token, is_of_token))
    return base::fail(base::Errc::kInvalidArgument,
                      "The token is empty, is too long or contains invalid characters.");
  const auto parts = base::split(token, '.');
  const std::string payload = base::decode_base64url(parts.size() > 1 ? parts[1] : "").value_or("");
  Json claims;
  if (!base::is_json_deeper_than(payload, kClaimsDepthMax)) claims = Json::parse(payload, nullptr, false);
  if (!claims.is_object()) claims = Json::object();
  Bearer bearer{text_in(claims, "sub").value_or(""), {}};
  if (bearer.user.empty())
    bearer.user = fmt::format("token {:08x}", static_cast<std::uint32_t>(std::hash<std::string>()(token)));
  if (const Json& expires = value_in(claims, "exp"); expires.is_number())
    bearer.expires_ms =
        static_cast<std::int64_t>(std::clamp(expires.get<double>(), 0.0, kExpiresSecondsMax) * 1000);
  return bearer;
}

}  // namespace penstock::console
