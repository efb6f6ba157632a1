#include "kafka/sasl/scram.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <fmt/core.h>

#include "base/assert.h"

namespace penstock::kafka {

using base::Bytes;
using base::ByteSpan;

namespace {

constexpr std::size_t kFieldsMax = 64;

const EVP_MD* digest_of(ScramMechanism mechanism) {
  return mechanism == ScramMechanism::kSha256 ? EVP_sha256() : EVP_sha512();
}

Bytes room_for(ScramMechanism mechanism) {
  return Bytes(static_cast<std::size_t>(EVP_MD_get_size(digest_of(mechanism))));
}

Bytes hash(ScramMechanism mechanism, ByteSpan bytes) {
  Bytes out = room_for(mechanism);
  const int done = EVP_Digest(bytes.data(), bytes.size(), out.data(), nullptr, digest_of(mechanism), nullptr);
  BASE_ASSERT(done == 1, "out of memory");
  return out;
}

Bytes mixed(Bytes one, ByteSpan other) {
  for (std::size_t i = 0; i < one.size(); ++i) one[i] ^= other[i];
  return one;
}

}  // namespace

std::string_view scram_name(ScramMechanism mechanism) {
  return mechanism == ScramMechanism::kSha256 ? "SCRAM-SHA-256" : "SCRAM-SHA-512";
}

std::optional<ScramMechanism> scram_mechanism(std::string_view name) {
  for (const auto mechanism : {ScramMechanism::kSha256, ScramMechanism::kSha512}) {
    if (name == scram_name(mechanism)) return mechanism;
  }
  return std::nullopt;
}

Bytes salt_password(ScramMechanism mechanism, std::string_view password, ByteSpan salt,
                    std::int32_t iterations) {
  Bytes out = room_for(mechanism);
  const int done = PKCS5_PBKDF2_HMAC(password.data(), static_cast<int>(password.size()), salt.data(),
                                     static_cast<int>(salt.size()), iterations, digest_of(mechanism),
                                     static_cast<int>(out.size()), out.data());
  BASE_ASSERT(done == 1, "no iterations, or out of memory");
  return out;
}

Bytes scram_hmac(ScramMechanism mechanism, ByteSpan key, std::string_view text) {
  Bytes out = room_for(mechanism);
  // To OpenSSL a null key is the key of last time.
  const void* const start = key.empty() ? out.data() : key.data();
  const auto* done = HMAC(digest_of(mechanism), start, static_cast<int>(key.size()),
                          base::as_bytes(text).data(), text.size(), out.data(), nullptr);
  BASE_ASSERT(done != nullptr, "out of memory");
  return out;
}

ScramCredential make_credential(ScramMechanism mechanism, ByteSpan salted_password, ByteSpan salt,
                                std::int32_t iterations) {
  return {.salt = Bytes(salt.begin(), salt.end()),
          .stored_key = hash(mechanism, scram_hmac(mechanism, salted_password, "Client Key")),
          .server_key = scram_hmac(mechanism, salted_password, "Server Key"),
          .iterations = iterations};
}

Bytes scram_proof(ScramMechanism mechanism, ByteSpan salted_password, std::string_view said) {
  const Bytes client_key = scram_hmac(mechanism, salted_password, "Client Key");
  return mixed(scram_hmac(mechanism, hash(mechanism, client_key), said), client_key);
}

bool is_scram_proof(ScramMechanism mechanism, const ScramCredential& credential, std::string_view said,
                    ByteSpan proof) {
  const Bytes signature = scram_hmac(mechanism, credential.stored_key, said);
  if (proof.size() != signature.size()) return false;
  return is_same_secret(base::as_text(hash(mechanism, mixed(signature, proof))),
                        base::as_text(credential.stored_key));
}

std::string scram_nonce(base::Random& random) {
  const std::uint64_t first = random.next();
  return fmt::format("{:016x}{:016x}", first, random.next());
}

std::string to_sasl_name(std::string_view name) {
  std::string text;
  for (const char c : name) {
    if (c == ',' || c == '=') {
      text += c == ',' ? "=2C" : "=3D";
    } else {
      text += c;
    }
  }
  return text;
}

std::optional<std::string> from_sasl_name(std::string_view text) {
  std::string name;
  while (!text.empty()) {
    const bool is_comma = text.starts_with("=2C");
    if (text[0] == '\0' || (text[0] == '=' && !is_comma && !text.starts_with("=3D"))) return std::nullopt;
    name += is_comma ? ',' : text[0];
    text.remove_prefix(text[0] == '=' ? 3 : 1);
  }
  return name;
}

std::vector<std::string_view> sasl_fields(std::string_view message, char separator) {
  std::vector<std::string_view> fields;
  while (fields.size() + 1 < kFieldsMax) {
    const std::size_t end = message.find(separator);
    if (end == std::string_view::npos) break;
    fields.push_back(message.substr(0, end));
    message.remove_prefix(end + 1);
  }
  fields.push_back(message);
  return fields;
}

bool is_same_secret(std::string_view one, std::string_view other) {
  const Bytes of_one = hash(ScramMechanism::kSha256, base::as_bytes(one));
  const Bytes of_other = hash(ScramMechanism::kSha256, base::as_bytes(other));
  return CRYPTO_memcmp(of_one.data(), of_other.data(), of_one.size()) == 0;
}

}  // namespace penstock::kafka
