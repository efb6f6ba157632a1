// Applies a listener's rules to the claims of a verified token, and derives the user name.
//
// A claim is named literally, or by a path such as ['user'].['name'], as in Strimzi.
// Threads: These are values and pure functions.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "base/error.h"

namespace penstock::security {

struct RequiredClaim {
  std::string claim;
  std::vector<std::string> values;  // If this is empty, any value except null is accepted.
};

struct ClaimRules {
  std::string user_claim = "sub";
  std::string user_prefix;
  std::string fallback_claim;
  std::string fallback_prefix;
  bool checks_token_type = false;
  std::vector<RequiredClaim> required;
};

// Parses text such as [{"claim": "roles", "values": ["kafka"]}], which may be empty.
// ERRORS: kInvalidArgument, also for an unknown field.
base::Result<std::vector<RequiredClaim>> parse_required_claims(std::string_view text);

// ERRORS: kPermissionDenied naming the claim, but not its value.
base::Result<std::string> accepted_user(const nlohmann::json& claims, const ClaimRules& rules);

}  // namespace penstock::security
