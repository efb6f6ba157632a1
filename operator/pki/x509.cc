#include "operator/pki/x509.h"

#include <arpa/inet.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/sha.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <ctime>

#include "kafka/tls/key_material.h"
#include "kafka/tls/user_certificate.h"

namespace penstock::pki {
namespace {

using base::Errc;
using base::Result;
using kafka::Certificate;
using kafka::KeyMaterial;
using kafka::PrivateKey;

// Brokers recognize a KafkaUser's certificate by its form, and derive the time of its issue from notBefore.
static_assert(kClockSkewMs == kafka::kUserCertificateBackdatingSeconds * 1000);

template <typename T, auto free_it>
using Owned = std::unique_ptr<T, kafka::FreeWith<free_it>>;

Result<> check(bool is_done, const std::string& what) {
  if (is_done) return {};
  return base::fail(Errc::kInvalidArgument, what + ": " + kafka::take_openssl_error());
}

template <typename Write>
std::string written(Write write) {
  const Owned<BIO, BIO_free> memory(BIO_new(BIO_s_mem()));
  write(memory.get());
  char* data = nullptr;
  const long size = BIO_get_mem_data(memory.get(), &data);
  return {data, static_cast<std::size_t>(size)};
}

std::string pem_of(const Certificate& certificate) {
  return written([&](BIO* to) { PEM_write_bio_X509(to, certificate.get()); });
}

std::string text_of(const ASN1_STRING* text) {
  return {reinterpret_cast<const char*>(ASN1_STRING_get0_data(text)),
          static_cast<std::size_t>(ASN1_STRING_length(text))};
}

std::int64_t ms_of(const ASN1_TIME* time) {
  std::tm parts{};
  return ASN1_TIME_to_tm(time, &parts) == 1 ? std::int64_t{::timegm(&parts)} * 1000 : 0;
}

Result<Certificate> read_first(const std::string& pem) {
  TRY_ASSIGN(KeyMaterial read, kafka::parse_pem(pem, ""));
  if (read.certificates.empty()) return base::fail(Errc::kInvalidArgument, "no PEM certificate found");
  return std::move(read.certificates.front());
}

Result<PrivateKey> read_key(const std::string& pem) {
  TRY_ASSIGN(KeyMaterial read, kafka::parse_pem(pem, ""));
  if (!read.key) return base::fail(Errc::kInvalidArgument, "no PEM private key found");
  return std::move(read.key);
}

std::set<std::string> hosts_of(const X509* certificate) {
  const Owned<GENERAL_NAMES, GENERAL_NAMES_free> names(
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)));
  std::set<std::string> hosts;
  for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
    const GENERAL_NAME* name = sk_GENERAL_NAME_value(names.get(), i);
    if (name->type == GEN_DNS) hosts.insert(text_of(name->d.dNSName));
    const std::string bytes = name->type == GEN_IPADD ? text_of(name->d.iPAddress) : "";
    if (bytes.size() != sizeof(in_addr) && bytes.size() != sizeof(in6_addr)) continue;
    char text[INET6_ADDRSTRLEN] = {};
    ::inet_ntop(bytes.size() == sizeof(in_addr) ? AF_INET : AF_INET6, bytes.data(), text, sizeof text);
    hosts.insert(text);
  }
  return hosts;
}

// One by one: in OpenSSL's text for the extension a comma in a name would begin another.
Result<> add_hosts(X509* certificate, const std::set<std::string>& hosts) {
  if (hosts.empty()) return {};
  const Owned<GENERAL_NAMES, GENERAL_NAMES_free> names(GENERAL_NAMES_new());
  for (const std::string& host : hosts) {
    const int type = is_address(host) ? GEN_IPADD : GEN_DNS;
    GENERAL_NAME* name = a2i_GENERAL_NAME(nullptr, nullptr, nullptr, type, host.c_str(), 0);
    TRY(check(name != nullptr && sk_GENERAL_NAME_push(names.get(), name) > 0,
              "invalid subject alternative name " + host));
  }
  return check(X509_add1_ext_i2d(certificate, NID_subject_alt_name, names.get(), 0, 0) == 1,
               "failed to set the subject alternative names");
}

// Without an issuer it is an authority.
Result<> add_uses(X509* certificate, X509* issuer, const Request& request) {
  X509V3_CTX context{};
  X509V3_set_ctx(&context, issuer == nullptr ? certificate : issuer, certificate, nullptr, nullptr, 0);
  const auto add = [&](int nid, const char* value) {
    const Owned<X509_EXTENSION, X509_EXTENSION_free> made(X509V3_EXT_conf_nid(nullptr, &context, nid, value));
    return check(made && X509_add_ext(certificate, made.get(), -1) == 1, OBJ_nid2sn(nid));
  };
  TRY(add(NID_subject_key_identifier, "hash"));
  if (issuer == nullptr) {
    TRY(add(NID_basic_constraints, "critical,CA:TRUE,pathlen:0"));
    return add(NID_key_usage, "critical,keyCertSign,cRLSign");
  }
  // By this two authorities of one name are told apart, while one follows the other.
  TRY(add(NID_authority_key_identifier, "keyid,issuer"));
  TRY(add(NID_basic_constraints, "critical,CA:FALSE"));
  TRY(add(NID_key_usage, "critical,digitalSignature"));
  if (!request.is_client) return add(NID_ext_key_usage, "serverAuth");
  return add(NID_ext_key_usage, request.hosts.empty() ? "clientAuth" : "serverAuth,clientAuth");
}

