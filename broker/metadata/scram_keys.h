// Lets a restore set a SCRAM credential without knowing its password.
//
// AlterUserScramCredentials takes a salted password, but the metadata log only has the two keys that are
// derived from it. A restore sends those keys in its place, behind a marker. A real salted password has 32 or
// 64 bytes, which is shorter.
//
// Threads: pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "base/bytes.h"
#include "kafka/sasl/scram.h"

namespace penstock::metadata {

inline constexpr std::string_view kScramKeysMarker = "penstock-restored-scram-keys:";

inline base::Bytes pack_scram_keys(base::ByteSpan stored_key, base::ByteSpan server_key) {
  base::ByteWriter packed;
  packed.write_text(kScramKeysMarker);
  packed.write_bytes(stored_key);
  packed.write_bytes(server_key);
  return packed.take();
}

// Returns nullopt for an ordinary salted password.
inline std::optional<kafka::ScramCredential> unpack_scram_keys(base::ByteSpan packed, const base::Bytes& salt,
                                                               std::int32_t iterations) {
  if (!base::as_text(packed).starts_with(kScramKeysMarker)) return std::nullopt;
  const base::ByteSpan keys = packed.subspan(kScramKeysMarker.size());
  if (keys.size() != 64 && keys.size() != 128) return std::nullopt;
  const auto middle = keys.begin() + std::ssize(keys) / 2;
  return kafka::ScramCredential{salt, {keys.begin(), middle}, {middle, keys.end()}, iterations};
}

}  // namespace penstock::metadata
