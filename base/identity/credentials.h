// The credentials that a client presents to an object store or to a Kafka cluster.
//
// Threads: values.
// Errors: every function of this module that fetches credentials fails with kPermissionDenied if a file is
// unusable or the service rejects the client, with kLimitExceeded if it is throttled, or with kUnavailable,
// kTimedOut, kCorrupt or kCancelled. The message has the service's reason, and never a secret.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/secret.h"

namespace penstock::identity {

struct AccessKey {
  std::string id;
  base::Secret secret;
  base::Secret session_token{};
};

// A source sets either the key or the token.
struct Credentials {
  AccessKey key{};
  base::Secret token{};
  std::optional<std::int64_t> expires_ms{};  // This is wall-clock time.
  // If set, CredentialCache refreshes after this time instead of choosing one.
  std::optional<base::milliseconds> refresh_after{};
};

// Ignores the expiration.
bool is_same(const Credentials& one, const Credentials& other);

// These return whether the text, or every part of the key, can be sent in an HTTP header.
bool is_visible_ascii(std::string_view text);
bool is_well_formed(const AccessKey& key);

}  // namespace penstock::identity
