#include "kafka/tls/context.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <strings.h>

#include <algorithm>
#include <ctime>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/config_text.h"
#include "kafka/tls/key_store.h"

namespace penstock::kafka {

using base::Errc;
using base::fail;

namespace {

constexpr std::int64_t kStoreBytesMax = 4 << 20;
constexpr const char* kCiphersOfTls12 = "ECDHE+AESGCM:ECDHE+CHACHA20";

base::Error bad(std::string_view key, std::string_view why) {
  return fail_config(Errc::kInvalidArgument, key, why).error();
}

base::Result<base::Bytes> read_store(base::Disk& disk, const base::ConfigKey& key, const std::string& path) {
  if (path.empty()) return base::Bytes();
  auto bytes = base::read_file(disk, path, kStoreBytesMax);
  if (!bytes) return fail(bytes.error().in_config(key.name()));
  return bytes;
}

bool has_value(const base::Key<std::string>& key, const char* value) {
  return ::strcasecmp(key().c_str(), value) == 0;
}

base::Result<> check_store_type(const base::Key<std::string>& type) {
  // A JCEKS provider reads JKS files too. A real JCEKS file gets its own error.
  if (has_value(type, "JKS") || has_value(type, "PKCS12") || has_value(type, "PEM") ||
      has_value(type, "JCEKS"))
    return {};
  return fail(bad(type.name(), fmt::format("invalid value '{}': expected JKS, PKCS12 or PEM", type())));
}

// Kafka trims passwords, which matters when a config provider reads one from a file with a final newline.
std::string trimmed(const base::Secret& password) {
  return std::string(base::trim_config_value(password.text));
}

// `source` is the config, followed by the file if there is one.
base::Result<KeyMaterial> read_pem(const std::string& source, std::string_view text,
                                   const base::Secret& password) {
  // PKCS12 files and DER certificates both begin with a SEQUENCE that has a long length.
  if (is_jks(base::as_bytes(text)) || text.starts_with("0\x82") || text.starts_with("0\x83"))
    return fail(bad(source, "the file is binary, not PEM; for a JKS or PKCS12 store, set that store type"));
  auto found = parse_pem(text, trimmed(password));
  if (!found) return fail(bad(source, found.error().what()));
  return found;
}

std::string source_of(const base::Key<std::string>& location) {
  return fmt::format("{}: {}", location.name(), location());
}

std::string key_source(const SslConfig& config) {
  return config.keystore_key().text.empty() ? source_of(config.keystore_location) : "ssl.keystore.key";
}

base::Result<std::vector<KeyEntry>> read_pem_keys(const SslConfig& config, const TlsContext::Files& files) {
  const bool is_inline = !config.keystore_key().text.empty();
  TRY_ASSIGN(KeyMaterial first,
             read_pem(is_inline ? "ssl.keystore.certificate.chain" : source_of(config.keystore_location),
                      is_inline ? config.keystore_chain().text : base::as_text(files.keystore),
                      config.key_password()));
  TRY_ASSIGN(KeyMaterial second, read_pem(is_inline ? "ssl.keystore.key" : source_of(config.key_location),
                                          is_inline ? config.keystore_key().text : base::as_text(files.key),
                                          config.key_password()));
  std::ranges::move(second.certificates, std::back_inserter(first.certificates));
  std::vector<KeyEntry> keys;
  if (first.key || second.key)
    keys.push_back({"", std::move(first.key ? first.key : second.key), std::move(first.certificates)});
  return keys;
}

// Returns at least one key, each with a certificate, in order of preference.
base::Result<std::vector<KeyEntry>> read_keys(const SslConfig& config, const TlsContext::Files& files) {
  std::vector<KeyEntry> keys;
  if (has_value(config.keystore_type, "PEM")) {
    TRY_ASSIGN(keys, read_pem_keys(config, files));
  } else {
    const std::string of_store = trimmed(config.keystore_password());
    const std::string of_key = trimmed(config.key_password());
    auto store = parse_key_store(files.keystore, {of_store, of_key.empty() ? of_store : of_key});
    if (!store) return fail(bad(key_source(config), store.error().what()));
    keys = std::move(store->keys);
  }
  if (keys.empty()) return fail(bad(key_source(config), "no private key found"));
  std::erase_if(keys, [](const KeyEntry& entry) { return entry.chain.empty(); });
  if (keys.empty()) return fail(bad(key_source(config), "no certificate found"));
  sort_as_java(keys);
  return keys;
}

base::Result<std::vector<Certificate>> read_trusted(const SslConfig& config, const TlsContext::Files& files) {
  const std::string& text = config.truststore_certificates().text;
  const std::string source =
      text.empty() ? source_of(config.truststore_location) : "ssl.truststore.certificates";
  std::vector<Certificate> trusted;
  if (has_value(config.truststore_type, "PEM")) {
    TRY_ASSIGN(KeyMaterial found,
               read_pem(source, text.empty() ? base::as_text(files.truststore) : text, {}));
    trusted = std::move(found.certificates);
  } else {
    const std::string password = trimmed(config.truststore_password());
    auto store =
        parse_key_store(files.truststore, {password.empty() ? std::nullopt : std::optional(password), {}});
    if (!store) return fail(bad(source, store.error().what()));
    trusted = std::move(store->trusted);
  }
  if (trusted.empty()) return fail(bad(source, "no certificate found"));
  return trusted;
}

// `use` is SSL_CTX_use_cert_and_key or SSL_use_cert_and_key.
template <typename Target, typename Use>
bool install_key(Target* target, Use use, const KeyEntry& entry) {
  STACK_OF(X509)* issuers = sk_X509_new_null();
  for (std::size_t i = 1; i < entry.chain.size(); ++i) sk_X509_push(issuers, entry.chain[i].get());
  const int used = use(target, entry.chain.front().get(), entry.key.get(), issuers, 1);
  sk_X509_free(issuers);
  return used == 1;
}

bool is_issued_by_one_of(const KeyEntry& entry, const STACK_OF(X509_NAME) * issuers) {
  for (int i = 0; i < sk_X509_NAME_num(issuers); ++i) {
    for (const Certificate& certificate : entry.chain) {
      if (X509_NAME_cmp(X509_get_issuer_name(certificate.get()), sk_X509_NAME_value(issuers, i)) == 0)
        return true;
    }
  }
  return false;
}

std::int64_t end_of(const X509* certificate) {
  std::tm time{};
  if (ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &time) != 1) return 0;
  return static_cast<std::int64_t>(::timegm(&time)) * 1000;
}

// Kafka's rules on which configs go together.
base::Result<> check_keystore(const SslConfig& config) {
  TRY(check_store_type(config.keystore_type));
  const bool is_pem = has_value(config.keystore_type, "PEM");
  const bool has_key = !config.keystore_key().text.empty();
  const bool has_chain = !config.keystore_chain().text.empty();
  const bool has_file = !config.keystore_location().empty();
  const bool has_password = !config.keystore_password().text.empty();
  if (has_key != has_chain) {
    return fail(bad(has_key ? "ssl.keystore.certificate.chain" : "ssl.keystore.key",
                    "is missing: ssl.keystore.key and ssl.keystore.certificate.chain must be set together"));
  }
  if (has_key && !is_pem) return fail(bad("ssl.keystore.type", "must be PEM when ssl.keystore.key is set"));
  if (has_key && has_file)
    return fail(bad("ssl.keystore.location", "cannot be set together with ssl.keystore.key"));
  if (!config.key_location().empty() && !(is_pem && has_file)) {
    return fail(bad("penstock.ssl.key.location", "needs ssl.keystore.type=PEM and ssl.keystore.location"));
  }
  if (is_pem && has_password) {
    return fail(bad("ssl.keystore.password",
                    "is not supported for PEM; use ssl.key.password for an encrypted private key"));
  }
  if (!is_pem && has_file && !config.keystore_password.is_set()) {
    return fail(bad("ssl.keystore.password",
                    "is missing: the JKS or PKCS12 key store in ssl.keystore.location needs a password"));
  }
  return {};
}

base::Result<> check_truststore(const SslConfig& config) {
  TRY(check_store_type(config.truststore_type));
  const bool is_pem = has_value(config.truststore_type, "PEM");
  const bool is_inline = !config.truststore_certificates().text.empty();
  if (is_inline && !is_pem) {
    return fail(bad("ssl.truststore.type", "must be PEM when ssl.truststore.certificates is set"));
  }
  if (is_inline && !config.truststore_location().empty()) {
    return fail(bad("ssl.truststore.location", "cannot be set together with ssl.truststore.certificates"));
  }
  if (is_pem && !config.truststore_password().text.empty()) {
    return fail(bad("ssl.truststore.password", "is not supported for a PEM trust store"));
  }
  return {};
}

// Sets just these. Returns whether there are some of TLS 1.2 and of 1.3.
base::Result<std::pair<bool, bool>> use_ciphers(SSL_CTX* context, const std::vector<std::string>& wanted,
                                                std::vector<std::string>& warnings) {
  if (wanted.empty()) {
    SSL_CTX_set_cipher_list(context, kCiphersOfTls12);
    return std::pair(true, true);
  }
  SSL_CTX_set_cipher_list(context, "ALL:!aNULL:!PSK:!SRP");
  SSL_CTX_set_dh_auto(context, 1);  // A server cannot use DHE suites without parameters.
  const STACK_OF(SSL_CIPHER)* all = SSL_CTX_get_ciphers(context);
  std::string of_12;
  std::string of_13;
  std::vector<std::string> ignored;
  for (const std::string& name : wanted) {
    const SSL_CIPHER* found = nullptr;
    for (int i = 0; i < sk_SSL_CIPHER_num(all) && found == nullptr; ++i) {
      const SSL_CIPHER* cipher = sk_SSL_CIPHER_value(all, i);
      if (name == SSL_CIPHER_standard_name(cipher)) found = cipher;
    }
    // Java lists this signal among its cipher suites. OpenSSL always sends it.
    if (found == nullptr && name != "TLS_EMPTY_RENEGOTIATION_INFO_SCSV") ignored.push_back(name);
    if (found == nullptr) continue;
    std::string& list = std::string_view(SSL_CIPHER_get_version(found)) == "TLSv1.3" ? of_13 : of_12;
    list += (list.empty() ? "" : ":") + std::string(SSL_CIPHER_get_name(found));
  }
  if (of_12.empty() && of_13.empty())
    return fail(bad("ssl.cipher.suites", fmt::format("none of {} is supported", fmt::join(wanted, ", "))));
  if (!ignored.empty())
    warnings.push_back(
        fmt::format("Ignoring unsupported entries of ssl.cipher.suites: {}", fmt::join(ignored, ", ")));
  if (!of_12.empty()) SSL_CTX_set_cipher_list(context, of_12.c_str());
  if (!of_13.empty()) SSL_CTX_set_ciphersuites(context, of_13.c_str());
  return std::pair(!of_12.empty(), !of_13.empty());
}

base::Result<> check_protocols(const std::vector<std::string>& versions, std::vector<std::string>& warnings) {
  std::vector<std::string> obsolete;
  for (const std::string& name : versions) {
    if (name == "TLSv1.2" || name == "TLSv1.3") continue;
    if (name != "TLSv1.1" && name != "TLSv1" && name != "SSLv3" && name != "SSLv2Hello")
      return fail(
          bad("ssl.enabled.protocols", fmt::format("invalid value '{}': expected TLSv1.2 or TLSv1.3", name)));
    obsolete.push_back(name);
  }
  if (obsolete.empty()) return {};
  if (obsolete.size() == versions.size())
    return fail(bad("ssl.enabled.protocols", "it lists only obsolete versions; add TLSv1.2 or TLSv1.3"));
  warnings.push_back(
      fmt::format("Ignoring obsolete entries of ssl.enabled.protocols: {}", fmt::join(obsolete, ", ")));
  return {};
}

}  // namespace

