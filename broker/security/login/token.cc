#include "broker/security/login/token.h"

#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/param_build.h>
#include <openssl/rsa.h>

#include <algorithm>

#include <nlohmann/json.hpp>

#include "base/base64.h"
#include "base/json_depth.h"
#include "base/text.h"
#include "kafka/sasl/scram.h"
#include "kafka/tls/key_material.h"

namespace penstock::security {

using base::Errc;
using base::fail;
using Json = nlohmann::json;

namespace {

constexpr std::size_t kTokenBytesMax = 64 << 10;
constexpr int kRsaBitsMin = 2048;
constexpr double kSecondsMax = 1e12;

template <typename T, auto free_it>
using Owned = std::unique_ptr<T, kafka::FreeWith<free_it>>;

// Empty unless it is the one way to write these bytes.
std::string decode(std::string_view text) {
  text = base::trim_end(text, "=");
  const std::string bytes = base::decode_base64url(text).value_or("");
  return base::encode_base64url(bytes) == text ? bytes : "";
}

// An empty object for whatever is none.
Json object_of(std::string_view text) {
  Json parsed = base::is_json_deeper_than(text) ? Json() : Json::parse(text, nullptr, false);
  return parsed.is_object() ? std::move(parsed) : Json::object();
}

std::string text_at(const Json& object, const std::string& name) {
  const auto found = object.find(name);
  return found != object.end() && found->is_string() ? found->get<std::string>() : "";
}

std::optional<std::int64_t> time_ms_at(const Json& object, const std::string& name) {
  const auto found = object.find(name);
  if (found == object.end() || !found->is_number()) return std::nullopt;
  return static_cast<std::int64_t>(std::clamp(found->get<double>(), 0.0, kSecondsMax) * 1000);
}

Owned<BIGNUM, BN_free> number_of(std::string_view bytes) {
  return Owned<BIGNUM, BN_free>(
      BN_bin2bn(base::as_bytes(bytes).data(), static_cast<int>(bytes.size()), nullptr));
}

// Issuers write the numbers of a key with or without padding, and in either base64 alphabet.
std::string key_bytes_at(const Json& jwk, const std::string& name) {
  std::string text = text_at(jwk, name);
  std::ranges::replace(text, '+', '-');
  std::ranges::replace(text, '/', '_');
  return decode(text);
}

// Some issuers drop a coordinate's leading zeros, and others add one as a sign byte.
std::string coordinate_at(const Json& jwk, const std::string& name, const std::string& curve) {
  const std::size_t size = curve == "P-256" ? 32 : curve == "P-384" ? 48 : 66;
  std::string bytes = key_bytes_at(jwk, name);
  bytes.erase(0, bytes.find_first_not_of('\0'));
  return bytes.size() > size ? "" : std::string(size - bytes.size(), '\0') + bytes;
}

// Null when it is none that we take.
kafka::PrivateKey key_of(const Json& jwk) {
  const std::string type = text_at(jwk, "kty");
  const std::string curve = text_at(jwk, "crv");
  const bool is_edwards = type == "OKP" && (curve == "Ed25519" || curve == "Ed448");
  const std::string point = is_edwards
                                ? key_bytes_at(jwk, "x")
                                : '\4' + coordinate_at(jwk, "x", curve) + coordinate_at(jwk, "y", curve);
  const auto modulus = number_of(key_bytes_at(jwk, "n"));
  const auto exponent = number_of(key_bytes_at(jwk, "e"));
  const Owned<OSSL_PARAM_BLD, OSSL_PARAM_BLD_free> build(OSSL_PARAM_BLD_new());
  if (type == "RSA" && BN_num_bits(modulus.get()) >= kRsaBitsMin && BN_num_bits(exponent.get()) > 1) {
    OSSL_PARAM_BLD_push_BN(build.get(), OSSL_PKEY_PARAM_RSA_N, modulus.get());
    OSSL_PARAM_BLD_push_BN(build.get(), OSSL_PKEY_PARAM_RSA_E, exponent.get());
  } else if (type == "EC" && (curve == "P-256" || curve == "P-384" || curve == "P-521")) {
    OSSL_PARAM_BLD_push_utf8_string(build.get(), OSSL_PKEY_PARAM_GROUP_NAME, curve.c_str(), 0);
    OSSL_PARAM_BLD_push_octet_string(build.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(), point.size());
  } else if (is_edwards && !point.empty()) {
    OSSL_PARAM_BLD_push_octet_string(build.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(), point.size());
  } else {
    return nullptr;
  }
  const Owned<OSSL_PARAM, OSSL_PARAM_free> parts(OSSL_PARAM_BLD_to_param(build.get()));
  const Owned<EVP_PKEY_CTX, EVP_PKEY_CTX_free> maker(
      EVP_PKEY_CTX_new_from_name(nullptr, (is_edwards ? curve : type).c_str(), nullptr));
  EVP_PKEY* key = nullptr;
  if (EVP_PKEY_fromdata_init(maker.get()) == 1)
    EVP_PKEY_fromdata(maker.get(), &key, EVP_PKEY_PUBLIC_KEY, parts.get());
  ERR_clear_error();
  return kafka::PrivateKey(key);
}

// A token has ECDSA's two numbers side by side; OpenSSL wants them as DER.
std::string der_of(std::string_view signature) {
  const Owned<ECDSA_SIG, ECDSA_SIG_free> pair(ECDSA_SIG_new());
  const std::size_t half = signature.size() / 2;
  ECDSA_SIG_set0(pair.get(), number_of(signature.substr(0, half)).release(),
                 number_of(signature.substr(half)).release());
  std::string der(static_cast<std::size_t>(i2d_ECDSA_SIG(pair.get(), nullptr)), '\0');
  auto* to = reinterpret_cast<unsigned char*>(der.data());
  i2d_ECDSA_SIG(pair.get(), &to);
  return der;
}

bool can_verify(const TokenKey& key, const std::string& algorithm) {
  const int type = EVP_PKEY_get_base_id(key.key.get());
  if (type == EVP_PKEY_ED25519 || type == EVP_PKEY_ED448) return algorithm == "EdDSA";
  if (type == EVP_PKEY_EC)
    return algorithm == "ES" + std::to_string(std::min(EVP_PKEY_get_bits(key.key.get()), 512));
  const std::string bits =
      algorithm.starts_with("RS") || algorithm.starts_with("PS") ? algorithm.substr(2) : "";
  return bits == "256" || bits == "384" || bits == "512";
}

// Selects one key as Kafka does, so that an authentication costs one signature check however many keys there
// are. A key's own algorithm only decides between several candidates.
const TokenKey* select_key(const std::vector<TokenKey>& keys, const Json& header) {
  const std::string id = text_at(header, "kid");
  const std::string thumbprint = text_at(header, "x5t");
  const std::string algorithm = text_at(header, "alg");
  std::vector<const TokenKey*> candidates;
  for (const TokenKey& key : keys) {
    const bool is_named = id.empty()
                              ? thumbprint.empty() || key.thumbprint.empty() || key.thumbprint == thumbprint
                              : key.id == id;
    if (is_named && can_verify(key, algorithm)) candidates.push_back(&key);
  }
  if (candidates.size() > 1) {
    std::erase_if(candidates, [&](const TokenKey* key) {
      return !key->algorithm.empty() && key->algorithm != algorithm;
    });
  }
  // Earlier releases preferred the key without an id for a token without one.
  const auto same_id = std::ranges::find(candidates, id, &TokenKey::id);
  return same_id != candidates.end() ? *same_id : candidates.empty() ? nullptr : candidates.front();
}

// REQUIRES: can_verify(key, algorithm).
bool is_signed_by(const TokenKey& key, const std::string& algorithm, std::string_view text,
                  std::string signature) {
  const std::string kind = algorithm.substr(0, 2);
  const std::string digest = "SHA" + algorithm.substr(2);
  if (kind == "ES") {
    const auto key_bits = static_cast<std::size_t>(EVP_PKEY_get_bits(key.key.get()));
    if (signature.size() != (key_bits + 7) / 8 * 2) return false;
    signature = der_of(signature);
  }
  const Owned<EVP_MD_CTX, EVP_MD_CTX_free> check(EVP_MD_CTX_new());
  EVP_PKEY_CTX* how = nullptr;
  const bool is_valid = EVP_DigestVerifyInit_ex(check.get(), &how, kind == "Ed" ? nullptr : digest.c_str(),
                                                nullptr, nullptr, key.key.get(), nullptr) == 1 &&
                        (kind != "PS" || EVP_PKEY_CTX_set_rsa_padding(how, RSA_PKCS1_PSS_PADDING) == 1) &&
                        EVP_DigestVerify(check.get(), base::as_bytes(signature).data(), signature.size(),
                                         base::as_bytes(text).data(), text.size()) == 1;
  ERR_clear_error();
  return is_valid;
}

auto refuse_token(const std::string& why) { return fail(Errc::kPermissionDenied, "the token " + why); }

base::Result<TokenHolder> check_claims(const Json& claims, const TokenRules& rules, std::int64_t now_ms) {
  const auto end_ms = time_ms_at(claims, "exp");
  if (!end_ms) return refuse_token("has no valid exp claim");
  if (now_ms >= *end_ms + rules.clock_skew_ms) return refuse_token("has expired");
  if (claims.contains("nbf") && now_ms + rules.clock_skew_ms < time_ms_at(claims, "nbf").value_or(INT64_MAX))
    return refuse_token("is not valid yet");
  if (!rules.issuer.empty() && text_at(claims, "iss") != rules.issuer)
    return refuse_token("was not issued by the expected issuer " + rules.issuer);
  const Json audience = claims.value("aud", Json());
  const auto is_named = [&](const Json& us) {
    return audience.is_array() ? std::find(audience.begin(), audience.end(), us) != audience.end()
                               : audience == us;
  };
  if (!rules.audiences.empty() && std::ranges::none_of(rules.audiences, is_named))
    return refuse_token("does not have an expected audience (sasl.oauthbearer.expected.audience)");
  TRY_ASSIGN(std::string user, accepted_user(claims, rules.claims));
  return TokenHolder{std::move(user), *end_ms + rules.clock_skew_ms};
}

}  // namespace

base::Result<TokenKeySet> parse_token_keys(std::string_view json) {
  const Json all = object_of(json).value("keys", Json());
  if (!all.is_array())
    return fail(Errc::kCorrupt, "invalid JWKS: expected a JSON object with a `keys` array");
  std::vector<TokenKey> keys;
  for (const Json& jwk : all) {
    if (jwk.contains("use") && text_at(jwk, "use") != "sig") continue;
    auto key = key_of(jwk);
    if (!key) continue;
    if (keys.size() == kTokenKeysMax) return TokenKeySet{.keys = std::move(keys), .is_truncated = true};
    keys.push_back({text_at(jwk, "kid"), text_at(jwk, "alg"), std::move(key), text_at(jwk, "x5t")});
  }
  return TokenKeySet{.keys = std::move(keys)};
}

base::Result<TokenHolder> check_token(std::string_view token, const std::vector<TokenKey>& keys,
                                      const TokenRules& rules, std::int64_t now_ms) {
  const auto parts = kafka::sasl_fields(token, '.');
  if (token.size() > kTokenBytesMax || parts.size() != 3)
    return refuse_token("is not a signed JWT, or is larger than 64 KB");
  const Json header = object_of(decode(parts[0]));
  if (header.contains("crit")) return refuse_token("has a crit header, which is not supported");
  const TokenKey* key = select_key(keys, header);
  if (key == nullptr)
    return fail(Errc::kNotFound, "the JWKS has no key for the token's key id and algorithm");
  if (!is_signed_by(*key, text_at(header, "alg"), token.substr(0, token.rfind('.')), decode(parts[2]))) {
    // Without a key id, the cause may be a rotated key.
    return fail(header.contains("kid") ? Errc::kPermissionDenied : Errc::kNotFound,
                "the token has no valid signature");
  }
  return check_claims(object_of(decode(parts[1])), rules, now_ms);
}

}  // namespace penstock::security
