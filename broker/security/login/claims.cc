#include "broker/security/login/claims.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "base/json_depth.h"
#include "base/text.h"

namespace penstock::security {
namespace {

using nlohmann::json;

const json& member_or_null(const json& object, std::string_view name) {
  static const json kNull;
  const auto found = object.find(std::string(name));
  return found == object.end() ? kNull : *found;
}

// Returns null if the claim is missing. The literal name comes first, because Kafka knows no paths.
const json& find_claim(const json& claims, std::string_view name) {
  const json& literal = member_or_null(claims, name);
  if (!literal.is_null() || name.empty()) return literal;
  const json* value = &claims;
  while (!name.empty()) {
    const std::size_t end = name.find(']');
    if (!name.starts_with('[') || end == std::string_view::npos) return literal;
    value = &member_or_null(*value, base::trim(name.substr(1, end - 1), "'"));
    name = base::trim_start(name.substr(end + 1), ".");
  }
  return *value;
}

// RFC 7519 requires sub to be a string. Other claims may hold a numeric user ID.
std::string user_name_in(const json& claims, const std::string& claim) {
  const json& value = find_claim(claims, claim);
  if (value.is_string()) return value.get<std::string>();
  return value.is_number_integer() && claim != "sub" ? value.dump() : "";
}

bool has_required_claim(const json& claims, const RequiredClaim& required) {
  const json& value = find_claim(claims, required.claim);
  if (required.values.empty()) return !value.is_null();
  const auto is_accepted = [&required](const json& one) {
    return !one.is_null() && one.is_primitive() &&
           std::ranges::count(required.values, one.is_string() ? one.get<std::string>() : one.dump()) > 0;
  };
  return value.is_array() ? std::ranges::any_of(value, is_accepted) : is_accepted(value);
}

bool is_valid_requirement(const json& entry) {
  if (!member_or_null(entry, "claim").is_string()) return false;
  const json& values = member_or_null(entry, "values");
  return entry.size() == 1 || (entry.size() == 2 && values.is_array() && !values.empty() &&
                               std::ranges::all_of(values, &json::is_string));
}

}  // namespace

base::Result<std::vector<RequiredClaim>> parse_required_claims(std::string_view text) {
  std::vector<RequiredClaim> all;
  if (text.empty()) return all;
  const json list = base::is_json_deeper_than(text) ? json() : json::parse(text, nullptr, false);
  if (!list.is_array() || !std::ranges::all_of(list, is_valid_requirement))
    return base::fail(base::Errc::kInvalidArgument,
                      R"(must be a JSON list such as [{"claim": "roles", "values": ["kafka"]}])");
  for (const json& entry : list)
    all.push_back({entry["claim"].get<std::string>(), entry.value("values", std::vector<std::string>())});
  return all;
}

base::Result<std::string> accepted_user(const json& claims, const ClaimRules& rules) {
  const auto deny = [](const std::string& why) {
    return base::fail(base::Errc::kPermissionDenied, "the token " + why);
  };
  if (rules.checks_token_type &&
      member_or_null(claims, claims.contains("typ") ? "typ" : "token_type") != "Bearer")
    return deny("is not an access token: its typ or token_type claim is not Bearer");
  for (const RequiredClaim& required : rules.required)
    if (!has_required_claim(claims, required))
      return deny("has no accepted value in the required claim " + required.claim);
  if (const std::string name = user_name_in(claims, rules.user_claim); !name.empty())
    return rules.user_prefix + name;
  if (rules.fallback_claim.empty()) return deny("lacks the claim " + rules.user_claim);
  if (const std::string name = user_name_in(claims, rules.fallback_claim); !name.empty())
    return rules.fallback_prefix + name;
  return deny("lacks the claims " + rules.user_claim + " and " + rules.fallback_claim);
}

}  // namespace penstock::security
