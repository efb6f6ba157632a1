#include "broker/security/login/mechanisms.h"

#include <strings.h>

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "base/base64.h"
#include "broker/security/login/scram_passwords.h"

namespace penstock::security {

namespace {

using enum SaslStep::Outcome;
using kafka::sasl_fields;

constexpr std::size_t kScramBytesMax = 4096;
constexpr std::size_t kSaltBytes = 25;  // Letters and digits, as Java's tools make them.

// Clients show these words, and people search for them: they are Kafka's.
SaslStep refuse(std::string_view mechanism, std::string_view user, std::string why) {
  std::string words = mechanism == "PLAIN" ? "Authentication failed: Invalid username or password"
                                           : fmt::format(
                                                 "Authentication failed during authentication due to invalid "
                                                 "credentials with SASL mechanism {}",
                                                 mechanism);
  return {.answer = std::move(words), .user = std::string(user), .why = std::move(why)};
}

SaslStep refuse_as_another(std::string_view user) {
  return {
      .answer = "Authentication failed: Client requested an authorization id that is different from username",
      .user = std::string(user),
      .why = "the authorization ID differs from the user name"};
}

// `field` is the second of a GS2 header.
bool acts_as_itself(std::string_view field, const std::string& user) {
  return field.empty() || (field.starts_with("a=") && kafka::from_sasl_name(field.substr(2)) == user);
}

class Scram {
 public:
  Scram(kafka::ScramMechanism mechanism, const ScramUsers& users, std::string nonce)
      : mechanism_(mechanism), users_(users), nonce_(std::move(nonce)) {}

  SaslStep operator()(std::string_view message) {
    if (message.size() > kScramBytesMax) return refused("the SCRAM message is too long");
    return said_.empty() ? first(message) : last(message);
  }

 private:
  SaslStep refused(std::string why) const {
    return refuse(kafka::scram_name(mechanism_), user_, std::move(why));
  }

  // No password goes with it, and its salt is the same each time.
  kafka::ScramCredential decoy() const {
    constexpr std::string_view kLetters = "0123456789abcdefghijklmnopqrstuvwxyz";
    base::Bytes salt = kafka::scram_hmac(mechanism_, base::as_bytes(users_.secret), user_);
    const base::Bytes key(salt.size());
    salt.resize(kSaltBytes);
    for (std::uint8_t& byte : salt) byte = static_cast<std::uint8_t>(kLetters[byte % kLetters.size()]);
    return {std::move(salt), key, key, kafka::kScramIterationsMin};
  }

  SaslStep first(std::string_view message) {
    const auto fields = sasl_fields(message, ',');
    const bool is_whole =
        fields.size() >= 4 && fields[0] == "n" && fields[2].starts_with("n=") && fields[3].starts_with("r=");
    if (is_whole) user_ = kafka::from_sasl_name(fields[2].substr(2)).value_or("");
    if (user_.empty() || fields[3] == "r=") return refused("invalid SCRAM client-first message");
    if (std::ranges::count(fields, "tokenauth=true") > 0)
      return refused("delegation tokens are not supported");
    if (!acts_as_itself(fields[1], user_)) return refuse_as_another(user_);
    const auto found = users_.find(user_, mechanism_);
    is_known_ = found.has_value();
    credential_ = found.value_or(decoy());
    client_nonce_ = fields[3].substr(2);
    const auto header_bytes = static_cast<std::size_t>(fields[2].data() - message.data());
    binding_ = "c=" + base::encode_base64(message.substr(0, header_bytes));
    std::string answer =
        fmt::format("r={}{},s={},i={}", client_nonce_, nonce_,
                    base::encode_base64(base::as_text(credential_.salt)), credential_.iterations);
    said_ = fmt::format("{},{},", message.substr(header_bytes), answer);
    return {.outcome = kGoesOn, .answer = std::move(answer), .user = user_};
  }

