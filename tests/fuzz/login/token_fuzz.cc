// Checks tokens that have a valid signature, so that their claims are read. The input is a byte of options
// and four parts: the header, the claims, the name of the user's claim, and the required claims.
#include <openssl/evp.h>

#include <array>
#include <memory>
#include <string>

#include "base/assert.h"
#include "base/base64.h"
#include "broker/security/login/token.h"
#include "tests/fuzz/run_input.h"
#include "tests/fuzz/seeds.h"

namespace penstock::testing {
namespace {

constexpr std::int64_t kNowMs = 1'700'000'000'000;

std::string signed_token(EVP_PKEY* key, base::ByteSpan header, base::ByteSpan claims) {
  const std::string text =
      base::encode_base64url(base::as_text(header)) + "." + base::encode_base64url(base::as_text(claims));
  const std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> context(EVP_MD_CTX_new(), EVP_MD_CTX_free);
  std::array<std::uint8_t, 64> signature{};
  std::size_t size = signature.size();
  const bool is_signed =
      EVP_DigestSignInit(context.get(), nullptr, nullptr, nullptr, key) == 1 &&
      EVP_DigestSign(context.get(), signature.data(), &size, base::as_bytes(text).data(), text.size()) == 1;
  BASE_ASSERT(is_signed, "failed to sign a token");
  return text + "." + base::encode_base64url(base::as_text(signature));
}

}  // namespace

void run_input(base::ByteReader& input) {
  static const std::vector<security::TokenKey> kKeys = {
      {.id = "k", .key = {EVP_PKEY_Q_keygen(nullptr, nullptr, "ED25519"), EVP_PKEY_free}}};
  const std::uint8_t options = input.read_uint8();
  const base::Bytes header = take_part(input);
  const base::Bytes claims = take_part(input);
  security::TokenRules rules{.clock_skew_ms = 30'000};
  if ((options & 1) != 0) rules.issuer = "sso";
  if ((options & 2) != 0) rules.audiences = {"kafka"};
  if ((options & 4) != 0) rules.claims.fallback_claim = "client_id";
  rules.claims.checks_token_type = (options & 8) != 0;
  rules.claims.user_claim = base::as_text(take_part(input));
  if (auto required = security::parse_required_claims(base::as_text(take_part(input))))
    rules.claims.required = std::move(*required);
  const auto holder =
      security::check_token(signed_token(kKeys[0].key.get(), header, claims), kKeys, rules, kNowMs);
  BASE_ASSERT(!holder || (!holder->user.empty() && holder->expires_ms >= kNowMs),
              "a token without a user, or an expired one, was accepted");
}

std::vector<base::Bytes> make_seeds() {
  std::vector<base::Bytes> seeds;
  for (const char* user_claim : {"sub", "['a'].['b']", "missing"}) {
    base::Bytes seed = {15};
    for (
        const char* part :
        {R"({"alg":"EdDSA","kid":"k","typ":"JWT"})",
         R"({"sub":"alice","client_id":"app","a":{"b":"bob"},"iss":"sso","aud":["x","kafka"],"typ":"Bearer",)"
         R"("groups":["team"],"iat":1700000000,"nbf":1699999999.5,"exp":1700003600})",
         user_claim, R"([{"claim":"groups","values":["team"]},{"claim":"a"}])"})
      append_part(seed, base::as_bytes(part));
    seeds.push_back(std::move(seed));
  }
  return seeds;
}

}  // namespace penstock::testing
