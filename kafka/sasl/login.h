// A client's side of SASL, without a socket, and the line of Java's that says who it is.
//
// Threads: values. Source: RFC 4616 (PLAIN), RFC 5802 (SCRAM), RFC 7628 (OAUTHBEARER), KIP-85
// (sasl.jaas.config).
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/config.h"
#include "base/error.h"
#include "base/secret.h"
#include "kafka/sasl/jaas.h"

namespace penstock::kafka {

inline constexpr std::string_view kOAuthBearerMechanism = "OAUTHBEARER";
// This is only a value of sasl.mechanism. On the wire, the client uses OAUTHBEARER, which MSK also accepts.
inline constexpr std::string_view kMskIamMechanism = "AWS_MSK_IAM";

struct SaslLogin {
  std::string mechanism;  // PLAIN, SCRAM-SHA-256, SCRAM-SHA-512; OAUTHBEARER, whose token is the password.
  std::string user;
  base::Secret password;
  base::Properties extensions{};  // Only OAUTHBEARER sends these (KIP-342).
};

// ERRORS: kUnsupported unless the mechanism authenticates with a username and a password.
base::Result<> check_client_mechanism(std::string_view mechanism);
// Parses `jaas`, the value of sasl.jaas.config. If that is empty, reads KafkaClient from the JAAS file.
// Blocks.
base::Result<JaasOptions> client_jaas_options(std::string_view mechanism, std::string_view jaas);
// ERRORS: kInvalidArgument, naming the source of the options, if the username or the password is missing.
base::Result<SaslLogin> sasl_login(std::string_view mechanism, JaasOptions jaas);

class SaslClient {
 public:
  SaslClient(SaslLogin login, std::string nonce);

  std::string first() const;
  // What to send after the server's message; nullopt when the login is done. May take milliseconds.
  // ERRORS: kPermissionDenied when the server does not keep to the rules, or does not know the password.
  base::Result<std::optional<std::string>> next(std::string_view heard);

 private:
  const SaslLogin login_;
  const std::string nonce_;
  std::string awaited_;  // The server's last message, once ours has gone.
};

}  // namespace penstock::kafka
