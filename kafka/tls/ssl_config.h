// Kafka's ssl.* configs that both ends of a connection have.
//
// Threads: loaded once, then read by any.
#pragma once

#include <string>
#include <vector>

#include "base/config.h"
#include "base/secret.h"

namespace penstock::kafka {

struct SslConfig final : base::ConfigSection {
  template <typename T>
  using Key = base::Key<T>;
  using Secret = base::Secret;
  using Update = base::Update;

  Key<std::string> keystore_type{
      this,
      "ssl.keystore.type",
      "JKS",
      {},
      Update::kReadOnly,
      "The format of the key store: JKS, PKCS12 or PEM, in any case. JKS and PKCS12 each read both formats."};
  Key<std::string> keystore_location{
      this,
      "ssl.keystore.location",
      "",
      {},
      Update::kReadOnly,
      "The key store file, with the private key and its certificate chain. It is reloaded when it changes."};
  Key<std::string> key_location{
      this,
      "penstock.ssl.key.location",
      "",
      {},
      Update::kReadOnly,
      "The PEM file with the private key, if ssl.keystore.location contains only certificates."};
  Key<Secret> keystore_password{this, "ssl.keystore.password", {},
                                {},   Update::kReadOnly,       "The password of a JKS or PKCS12 key store."};
  Key<Secret> key_password{
      this,
      "ssl.key.password",
      {},
      {},
      Update::kReadOnly,
      "The password of the private key. For JKS and PKCS12, the default is the store password."};
  Key<Secret> keystore_key{
      this, "ssl.keystore.key", {},
      {},   Update::kReadOnly,  "The private key in PEM format, as an alternative to ssl.keystore.location."};
  Key<Secret> keystore_chain{
      this,
      "ssl.keystore.certificate.chain",
      {},
      {},
      Update::kReadOnly,
      "The certificate chain for ssl.keystore.key in PEM format, starting with the leaf certificate."};
  Key<std::string> truststore_type{
      this,
      "ssl.truststore.type",
      "JKS",
      {},
      Update::kReadOnly,
      "The format of the trust store. It takes the same values as ssl.keystore.type."};
  Key<std::string> truststore_location{
      this,
      "ssl.truststore.location",
      "",
      {},
      Update::kReadOnly,
      "The trust store file, with the trusted CA certificates. It is reloaded when it changes."};
  Key<Secret> truststore_password{
      this,
      "ssl.truststore.password",
      {},
      {},
      Update::kReadOnly,
      "The password of a JKS or PKCS12 trust store. Without it, the integrity of the store is not checked."};
  Key<Secret> truststore_certificates{
      this,
      "ssl.truststore.certificates",
      {},
      {},
      Update::kReadOnly,
      "The trusted certificates in PEM format, as an alternative to ssl.truststore.location."};
  Key<std::vector<std::string>> enabled_protocols{
      this,
      "ssl.enabled.protocols",
      {"TLSv1.2", "TLSv1.3"},
      {},
      Update::kReadOnly,
      "The enabled TLS versions. Versions before TLSv1.2 are ignored with a warning."};
  Key<std::vector<std::string>> cipher_suites{
      this,
      "ssl.cipher.suites",
      {},
      {},
      Update::kReadOnly,
      "The cipher suites, by their IANA names; by default those with "
      "forward secrecy and authenticated encryption. Unsupported ones are ignored with a warning."};
  Key<std::string> host_check{this,
                              "ssl.endpoint.identification.algorithm",
                              "https",
                              {},
                              Update::kReadOnly,
                              "Whether outgoing TLS connections verify the server's host name against its "
                              "certificate. Empty disables the verification."};
};

}  // namespace penstock::kafka
