// SCRAM: a client proves that it knows a password, and the server that it knows what was made of it.
//
// Names and passwords are taken as the bytes that they are, as in Kafka: there is no SASLprep.
// Threads: pure functions. Source: RFC 5802, RFC 7677, KIP-84, KIP-554.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/random.h"

namespace penstock::kafka {

// As the protocol numbers them.
enum class ScramMechanism : std::int8_t { kSha256 = 1, kSha512 = 2 };

inline constexpr std::int32_t kScramIterationsMin = 4096;
inline constexpr std::int32_t kScramIterationsMax = 16384;

// "SCRAM-SHA-256"
std::string_view scram_name(ScramMechanism mechanism);
std::optional<ScramMechanism> scram_mechanism(std::string_view name);

// What a server keeps of a password.
struct ScramCredential {
  base::Bytes salt;
  base::Bytes stored_key;
  base::Bytes server_key;
  std::int32_t iterations = 0;
  bool operator==(const ScramCredential&) const = default;
};

// Takes milliseconds, on purpose. REQUIRES: iterations > 0.
base::Bytes salt_password(ScramMechanism mechanism, std::string_view password, base::ByteSpan salt,
                          std::int32_t iterations);
ScramCredential make_credential(ScramMechanism mechanism, base::ByteSpan salted_password, base::ByteSpan salt,
                                std::int32_t iterations);

base::Bytes scram_hmac(ScramMechanism mechanism, base::ByteSpan key, std::string_view text);
// `said` is the RFC's AuthMessage: all that both sides have sent, up to the proof.
base::Bytes scram_proof(ScramMechanism mechanism, base::ByteSpan salted_password, std::string_view said);
bool is_scram_proof(ScramMechanism mechanism, const ScramCredential& credential, std::string_view said,
                    base::ByteSpan proof);
// 128 bits of `random` as text.
std::string scram_nonce(base::Random& random);

// "a,b" is "a=2Cb" in a message. nullopt: it is no such name.
std::string to_sasl_name(std::string_view name);
std::optional<std::string> from_sasl_name(std::string_view text);
// The parts of a message, empty ones too. The 64th has all the rest.
std::vector<std::string_view> sasl_fields(std::string_view message, char separator);
// How long it takes does not tell where they differ.
bool is_same_secret(std::string_view one, std::string_view other);

}  // namespace penstock::kafka
