// What the console reads of an OAuth token. It checks no signature: the brokers do, and only then does this
// count.
//
// Threads: pure functions. Source: RFC 6750 2.1, RFC 7519.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/error.h"

namespace penstock::console {

struct Bearer {
  std::string user;  // Its claim `sub`; without one, a name that is this token's alone. Never empty.
  std::optional<std::int64_t> expires_ms;
};

// ERRORS: kInvalidArgument when it is too long or has characters that no token has.
base::Result<Bearer> read_bearer(const std::string& token);

}  // namespace penstock::console
