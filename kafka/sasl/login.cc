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
constexpr std::string_view kOAuthBearer = "OAUTHBEARER";

auto bad_jaas(std::string_view why) {
  return fail(Errc::kInvalidArgument, fmt::format("config sasl.jaas.config: {}", why));
}

// Skips blanks, and takes `sign` if it comes next.
bool take(std::string_view& text, std::string_view sign) {
  text.remove_prefix(std::min(text.find_first_not_of(" \t\r\n"), text.size()));
  if (!text.starts_with(sign)) return false;
  text.remove_prefix(sign.size());
  return true;
}

// A word, or what stands in quotes.
std::optional<std::string> take_word(std::string_view& text) {
  const char quote = take(text, "\"") ? '"' : '\'';
  if (quote != '"' && !take(text, "'")) {
    const std::string word(text.substr(0, text.find_first_of(" \t\r\n=;\"'")));
    text.remove_prefix(word.size());
    return word.empty() ? std::nullopt : std::optional(word);
  }
  std::string word;
  for (; !text.empty() && text[0] != quote; text.remove_prefix(1)) {
    const bool is_escaped = text[0] == '\\' && text.size() > 1;
    if (is_escaped) text.remove_prefix(1);
    const std::size_t control = is_escaped ? std::string_view("abfnrtv").find(text[0]) : text.npos;
    word += control == text.npos ? text[0] : "\a\b\f\n\r\t\v"[control];
  }
  if (text.empty()) return std::nullopt;
  text.remove_prefix(1);
  return word;
}

}  // namespace

base::Result<base::Properties> parse_jaas(std::string_view text) {
  if (!take_word(text) || !take_word(text) || take(text, "="))
    return bad_jaas("expected a login module and `required`");
  base::Properties options;
  while (!take(text, ";")) {
    if (text.empty()) return bad_jaas("it must end in a semicolon");
    const auto name = take_word(text);
    const auto value = name && take(text, "=") ? take_word(text) : std::nullopt;
    if (!value) return bad_jaas(fmt::format("option {} is not name=\"value\"", options.size() + 1));
    options[*name] = *value;
  }
  take(text, "");
  if (!text.empty()) return bad_jaas("nothing may follow the semicolon");
  return options;
}

base::Result<SaslLogin> sasl_login(std::string_view mechanism, std::string_view jaas) {
  if (mechanism != "PLAIN" && !scram_mechanism(mechanism)) {
    return fail(
        Errc::kUnsupported,
        fmt::format("cannot log in by {}, only by PLAIN, SCRAM-SHA-256 and SCRAM-SHA-512", mechanism));
  }
  if (jaas.empty()) return bad_jaas("is missing; it has the username and the password to log in with");
  TRY_ASSIGN(base::Properties options, parse_jaas(jaas));
  if (options["username"].empty() || options["password"].empty())
    return bad_jaas("needs a username and a password to log in with");
  return SaslLogin{std::string(mechanism), options["username"], {options["password"]}};
}

SaslClient::SaslClient(SaslLogin login, std::string nonce)
    : login_(std::move(login)), nonce_(std::move(nonce)) {}

std::string SaslClient::first() const {
  if (login_.mechanism == kOAuthBearer)
    return fmt::format("{}\1auth=Bearer {}\1\1", kNoBinding, login_.password.text);
  if (!scram_mechanism(login_.mechanism)) return '\0' + login_.user + '\0' + login_.password.text;
  return fmt::format("{}n={},r={}", kNoBinding, to_sasl_name(login_.user), nonce_);
}

base::Result<std::optional<std::string>> SaslClient::next(std::string_view heard) {
  // Whatever the server says is a refusal; it ends the login when it has been answered.
  if (login_.mechanism == kOAuthBearer && !(heard.empty() && awaited_.empty())) {
    if (std::exchange(awaited_, "its refusal").empty()) return "\1";
    return fail(Errc::kPermissionDenied, "OAUTHBEARER: the token is refused");
  }
  const auto mechanism = scram_mechanism(login_.mechanism);
  if (!mechanism) return std::nullopt;
  const auto fields = sasl_fields(heard, ',');
  if (!awaited_.empty()) {
    if (is_same_secret(fields[0], awaited_)) return std::nullopt;
    return fail(Errc::kPermissionDenied, "SCRAM: the server does not know the password");
  }
  std::int32_t iterations = 0;
  if (fields.size() >= 3 && fields[0].starts_with("r=" + nonce_) && fields[1].starts_with("s=") &&
      fields[2].starts_with("i=")) {
    std::from_chars(fields[2].data() + 2, fields[2].data() + fields[2].size(), iterations);
  }
  if (iterations < kScramIterationsMin || iterations > kScramIterationsMax)
    return fail(Errc::kPermissionDenied, "SCRAM: the server's first message is not valid");
  const std::string salt = base::decode_base64(fields[1].substr(2));
  const base::Bytes salted =
      salt_password(*mechanism, login_.password.text, base::as_bytes(salt), iterations);
  const std::string last = fmt::format("c={},{}", base::encode_base64(kNoBinding), fields[0]);
  const std::string said = fmt::format("{},{},{}", first().substr(kNoBinding.size()), heard, last);
  const base::Bytes server_key = make_credential(*mechanism, salted, {}, iterations).server_key;
  awaited_ = "v=" + base::encode_base64(base::as_text(scram_hmac(*mechanism, server_key, said)));
  return last + ",p=" + base::encode_base64(base::as_text(scram_proof(*mechanism, salted, said)));
}

}  // namespace penstock::kafka