base::Result<TlsContext::Files> TlsContext::read_files(const SslConfig& config, base::Disk& disk) {
  Files files;
  TRY_ASSIGN(files.keystore, read_store(disk, config.keystore_location, config.keystore_location()));
  TRY_ASSIGN(files.key, read_store(disk, config.key_location, config.key_location()));
  TRY_ASSIGN(files.truststore, read_store(disk, config.truststore_location, config.truststore_location()));
  return files;
}

TlsContext::TlsContext(ssl_ctx_st* context) : context_(context) {}

TlsContext::~TlsContext() { SSL_CTX_free(context_); }

base::Result<> TlsContext::use_key(const SslConfig& config, const Files& files) {
  TRY(check_keystore(config));
  const bool is_inline = !config.keystore_key().text.empty();
  if (!is_inline && config.keystore_location().empty()) return {};
  TRY_ASSIGN(std::vector<KeyEntry> keys, read_keys(config, files));
  std::string first_error;
  for (KeyEntry& entry : keys) {
    if (install_key(context_, SSL_CTX_use_cert_and_key, entry)) {
      keys_.push_back(std::move(entry));
      continue;
    }
    const std::string error = fmt::format(
        "{}the private key and the first certificate do not match, or a key or signature is too weak: {}",
        entry.alias.empty() ? "" : fmt::format("alias \"{}\": ", entry.alias), take_openssl_error());
    warnings_.push_back(fmt::format("Ignoring a key of {}: {}", key_source(config), error));
    if (first_error.empty()) first_error = error;
  }
  if (keys_.empty()) return fail(bad(key_source(config), first_error));
  // OpenSSL keeps the last key of each type, so the preferred keys are installed last.
  for (std::size_t i = keys_.size(); i-- > 0;) install_key(context_, SSL_CTX_use_cert_and_key, keys_[i]);
  std::set<int> types;
  for (const KeyEntry& entry : keys_) {
    if (types.insert(EVP_PKEY_get_base_id(entry.key.get())).second)
      expires_ms_ = std::min(expires_ms_, end_of(entry.chain.front().get()));
  }
  return {};
}

