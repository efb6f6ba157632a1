// What the configs say of the way into one listener, checked: its keys, who may log in and how, and how this
// node gets into the same listener of another.
//
// Threads: made once, then read by any.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "broker/security/login/name_rules.h"
#include "broker/server/auth/token_issuer.h"
#include "broker/server/config/config.h"
#include "kafka/sasl/login.h"
#include "kafka/tls/serving/keys.h"

namespace penstock::server {

struct Door {
  struct Mechanism {
    base::Properties options;  // Of sasl.jaas.config or the JAAS file.
    std::int64_t reauth_ms = 0;
    bool uses_scram_credentials = false;  // Only PLAIN sets this.
    std::unique_ptr<TokenIssuer> issuer;  // Of OAUTHBEARER.
  };

  security::LoginConfig config;
  bool is_for_nodes = false;            // Under NodeTls, and under nothing of the rest.
  std::unique_ptr<kafka::TlsKeys> tls;  // Null: plain.
  security::NameRules names;
  std::map<std::string, Mechanism> mechanisms;  // Empty: no SASL.
  std::optional<kafka::SaslLogin> own_login;
};

struct DoorUse {
  SecurityProtocol protocol{};
  bool is_bound = false;
  // The config with the mechanism by which this node logs in there at others. Null: it connects to nobody
  // there.
  const base::Key<std::string>* own_mechanism = nullptr;
};

// Reads no file except the JAAS file. ERRORS: kInvalidArgument and kUnsupported naming the config.
base::Result<std::unique_ptr<Door>> make_door(const std::string& listener, const DoorUse& use,
                                              const base::Properties& properties);

// Whether `key` is a listener.name.NAME.… that make_door() reads for this listener.
bool is_key_of_door(const std::string& listener, std::string_view key);

}  // namespace penstock::server
