// The tokens of OAUTHBEARER: signed JSON that says who somebody is, and until when.
//
// Only signatures by a public key count: RS, PS and ES with SHA-256, -384 and -512, and EdDSA. Keys come from
// the set alone, never from a token. Threads: immutable values. Source: RFC 7515 (JWS), 7517 (JWK), 7518
// (JWA), 7519 (JWT), 8037 (EdDSA), 8725; KIP-768.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "broker/security/login/claims.h"

struct evp_pkey_st;

namespace penstock::security {

struct TokenKey {
  std::string id;
  std::string algorithm;  // It selects among keys with the same id. Empty: any that suits the key.
  std::shared_ptr<evp_pkey_st> key;
  std::string thumbprint;  // This is x5t, which selects the key for a token without a key id.
};

inline constexpr std::size_t kTokenKeysMax = 100;

struct TokenKeySet {
  std::vector<TokenKey> keys;
  bool is_truncated = false;  // The JWKS has more usable keys than kTokenKeysMax.
};

// Returns the signing keys of a JWKS. Other keys, and RSA keys of less than 2,048 bits, are left out.
// ERRORS: kCorrupt when it is no JWKS.
base::Result<TokenKeySet> parse_token_keys(std::string_view json);

struct TokenRules {
  std::string issuer;                  // Empty: any.
  std::vector<std::string> audiences;  // Empty: any.
  ClaimRules claims{};
  std::int64_t clock_skew_ms = 0;
};

struct TokenHolder {
  std::string user;
  std::int64_t expires_ms = 0;  // Since 1970, with the skew.
};

// ERRORS: kNotFound when its key is not in the set, else kPermissionDenied; for our log, with nothing of the
// token.
base::Result<TokenHolder> check_token(std::string_view token, const std::vector<TokenKey>& keys,
                                      const TokenRules& rules, std::int64_t now_ms);

}  // namespace penstock::security