// Like Java, a client presents the first key whose chain has an issuer that the server asks for.
int TlsContext::choose_client_key(ssl_st* connection, void* self) {
  auto& context = *static_cast<TlsContext*>(self);
  const STACK_OF(X509_NAME)* issuers = SSL_get0_peer_CA_list(connection);
  auto chosen = std::ranges::find_if(
      context.keys_, [issuers](const KeyEntry& entry) { return is_issued_by_one_of(entry, issuers); });
  if (chosen == context.keys_.end()) chosen = context.keys_.begin();
  context.presented_index_ = static_cast<std::size_t>(chosen - context.keys_.begin());
  SSL_certs_clear(connection);
  return install_key(connection, SSL_use_cert_and_key, *chosen) ? 1 : 0;
}

const KeyEntry* TlsContext::presented_key() const {
  return keys_.empty() ? nullptr : &keys_[presented_index_];
}

// Whether there are any.
base::Result<bool> TlsContext::use_trusted(const SslConfig& config, const Files& files, bool is_server) {
  TRY(check_truststore(config));
  const bool is_inline = !config.truststore_certificates().text.empty();
  if (!is_inline && config.truststore_location().empty()) return false;
  TRY_ASSIGN(const std::vector<Certificate> trusted, read_trusted(config, files));
  X509_STORE* store = SSL_CTX_get_cert_store(context_);
  for (const Certificate& certificate : trusted) {
    X509_STORE_add_cert(store, certificate.get());
    // Clients with several certificates choose by these.
    if (is_server) SSL_CTX_add_client_CA(context_, certificate.get());
  }
  // As in Java, whatever is in a trust store is trusted, not only what signs itself.
  X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN);
  return true;
}