  SaslStep last(std::string_view message) {
    const auto fields = sasl_fields(message, ',');
    if (fields.size() < 3 || fields[0] != binding_ || !fields.back().starts_with("p="))
      return refused("invalid SCRAM client-final message");
    // librdkafka before 2.6.1 sends its own part twice.
    const std::string whole = client_nonce_ + nonce_;
    if (fields[1] != "r=" + whole && fields[1] != "r=" + client_nonce_ + whole)
      return refused("the SCRAM nonce does not match");
    said_ += message.substr(0, message.size() - fields.back().size() - 1);
    const std::string proof = base::decode_base64(fields.back().substr(2)).value_or("");
    const bool is_proved = kafka::is_scram_proof(mechanism_, credential_, said_, base::as_bytes(proof));
    if (!is_known_) return refused("the user has no SCRAM credential for this mechanism");
    if (!is_proved) return refused("invalid password");
    if (users_.find(user_, mechanism_) != credential_)
      return refused("the credential changed during authentication");
    const base::Bytes signature = kafka::scram_hmac(mechanism_, credential_.server_key, said_);
    return {.outcome = kDone, .answer = "v=" + base::encode_base64(base::as_text(signature)), .user = user_};
  }

  const kafka::ScramMechanism mechanism_;
  const ScramUsers& users_;
  const std::string nonce_;
  std::string user_;
  std::string client_nonce_;
  std::string binding_;
  std::string said_;
  kafka::ScramCredential credential_;
  bool is_known_ = false;
};

}  // namespace

SaslExchange plain_exchange(const base::Properties& options) {
  return [&options](std::string_view message) -> SaslStep {
    const auto fields = sasl_fields(message, '\0');
    if (fields.size() != 3 || fields[1].empty() || fields[2].empty())
      return refuse("PLAIN", "", "malformed SASL message");
    const std::string user(fields[1]);
    const auto found = options.find("user_" + user);
    const bool is_known = found != options.end();
    if (!kafka::is_same_secret(fields[2], is_known ? std::string_view(found->second) : ""))
      return refuse("PLAIN", user, is_known ? "invalid password" : "unknown user");
    if (!fields[0].empty() && fields[0] != user) return refuse_as_another(user);
    return {.outcome = kDone, .user = user};
  };
}

SaslExchange plain_exchange(const base::Properties& options, ScramPasswords& passwords) {
  return [&options, &passwords, attempt = std::shared_ptr<ScramPasswords::Attempt>()](
             std::string_view message) mutable -> SaslStep {
    SaslStep configured = plain_exchange(options)(message);
    const std::string user = configured.user;
    if (configured.outcome == kDone || user.empty() || message.size() > kScramBytesMax) return configured;
    const auto fields = sasl_fields(message, '\0');
    if (!attempt) {
      attempt = std::make_shared<ScramPasswords::Attempt>(passwords.begin(user, fields[2]));
      auto verify = [attempt, &passwords] {
        passwords.look_up(*attempt);  // Another connection may have verified the same password meanwhile.
        if (!attempt->match) attempt->verify();
      };
      if (!attempt->match) return {.outcome = kGoesOn, .user = user, .slow_work = std::move(verify)};
    }
    if (options.contains("user_" + user)) return configured;
    if (const auto accepted = passwords.finish(*attempt); !accepted)
      return refuse("PLAIN", user, accepted.error().what());
    if (!fields[0].empty() && fields[0] != user) return refuse_as_another(user);
    return {.outcome = kDone, .user = user};
  };
}

SaslExchange scram_exchange(kafka::ScramMechanism mechanism, const ScramUsers& users, std::string nonce) {
  return Scram(mechanism, users, std::move(nonce));
}

SaslExchange bearer_exchange(std::function<base::Result<TokenHolder>(std::string_view)> check) {
  return [check = std::move(check), is_refused = false](std::string_view message) mutable -> SaslStep {
    static constexpr std::string_view kBearer = "auth=Bearer ";
    constexpr const char* kInvalid = R"({"status":"invalid_token"})";
    if (is_refused) return {.answer = kInvalid};
    const auto fields = sasl_fields(message, '\1');
    const auto header = sasl_fields(fields[0], ',');
    const auto auth = std::ranges::find_if(fields, [](std::string_view field) {
      return field.size() > kBearer.size() &&
             ::strncasecmp(field.data(), kBearer.data(), kBearer.size()) == 0;
    });
    if (header.size() != 3 || header[0] != "n" || auth == fields.end() || !message.ends_with("\1\1"))
      return refuse("OAUTHBEARER", "", "malformed SASL message");
    const auto holder = check(auth->substr(kBearer.size()));
    // The client is told first, and refused when it has answered.
    is_refused = !holder;
    if (!holder) return {.outcome = kGoesOn, .answer = kInvalid, .why = holder.error().what()};
    if (!acts_as_itself(header[1], holder->user)) return refuse_as_another(holder->user);
    return {.outcome = kDone, .user = holder->user, .expires_ms = holder->expires_ms};
  };
}

}  // namespace penstock::security
