#include "operator/pki/key_stores.h"

#include <openssl/pkcs12.h>
#include <openssl/rand.h>

#include <array>
#include <memory>

#include "kafka/tls/key_material.h"
#include "kafka/tls/key_store.h"

namespace penstock::pki {
namespace {

using Pkcs12 = std::unique_ptr<PKCS12, kafka::FreeWith<PKCS12_free>>;

constexpr int kStoreCipher = NID_aes_256_cbc;
constexpr int kStoreIterations = 2048;

// Returns null on failure.
Pkcs12 make_key_store(const kafka::KeyMaterial& material, const std::string& password,
                      const std::string& alias) {
  STACK_OF(X509)* chain = sk_X509_new_null();
  bool is_ok = chain != nullptr;
  for (std::size_t i = 1; is_ok && i < material.certificates.size(); ++i)
    is_ok = sk_X509_push(chain, material.certificates[i].get()) > 0;
  Pkcs12 store;
  if (is_ok)
    store.reset(PKCS12_create(password.c_str(), alias.c_str(), material.key.get(),
                              material.certificates.front().get(), chain, kStoreCipher, kStoreCipher,
                              kStoreIterations, kStoreIterations, 0));
  sk_X509_free(chain);
  return store;
}

// Returns null on failure.
Pkcs12 make_trust_store(const kafka::KeyMaterial& material, const std::string& password) {
  STACK_OF(PKCS12_SAFEBAG)* bags = nullptr;
  STACK_OF(PKCS7)* safes = nullptr;
  // With a length of -1, OpenSSL takes the attribute's value as an object.
  const auto* any_usage = reinterpret_cast<const unsigned char*>(OBJ_nid2obj(NID_anyExtendedKeyUsage));
  bool is_ok = true;
  for (std::size_t i = 0; is_ok && i < material.certificates.size(); ++i) {
    PKCS12_SAFEBAG* bag = PKCS12_add_cert(&bags, material.certificates[i].get());
    const std::string alias = i == 0 ? "ca.crt" : "ca-" + std::to_string(i) + ".crt";
    is_ok = bag != nullptr && PKCS12_add_friendlyname_asc(bag, alias.c_str(), -1) == 1 &&
            PKCS12_add1_attr_by_txt(bag, kafka::kJavaTrustedUsageOid, V_ASN1_OBJECT, any_usage, -1) == 1;
  }
  // The certificates are public, so they are not encrypted.
  Pkcs12 store(is_ok && PKCS12_add_safe(&safes, bags, -1, 0, nullptr) == 1 ? PKCS12_add_safes(safes, 0)
                                                                           : nullptr);
  sk_PKCS12_SAFEBAG_pop_free(bags, PKCS12_SAFEBAG_free);
  sk_PKCS7_pop_free(safes, PKCS7_free);
  if (store &&
      PKCS12_set_mac(store.get(), password.c_str(), -1, nullptr, 0, kStoreIterations, EVP_sha256()) != 1)
    return nullptr;
  return store;
}

base::Result<std::string> encode_store(const std::string& pem, const std::string& password,
                                       const std::string& alias) {
  TRY_ASSIGN(const kafka::KeyMaterial material, kafka::parse_pem(pem, ""));
  if (material.certificates.empty())
    return base::fail(base::Errc::kInvalidArgument, "no PEM certificate found");
  const Pkcs12 store =
      material.key ? make_key_store(material, password, alias) : make_trust_store(material, password);
  const int size = store ? i2d_PKCS12(store.get(), nullptr) : 0;
  if (size <= 0) return base::fail(base::Errc::kInvalidArgument, kafka::take_openssl_error());
  std::string bytes(static_cast<std::size_t>(size), '\0');
  auto* to = reinterpret_cast<unsigned char*>(bytes.data());
  i2d_PKCS12(store.get(), &to);
  return bytes;
}

base::Result<std::string> new_store_password() {
  std::array<unsigned char, 16> bytes{};
  if (RAND_bytes(bytes.data(), static_cast<int>(bytes.size())) != 1)
    return base::fail(base::Errc::kInvalidArgument,
                      "failed to generate a store password: " + kafka::take_openssl_error());
  return sha256_hex(std::string(bytes.begin(), bytes.end())).substr(0, 2 * bytes.size());
}

}  // namespace

base::Result<Entries> key_stores_for(Entries wanted, Entries live, const std::string& alias) {
  const Entries contents = {{"user", wanted[kCertificateEntry] + wanted[kKeyEntry]},
                            {"ca", wanted[kTrustedEntry]}};
  Entries stores;
  for (const auto& entry : contents) {
    const std::string& pem = entry.second;
    if (pem.empty()) continue;
    const auto keep = [&](const std::string& key) -> std::string& { return stores[key] = live[key]; };
    std::string& store = keep(entry.first + ".p12");
    std::string& password = keep(entry.first + ".password");
    std::string& digest = keep("." + entry.first + "-p12-digest");
    const auto current_digest = [&] { return sha256_hex(pem + password + store); };
    if (digest == current_digest()) continue;
    if (password.empty()) {
      TRY_ASSIGN(password, new_store_password());
    }
    auto encoded = encode_store(pem, password, alias);
    if (!encoded) return base::fail(encoded.error().context("Failed to build " + entry.first + ".p12"));
    store = std::move(*encoded);
    digest = current_digest();
  }
  return stores;
}

}  // namespace penstock::pki