base::Result<> TlsContext::limit(const SslConfig& config) {
  if (!config.host_check().empty() && !has_value(config.host_check, "https")) {
    return fail(
        bad(config.host_check.name(),
            fmt::format("invalid value '{}': expected https, or an empty value", config.host_check())));
  }
  TRY(check_protocols(config.enabled_protocols(), warnings_));
  TRY_ASSIGN(const auto ciphers, use_ciphers(context_, config.cipher_suites(), warnings_));
  const std::vector<std::string>& versions = config.enabled_protocols();
  const auto is_enabled = [&](std::string_view version) {
    return versions.empty() || std::ranges::find(versions, version) != versions.end();
  };
  const bool has_12 = is_enabled("TLSv1.2") && ciphers.first;
  const bool has_13 = is_enabled("TLSv1.3") && ciphers.second;
  if (!has_12 && !has_13) {
    return fail(bad("ssl.cipher.suites",
                    "none of the cipher suites can be used with the TLS versions in ssl.enabled.protocols"));
  }
  SSL_CTX_set_min_proto_version(context_, has_12 ? TLS1_2_VERSION : TLS1_3_VERSION);
  SSL_CTX_set_max_proto_version(context_, has_13 ? TLS1_3_VERSION : TLS1_2_VERSION);
  SSL_CTX_set_options(context_, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION | SSL_OP_NO_TICKET |
                                    SSL_OP_CIPHER_SERVER_PREFERENCE);
  SSL_CTX_set_num_tickets(context_, 0);
  SSL_CTX_set_session_cache_mode(context_, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_mode(context_, SSL_MODE_RELEASE_BUFFERS);  // Idle connections hold none.
  return {};
}

base::Result<std::shared_ptr<const TlsContext>> TlsContext::for_server(const SslConfig& config,
                                                                       const Files& files,
                                                                       PeerCertificate peer) {
  const std::shared_ptr<TlsContext> made(new TlsContext(SSL_CTX_new(TLS_server_method())));
  TRY(made->limit(config));
  TRY(made->use_key(config, files));
  if (SSL_CTX_get0_certificate(made->context_) == nullptr) {
    return fail(bad("ssl.keystore.location", "is missing: TLS needs a private key and its certificate"));
  }
  TRY_ASSIGN(const bool is_anybody_trusted, made->use_trusted(config, files, true));
  if (peer == PeerCertificate::kNone) return made;
  if (!is_anybody_trusted) {
    return fail(bad("ssl.truststore.location",
                    "is missing: ssl.client.auth needs the CA certificates that verify client certificates"));
  }
  SSL_CTX_set_verify(
      made->context_,
      SSL_VERIFY_PEER | (peer == PeerCertificate::kRequired ? SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0), nullptr);
  return made;
}

base::Result<std::shared_ptr<const TlsContext>> TlsContext::for_client(const SslConfig& config,
                                                                       const Files& files) {
  const std::shared_ptr<TlsContext> made(new TlsContext(SSL_CTX_new(TLS_client_method())));
  TRY(made->limit(config));
  TRY(made->use_key(config, files));
  TRY_ASSIGN(const bool is_anybody_trusted, made->use_trusted(config, files, false));
  if (made->keys_.size() > 1) SSL_CTX_set_cert_cb(made->context_, &choose_client_key, made.get());
  if (!is_anybody_trusted) SSL_CTX_set_default_verify_paths(made->context_);
  SSL_CTX_set_verify(made->context_, SSL_VERIFY_PEER, nullptr);
  return made;
}

}  // namespace penstock::kafka
