#include <string>

#include <gtest/gtest.h>

#include "kafka/tls/context.h"
#include "kafka/tls/distinguished_name.h"
#include "kafka/tls/engine.h"
#include "tests/support/certificates.h"

namespace penstock::kafka::tls_test {
namespace {

using testing::Identity;
using Peer = TlsContext::PeerCertificate;
using Context = std::shared_ptr<const TlsContext>;

const Identity& authority() {
  static const Identity made({{"CN", "Test CA"}});
  return made;
}
const Identity& server() {
  static const Identity made({{"CN", "broker"}}, "DNS:broker.example,IP:127.0.0.1", &authority());
  return made;
}
const Identity& client() {
  static const Identity made({{"C", "DE"}, {"O", "Example"}, {"CN", "app"}}, "", &authority());
  return made;
}

base::Properties pem_of(const Identity& identity) {
  return {{"ssl.keystore.type", "PEM"},
          {"ssl.keystore.key", identity.key_pem()},
          {"ssl.keystore.certificate.chain", identity.certificate_pem()}};
}
base::Properties with_trust(base::Properties properties, const Identity& trusted = authority()) {
  properties["ssl.truststore.type"] = "PEM";
  properties["ssl.truststore.certificates"] = trusted.certificate_pem();
  return properties;
}

base::Result<Context> server_context(const base::Properties& properties, Peer peer = Peer::kNone,
                                     const TlsContext::Files& files = {}) {
  SslConfig config;
  EXPECT_TRUE(config.load(properties));
  return TlsContext::for_server(config, files, peer);
}
Context client_context(const base::Properties& properties) {
  SslConfig config;
  EXPECT_TRUE(config.load(properties));
  auto context = TlsContext::for_client(config, {});
  EXPECT_TRUE(context) << context.error().what();
  return *context;
}

// Both ends, and what each says of how they got on: "" when they agree.
struct Pair {
  Pair(Context of_server, Context of_client, const std::string& host = "broker.example")
      : ours(TlsEngine::accept(std::move(of_server))),
        theirs(TlsEngine::connect(std::move(of_client), host)) {
    for (int i = 0; i < 4; ++i) {
      step(*theirs, to_client, of_client_said);
      step(*ours, to_server, of_server_said);
    }
  }
  void step(TlsEngine& engine, base::Bytes& came, std::string& said) {
    if (!said.empty()) return;
    base::ByteSpan input(came);
    const auto done = engine.handshake(input);
    if (!done) said = done.error().what();
    // What comes after the handshake is for read().
    base::Bytes rest(input.begin(), input.end());
    came = std::move(rest);
    base::Bytes& other = &engine == ours.get() ? to_client : to_server;
    other.insert(other.end(), engine.out().begin(), engine.out().end());
    engine.out().clear();
    if (done && *done) {
      std::uint8_t none[1];
      base::ByteSpan more(came);
      if (const auto read = engine.read(more, none); !read) said = read.error().what();
      came.assign(more.begin(), more.end());
    }
  }

