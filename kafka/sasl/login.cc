#include "kafka/sasl/login.h"

#include <algorithm>
#include <charconv>
#include <utility>
#include <vector>

#include <fmt/core.h>

#include "base/base64.h"
#include "kafka/sasl/scram.h"

namespace penstock::kafka {

using base::Errc;
using base::fail;

namespace {

constexpr std::string_view kNoBinding = "n,,";

}  // namespace

base::Result<JaasOptions> client_jaas_options(std::string_view mechanism, std::string_view jaas) {
  if (!jaas.empty()) {
    TRY_ASSIGN(base::Properties options, parse_jaas(jaas));
    return JaasOptions{"config sasl.jaas.config", std::move(options), "sasl.jaas.config"};
  }
  TRY_ASSIGN(auto section, load_jaas_section({"KafkaClient"}, mechanism));
  return section.value_or(JaasOptions{std::string(kNoJaasConfig), {}});
}

base::Result<> check_client_mechanism(std::string_view mechanism) {
  if (mechanism == "PLAIN" || scram_mechanism(mechanism)) return {};
  return fail(Errc::kUnsupported,
              fmt::format("SASL mechanism {} is not supported; use PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512",
                          mechanism));
}

base::Result<SaslLogin> sasl_login(std::string_view mechanism, JaasOptions jaas) {
  if (jaas.options["username"].empty() || jaas.options["password"].empty()) {
    return fail(jaas.error(fmt::format("{} needs a username and a password", mechanism)));
  }
  return SaslLogin{std::string(mechanism), jaas.options["username"], {jaas.options["password"]}};
}

SaslClient::SaslClient(SaslLogin login, std::string nonce)
    : login_(std::move(login)), nonce_(std::move(nonce)) {}

std::string SaslClient::first() const {
  if (login_.mechanism == kOAuthBearerMechanism) {
    std::string message = fmt::format("{}\1auth=Bearer {}\1", kNoBinding, login_.password.text);
    for (const auto& [name, value] : login_.extensions) message += fmt::format("{}={}\1", name, value);
    return message + '\1';
  }
  if (!scram_mechanism(login_.mechanism)) return '\0' + login_.user + '\0' + login_.password.text;
  return fmt::format("{}n={},r={}", kNoBinding, to_sasl_name(login_.user), nonce_);
}

base::Result<std::optional<std::string>> SaslClient::next(std::string_view heard) {
  // Whatever the server says is a refusal; it ends the login when it has been answered.
  if (login_.mechanism == kOAuthBearerMechanism && !(heard.empty() && awaited_.empty())) {
    if (std::exchange(awaited_, "its refusal").empty()) return "\1";
    return fail(Errc::kPermissionDenied, "OAUTHBEARER authentication failed: the server rejected the token");
  }
  const auto mechanism = scram_mechanism(login_.mechanism);
  if (!mechanism) return std::nullopt;
  const auto fields = sasl_fields(heard, ',');
  if (!awaited_.empty()) {
    if (is_same_secret(fields[0], awaited_)) return std::nullopt;
    return fail(Errc::kPermissionDenied, "SCRAM authentication failed: invalid server signature");
  }
  std::int32_t iterations = 0;
  if (fields.size() >= 3 && fields[0].starts_with("r=" + nonce_) && fields[1].starts_with("s=") &&
      fields[2].starts_with("i=")) {
    std::from_chars(fields[2].data() + 2, fields[2].data() + fields[2].size(), iterations);
  }
  const auto salt = iterations == 0 ? std::nullopt : base::decode_base64(fields[1].substr(2));
  if (!salt || iterations < kScramIterationsMin || iterations > kScramIterationsMax)
    return fail(Errc::kPermissionDenied, "SCRAM authentication failed: invalid server-first message");
  const base::Bytes salted =
      salt_password(*mechanism, login_.password.text, base::as_bytes(*salt), iterations);
  const std::string last = fmt::format("c={},{}", base::encode_base64(kNoBinding), fields[0]);
  const std::string said = fmt::format("{},{},{}", first().substr(kNoBinding.size()), heard, last);
  const base::Bytes server_key = make_credential(*mechanism, salted, {}, iterations).server_key;
  awaited_ = "v=" + base::encode_base64(base::as_text(scram_hmac(*mechanism, server_key, said)));
  return last + ",p=" + base::encode_base64(base::as_text(scram_proof(*mechanism, salted, said)));
}

}  // namespace penstock::kafka