Result<KeyPair> make(const Request& request, X509* issuer, EVP_PKEY* issuer_key) {
  TRY_ASSIGN(const PrivateKey key,
             request.key.empty() ? Result<PrivateKey>(EVP_EC_gen("P-256")) : read_key(request.key));
  const Certificate made(X509_new());
  X509* const it = made.get();
  TRY(check(key && made && X509_set_version(it, X509_VERSION_3) && X509_set_pubkey(it, key.get()),
            "failed to generate or set the key"));
  const Owned<BIGNUM, BN_free> serial(BN_new());
  TRY(check(BN_rand(serial.get(), kafka::kUserCertificateSerialBits, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) &&
                BN_to_ASN1_INTEGER(serial.get(), X509_get_serialNumber(it)),
            "failed to generate a serial number"));
  const std::int64_t last_ms = issuer == nullptr ? INT64_MAX : ms_of(X509_get0_notAfter(issuer));
  if (last_ms <= request.now_ms) return base::fail(Errc::kInvalidArgument, "the CA certificate has expired");
  const std::int64_t ends_ms = std::min(request.now_ms + request.duration_ms, last_ms);
  TRY(check(ASN1_TIME_set(X509_getm_notBefore(it), (request.now_ms - kClockSkewMs) / 1000) &&
                ASN1_TIME_set(X509_getm_notAfter(it), ends_ms / 1000),
            "failed to set the validity period"));
  const std::string& name = request.common_name;
  TRY(check(X509_NAME_add_entry_by_NID(X509_get_subject_name(it), NID_commonName, MBSTRING_UTF8,
                                       reinterpret_cast<const unsigned char*>(name.data()),
                                       static_cast<int>(name.size()), -1, 0) &&
                X509_set_issuer_name(it, X509_get_subject_name(issuer == nullptr ? it : issuer)),
            "invalid common name '" + name + "' (must be 1 to 64 characters)"));
  TRY(add_uses(it, issuer, request));
  TRY(add_hosts(it, request.hosts));
  // With the digest that goes with the key.
  TRY(check(X509_sign(it, issuer == nullptr ? key.get() : issuer_key, nullptr) > 0,
            "failed to sign the certificate"));
  const auto write_key = [&](BIO* to) {
    PEM_write_bio_PKCS8PrivateKey(to, key.get(), nullptr, nullptr, 0, nullptr, nullptr);
  };
  return KeyPair{pem_of(made), written(write_key)};
}

}  // namespace

Result<KeyPair> make_authority(const std::string& common_name, std::int64_t now_ms,
                               std::int64_t duration_ms) {
  return make({.common_name = common_name, .now_ms = now_ms, .duration_ms = duration_ms}, nullptr, nullptr);
}

Result<KeyPair> issue(const KeyPair& signer, const Request& request) {
  TRY_ASSIGN(const Certificate issuer, read_first(signer.certificate));
  TRY_ASSIGN(const PrivateKey key, read_key(signer.key));
  TRY_ASSIGN(KeyPair made, make(request, issuer.get(), key.get()));
  for (const std::string& link : split(signer.certificate))
    if (!is_signed_by(link, link)) made.certificate += link;
  return made;
}

Result<Description> describe(const std::string& pem) {
  TRY_ASSIGN(const Certificate certificate, read_first(pem));
  X509* const it = certificate.get();
  const X509_NAME* subject = X509_get_subject_name(it);
  const int at = X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
  return Description{at < 0 ? "" : text_of(X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at))),
                     hosts_of(it), ms_of(X509_get0_notBefore(it)), ms_of(X509_get0_notAfter(it)),
                     X509_check_ca(it) != 0};
}

Result<Description> check_pair(const KeyPair& pair) {
  TRY_ASSIGN(const Certificate certificate, read_first(pair.certificate));
  TRY_ASSIGN(const PrivateKey key, read_key(pair.key));
  TRY(check(X509_check_private_key(certificate.get(), key.get()) == 1,
            "the private key does not match the certificate"));
  return describe(pair.certificate);
}

bool is_signed_by(const std::string& pem, const std::string& authority) {
  const auto certificate = read_first(pem);
  const auto issuer = read_first(authority);
  const bool is_signed =
      certificate && issuer && X509_verify(certificate->get(), X509_get0_pubkey(issuer->get())) == 1;
  ERR_clear_error();
  return is_signed;
}

bool is_due(const KeyPair& pair, const KeyPair& signer, std::int64_t now_ms, std::int64_t renew_before_ms) {
  const auto own = check_pair(pair);
  if (!own || !is_signed_by(pair.certificate, signer.certificate)) return true;
  return own->ends_ms - now_ms <= renew_before_ms && own->ends_ms < ends_ms(signer.certificate);
}

std::int64_t ends_ms(const std::string& pem) { return describe(pem).value_or(Description{}).ends_ms; }

std::vector<std::string> split(const std::string& pem) {
  std::vector<std::string> each;
  if (const auto read = kafka::parse_pem(pem, ""))
    for (const Certificate& certificate : read->certificates) each.push_back(pem_of(certificate));
  return each;
}

bool is_address(const std::string& host) {
  in6_addr bytes{};
  return ::inet_pton(AF_INET, host.c_str(), &bytes) == 1 || ::inet_pton(AF_INET6, host.c_str(), &bytes) == 1;
}

std::string sha256_hex(const std::string& bytes) {
  unsigned char digest[SHA256_DIGEST_LENGTH];
  SHA256(reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(), digest);
  constexpr const char* kDigits = "0123456789abcdef";
  std::string hex;
  for (const unsigned char byte : digest) hex += {kDigits[byte >> 4], kDigits[byte & 15]};
  return hex;
}

}  // namespace penstock::pki