  std::unique_ptr<TlsEngine> ours;
  std::unique_ptr<TlsEngine> theirs;
  base::Bytes to_server;
  base::Bytes to_client;
  std::string of_server_said;
  std::string of_client_said;
};

TEST(Tls, CarriesBytesBothWaysAndKnowsTheClient) {
  for (const char* version : {"TLSv1.2", "TLSv1.3"}) {
    base::Properties properties = with_trust(pem_of(server()));
    properties["ssl.enabled.protocols"] = version;
    Pair pair(*server_context(properties, Peer::kRequired), client_context(with_trust(pem_of(client()))));
    ASSERT_EQ(pair.of_server_said + pair.of_client_said, "") << version;
    EXPECT_EQ(pair.ours->peer_name(), "CN=app,O=Example,C=DE");
    const std::string text(40'000, 'x');
    ASSERT_TRUE(pair.theirs->write(base::as_bytes(text)));
    std::string read;
    base::ByteSpan input(pair.theirs->out());
    for (std::uint8_t room[10'000]; read.size() < text.size();) {
      const auto count = pair.ours->read(input, room);
      ASSERT_TRUE(count && *count > 0);
      read.append(room, room + *count);
    }
    EXPECT_EQ(read, text);
    EXPECT_FALSE(pair.ours->has_pending());
    pair.theirs->out().clear();
    pair.theirs->end();
    input = pair.theirs->out();
    std::uint8_t none[1];
    EXPECT_EQ(pair.ours->read(input, none).value_or(1), 0U);
    EXPECT_TRUE(pair.ours->is_ended());
  }
}

TEST(Tls, EachEndRefusesWhatItShould) {
  const Identity stranger({{"CN", "Another CA"}});
  const Identity expired({{"CN", "broker"}}, "DNS:broker.example", &authority(), -1);
  const Identity expired_client({{"CN", "app"}}, "", &authority(), -1);
  const Identity of_stranger({{"CN", "app"}}, "", &stranger);
  const auto plain = with_trust({});

  const Context good = *server_context(pem_of(server()));
  const Context demanding = *server_context(with_trust(pem_of(server())), Peer::kRequired);
  struct Case {
    Context server;
    base::Properties client;
    std::string host;
    std::string client_says;
    std::string server_says;
  };
  const std::vector<Case> cases = {
      {good, with_trust({}, stranger), "broker.example", "unable to get local issuer certificate",
       "unknown ca"},
      {good, plain, "other.example", "hostname mismatch", ""},
      {good, plain, "127.0.0.2", "IP address mismatch", ""},
      {*server_context(pem_of(expired)), plain, "broker.example", "certificate has expired",
       "certificate expired"},
      {demanding, plain, "broker.example", "certificate required", "peer did not return a certificate"},
      {demanding, with_trust(pem_of(of_stranger)), "broker.example", "unknown ca",
       "unable to get local issuer"},
      {demanding, with_trust(pem_of(expired_client)), "broker.example", "certificate expired",
       "certificate has expired"}};
  for (const Case& each : cases) {
    const Pair pair(each.server, client_context(each.client), each.host);
    EXPECT_TRUE(pair.of_client_said.contains(each.client_says))
        << each.client_says << ": " << pair.of_client_said;
    EXPECT_TRUE(pair.of_server_said.contains(each.server_says))
        << each.server_says << ": " << pair.of_server_said;
    EXPECT_FALSE(pair.of_client_said.empty() || pair.of_server_said.empty());
  }
  const Pair by_address(good, client_context(plain), "127.0.0.1");
  EXPECT_EQ(by_address.of_client_said, "");
}

TEST(Tls, WhatIsNotTlsIsRefused) {
  const auto engine = TlsEngine::accept(*server_context(pem_of(server())));
  const std::string request("\0\0\0\x12\0\x12\0\0", 8);
  base::ByteSpan input = base::as_bytes(request);
  const auto done = engine->handshake(input);
  ASSERT_FALSE(done);
  EXPECT_EQ(done.error().code(), base::Errc::kPermissionDenied);
}

TEST(Tls, ReadsKeyStoresAsTheyComeFromPeople) {
  // In one line, as in a properties file, with text around it.
  std::string line = "Bag Attributes " + server().certificate_pem() + server().key_pem("secret");
  std::erase(line, '\n');
  const TlsContext::Files in_line{.keystore = {line.begin(), line.end()}, .truststore = {}};
  EXPECT_TRUE(server_context(
      {{"ssl.keystore.type", "PEM"}, {"ssl.keystore.location", "/a"}, {"ssl.key.password", "secret"}},
      Peer::kNone, in_line));
  const std::string store = server().pkcs12("secret");
  const TlsContext::Files pkcs12{.keystore = {store.begin(), store.end()}, .truststore = {}};
  for (const char* type : {"PKCS12", "JKS"}) {
    EXPECT_TRUE(server_context(
        {{"ssl.keystore.type", type}, {"ssl.keystore.location", "/a"}, {"ssl.keystore.password", "secret"}},
        Peer::kNone, pkcs12));
  }
}

TEST(Tls, SaysWhichConfigIsWrong) {
  const std::string store = server().pkcs12("secret");
  const TlsContext::Files pkcs12{.keystore = {store.begin(), store.end()}, .truststore = {}};
  const base::Properties good = pem_of(server());
  const auto changed = [&](const std::string& key, const std::string& value) {
    base::Properties properties = good;
    properties[key] = value;
    return properties;
  };
  const std::vector<std::pair<base::Properties, std::string>> cases = {
      {{}, "config ssl.keystore.location: is missing"},
      {changed("ssl.keystore.type", "JKS"), "config ssl.keystore.type: "},
      {changed("ssl.keystore.certificate.chain", ""), "config ssl.keystore.certificate.chain: is missing"},
      {changed("ssl.keystore.key", ""), "config ssl.keystore.key: is missing"},
      {changed("ssl.keystore.key", client().key_pem()), "config ssl.keystore.key: the private key and"},
      {changed("ssl.keystore.key", server().key_pem("secret")),
       "config ssl.keystore.key: cannot read the private"},
      {changed("ssl.keystore.location", "/a"), "config ssl.keystore.location: "},
      {changed("ssl.cipher.suites", "TLS_RSA_WITH_NOTHING"),
       "config ssl.cipher.suites: none of TLS_RSA_WITH_NOTHING "},
      {changed("ssl.enabled.protocols", "TLSv1,TLSv1.1"),
       "config ssl.enabled.protocols: it lists only obsolete"},
      {changed("ssl.enabled.protocols", "TLSv1.2,TLS1.3"),
       "config ssl.enabled.protocols: invalid value 'TLS1.3'"},
      {changed("ssl.keystore.type", "PKCS11"), "config ssl.keystore.type: invalid value 'PKCS11'"},
      {changed("ssl.endpoint.identification.algorithm", "none"),
       "config ssl.endpoint.identification.algorithm: invalid"},
      {changed("ssl.keystore.certificate.chain",
               "\n\n-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----"),
       "config ssl.keystore.certificate.chain: cannot read the certificate at line 3: "},
      {{{"ssl.keystore.location", "/a"}, {"ssl.keystore.type", "PEM"}},
       "config ssl.keystore.location: /a: the file is binary"},
      {{{"ssl.keystore.location", "/a"}}, "config ssl.keystore.password: is missing"},
      {{{"ssl.keystore.location", "/a"}, {"ssl.keystore.password", "wrong"}},
       "config ssl.keystore.location: /a: the store password is wrong"}};
  for (const auto& [properties, expected] : cases) {
    const auto context = server_context(properties, Peer::kNone, pkcs12);
    ASSERT_FALSE(context) << expected;
    EXPECT_TRUE(context.error().what().starts_with(expected)) << context.error().what();
  }
  const auto trusting_nobody = server_context(good, Peer::kRequired);
  ASSERT_FALSE(trusting_nobody);
  EXPECT_TRUE(trusting_nobody.error().what().starts_with("config ssl.truststore.location: is missing"));
}

TEST(Tls, SpeaksOnlyTheCiphersThatAreNamed) {
  base::Properties properties = pem_of(server());
  properties["ssl.cipher.suites"] = "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384";
  base::Properties other = with_trust({});
  EXPECT_EQ(Pair(*server_context(properties), client_context(other)).of_client_said, "");
  other["ssl.cipher.suites"] = "TLS_AES_128_GCM_SHA256";
  EXPECT_NE(Pair(*server_context(properties), client_context(other)).of_client_said, "");
}

TEST(Tls, IgnoresUnsupportedProtocolsAndCiphersWithAWarning) {
  base::Properties properties = pem_of(server());
  properties["ssl.enabled.protocols"] = "TLSv1.2,TLSv1.1,TLSv1";
  properties["ssl.cipher.suites"] =
      "SSL_RSA_WITH_RC4_128_SHA,TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384,TLS_EMPTY_RENEGOTIATION_INFO_SCSV";
  const Context context = server_context(properties).value();
  EXPECT_EQ(context->warnings(),
            (std::vector<std::string>{
                "Ignoring obsolete entries of ssl.enabled.protocols: TLSv1.1, TLSv1",
                "Ignoring unsupported entries of ssl.cipher.suites: SSL_RSA_WITH_RC4_128_SHA"}));
  EXPECT_EQ(Pair(context, client_context(with_trust({}))).of_client_said, "");
  EXPECT_NE(Pair(context, client_context(with_trust({{"ssl.enabled.protocols", "TLSv1.3"}}))).of_client_said,
            "");
}

TEST(DistinguishedName, IsWrittenAsByJava) {
  // Of X500Principal.getName() in OpenJDK 17.
  const Identity odd(
      {{"C", "DE"}, {"emailAddress", "a@b.c"}, {"O", " A, \"B\" + C=#; "}, {"CN", "J\u00fcrgen"}});
  EXPECT_EQ(distinguished_name(odd.subject()),
            "CN=J\u00fcrgen,O=\\ A\\, \\\"B\\\" \\+ C\\=\\#\\;\\ ,1.2.840.113549.1.9.1=#1605614062"
            "2e63,C=DE");
}

}  // namespace
}  // namespace penstock::kafka::tls_test
