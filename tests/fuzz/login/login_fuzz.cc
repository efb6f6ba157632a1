// Whatever is read before somebody is known: messages of SASL, tokens and their keys, names and their rules.
// Nobody gets in by them. The first byte says which it is, and line feeds part the rest.
#include "base/assert.h"
#include "base/base64.h"
#include "broker/security/login/mechanisms.h"
#include "broker/security/login/name_rules.h"
#include "kafka/sasl/login.h"
#include "tests/fuzz/run_input.h"

namespace penstock::testing {

namespace {

using Parts = std::vector<std::string_view>;
using Outcome = security::SaslStep::Outcome;

void try_to_get_in(const security::SaslExchange& exchange, const Parts& messages) {
  for (const std::string_view message : messages) {
    const Outcome outcome = exchange(message).outcome;
    BASE_ASSERT(outcome != Outcome::kDone, "somebody got in without a secret");
    if (outcome == Outcome::kRefused) return;
  }
}

void try_token(const Parts& parts) {
  const auto keys = security::parse_token_keys(parts[1]);
  const std::string token = base::encode_base64url(parts[0]) + "." +
                            base::encode_base64url(R"({"sub":"a","exp":9})") + "." +
                            base::encode_base64url(parts[2]);
  BASE_ASSERT(!keys || !security::check_token(token, keys->keys, {}, 0),
              "a token counts that nobody has signed");
}

}  // namespace

void run_input(base::ByteReader& reader) {
  const int kind = reader.read_uint8() % 7;
  Parts parts = kafka::sasl_fields(base::as_text(reader.rest()), '\n');
  parts.resize(3, "");
  const security::ScramUsers users{[](const std::string&, kafka::ScramMechanism mechanism) {
                                     return kafka::make_credential(mechanism, base::as_bytes("salted"), {},
                                                                   kafka::kScramIterationsMin);
                                   },
                                   "secret"};
  const auto check = [](std::string_view token) { return security::check_token(token, {}, {}, 0); };
  if (kind == 0) try_to_get_in(security::plain_exchange({{"user_alice", "no part has a\n"}}), parts);
  if (kind == 1) try_to_get_in(security::scram_exchange(kafka::ScramMechanism::kSha256, users, "b"), parts);
  if (kind == 2) try_to_get_in(security::bearer_exchange(check), parts);
  if (kind == 3) try_token(parts);
  if (kind == 4) {
    if (const auto rules = security::NameRules::parse(parts[0])) rules->name_of(std::string(parts[1]));
  }
  if (kind == 5) (void)kafka::parse_jaas(base::as_text(reader.rest()));
  if (kind == 6) (void)kafka::parse_jaas_file(base::as_text(reader.rest()), {{"name", "value"}});
}

}  // namespace penstock::testing
