// PKCS12_parse() is not enough for Java's stores: it reads only one key, takes only one password, and cannot
// use a library context with legacy ciphers.
#include <openssl/err.h>
#include <openssl/pkcs12.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "kafka/tls/key_store.h"
#include "kafka/tls/password_encryption.h"

namespace penstock::kafka {

using base::Errc;
using base::fail;

namespace {

void free_safes(STACK_OF(PKCS7) * safes) { sk_PKCS7_pop_free(safes, PKCS7_free); }
void free_bags(STACK_OF(PKCS12_SAFEBAG) * bags) { sk_PKCS12_SAFEBAG_pop_free(bags, PKCS12_SAFEBAG_free); }
using SafeBags = std::unique_ptr<STACK_OF(PKCS12_SAFEBAG), FreeWith<free_bags>>;

std::string local_key_id(const PKCS12_SAFEBAG* bag) {
  const ASN1_TYPE* id = PKCS12_SAFEBAG_get0_attr(bag, NID_localKeyID);
  if (id == nullptr || id->type != V_ASN1_OCTET_STRING) return {};
  const ASN1_OCTET_STRING* bytes = id->value.octet_string;
  return std::string(base::as_text({bytes->data, static_cast<std::size_t>(bytes->length)}));
}

std::string friendly_name(PKCS12_SAFEBAG* bag) {
  char* name = PKCS12_get_friendlyname(bag);
  std::string copy = name == nullptr ? "" : name;
  OPENSSL_free(name);
  return copy;
}

// A key and its certificate are paired by these attributes.
struct BagName {
  std::string key_id;
  std::string alias;

  explicit BagName(PKCS12_SAFEBAG* bag) : key_id(local_key_id(bag)), alias(friendly_name(bag)) {}
  bool pairs_with(const BagName& key) const {
    return key.key_id.empty() ? !alias.empty() && alias == key.alias : key_id == key.key_id;
  }
};

// keytool gives this attribute to the certificates that it imports as trusted.
bool is_marked_trusted(const PKCS12_SAFEBAG* bag) {
  const std::unique_ptr<ASN1_OBJECT, FreeWith<ASN1_OBJECT_free>> usage(OBJ_txt2obj(kJavaTrustedUsageOid, 1));
  return X509at_get_attr_by_OBJ(PKCS12_SAFEBAG_get0_attrs(bag), usage.get(), -1) >= 0;
}

struct CertificateBag {
  Certificate certificate;
  BagName name;
  bool is_marked = false;
};

// Each part of a file is charged before its key is derived.
class IterationBudget {
 public:
  base::Result<> charge(std::int64_t iterations) {
    spent_ += iterations;
    if (spent_ <= kStoreIterationsMax) return {};
    return fail(
        Errc::kInvalidArgument,
        fmt::format("the store needs more than {} password iterations in total", kStoreIterationsMax));
  }

  // A part with an invalid count costs nothing, because decryption rejects it at once.
  base::Result<> charge(const X509_ALGOR* algorithm) {
    return charge(checked_iterations_of(algorithm).value_or(0));
  }

 private:
  std::int64_t spent_ = 0;
};

base::Result<> verify_pkcs12_mac(PKCS12* file, const std::string& password, IterationBudget& budget) {
  if (PKCS12_mac_present(file) == 0) return {};
  const ASN1_INTEGER* iterations = nullptr;
  PKCS12_get0_mac(nullptr, nullptr, nullptr, &iterations, file);
  TRY_ASSIGN(const std::int64_t count, checked_iterations(iterations));
  TRY(budget.charge(count));
  if (PKCS12_verify_mac(file, password.c_str(), -1) == 1) return {};
  if (password.empty() && PKCS12_verify_mac(file, nullptr, 0) == 1) return {};
  return fail(Errc::kInvalidArgument, "the store password is wrong, or the file was modified");
}

class Pkcs12Reader {
 public:
  Pkcs12Reader(const StorePasswords& passwords, IterationBudget& budget)
      : passwords_(passwords), budget_(budget) {}

  // REQUIRES: the safe itself has been charged.
  base::Result<> add_safe(PKCS7* safe) {
    SafeBags bags;
    if (safe->d.ptr == nullptr) return fail(Errc::kInvalidArgument, "the PKCS12 file is corrupt");
    if (PKCS7_type_is_encrypted(safe)) {
      const PKCS7_ENC_CONTENT& content = *safe->d.encrypted->enc_data;
      const auto plain = decrypt_with_password(content.algorithm, content.enc_data,
                                               passwords_.store.value_or(""), "the store password is wrong");
      const unsigned char* at = plain ? plain->data() : nullptr;
      if (plain) {
        bags.reset(reinterpret_cast<STACK_OF(PKCS12_SAFEBAG)*>(
            ASN1_item_d2i(nullptr, &at, std::ssize(*plain), ASN1_ITEM_rptr(PKCS12_SAFEBAGS))));
      }
      // Without a password, Java skips what is encrypted.
      if (!bags && !passwords_.store) {
        has_skipped_ = true;
        return {};
      }
      if (!plain) return fail(plain.error());
    } else {
      bags.reset(PKCS12_unpack_p7data(safe));
    }
    if (!bags)
      return fail(Errc::kInvalidArgument, "the PKCS12 file is corrupt, or the store password is wrong");
    return add_bags(bags.get());
  }

  base::Result<KeyStore> finish() {
    if (has_skipped_ && certificates_.empty())
      return fail(Errc::kInvalidArgument, "the certificates are encrypted; set the store password");
    for (std::size_t i = 0; i < store_.keys.size(); ++i) link_chain(store_.keys[i], key_names_[i].key_id);
    choose_trusted();
    return std::move(store_);
  }

 private:
  // Java trusts the marked certificates and each key's own, but not the CAs in a key's chain. It would trust
  // nothing in a file with neither, as from `openssl pkcs12 -nokeys`, whose only use is as a trust store.
  void choose_trusted() {
    const bool is_plain_list = key_names_.empty() && !has_skipped_ &&
                               std::ranges::none_of(certificates_, &CertificateBag::is_marked);
    for (CertificateBag& bag : certificates_) {
      const auto is_its_key = [&bag](const BagName& key) { return bag.name.pairs_with(key); };
      if (is_plain_list || bag.is_marked || std::ranges::any_of(key_names_, is_its_key))
        store_.trusted.push_back(std::move(bag.certificate));
    }
  }

  // OpenSSL's ASN.1 decoder bounds the nesting.
  base::Result<> add_bags(const STACK_OF(PKCS12_SAFEBAG) * bags) {
    for (int i = 0; i < sk_PKCS12_SAFEBAG_num(bags); ++i) {
      PKCS12_SAFEBAG* bag = sk_PKCS12_SAFEBAG_value(bags, i);
      const int type = PKCS12_SAFEBAG_get_nid(bag);
      if (type == NID_safeContentsBag) TRY(add_bags(PKCS12_SAFEBAG_get0_safes(bag)));
      if (type == NID_keyBag || type == NID_pkcs8ShroudedKeyBag) TRY(add_key(bag));
      if (type != NID_certBag || PKCS12_SAFEBAG_get_bag_nid(bag) != NID_x509Certificate) continue;
      Certificate certificate(PKCS12_SAFEBAG_get1_cert(bag));
      if (!certificate) return fail(Errc::kInvalidArgument, "a certificate is corrupt");
      certificates_.push_back({std::move(certificate), BagName(bag), is_marked_trusted(bag)});
    }
    return {};
  }

  base::Result<> add_key(PKCS12_SAFEBAG* bag) {
    if (key_names_.size() == kStoreKeysMax)
      return fail(Errc::kInvalidArgument,
                  fmt::format("the store has more than {} private keys", kStoreKeysMax));
    std::string alias = key_names_.emplace_back(bag).alias;
    if (!passwords_.key) return {};
    if (alias.empty()) alias = std::to_string(store_.keys.size() + 1);
    const X509_SIG* encrypted = PKCS12_SAFEBAG_get0_pkcs8(bag);
    if (encrypted != nullptr) {
      const X509_ALGOR* algorithm = nullptr;
      X509_SIG_get0(encrypted, &algorithm, nullptr);
      TRY(budget_.charge(algorithm));
    }
    auto key = encrypted == nullptr ? private_key_of(PKCS12_SAFEBAG_get0_p8inf(bag))
                                    : decrypt_private_key(*encrypted, *passwords_.key);
    if (!key) return fail(key.error().context(fmt::format("alias \"{}\"", alias)));
    store_.keys.push_back({std::move(alias), std::move(*key), {}});
    return {};
  }

  // The file does not record chains, so they are rebuilt from the issuers of all its certificates.
  void link_chain(KeyEntry& entry, const std::string& key_id) const {
    X509* next = nullptr;
    for (const CertificateBag& bag : certificates_) {
      X509* candidate = bag.certificate.get();
      const bool is_better = next == nullptr || (!key_id.empty() && bag.name.key_id == key_id);
      if (is_better && X509_check_private_key(candidate, entry.key.get()) == 1) next = candidate;
    }
    while (next != nullptr && entry.chain.size() < kChainCertificatesMax) {
      entry.chain.push_back(share_certificate(next));
      if (X509_self_signed(next, 0) == 1) break;
      const auto issuer = std::ranges::find_if(certificates_, [&](const CertificateBag& bag) {
        const Certificate& candidate = bag.certificate;
        return X509_check_issued(candidate.get(), next) == X509_V_OK &&
               std::ranges::none_of(entry.chain, [&](const Certificate& used) {
                 return X509_cmp(used.get(), candidate.get()) == 0;
               });
      });
      next = issuer == certificates_.end() ? nullptr : issuer->certificate.get();
    }
  }

  const StorePasswords& passwords_;
  IterationBudget& budget_;
  KeyStore store_;
  std::vector<BagName> key_names_;  // With a key password, these are parallel to store_.keys.
  std::vector<CertificateBag> certificates_;
  bool has_skipped_ = false;
};

base::Result<KeyStore> read_pkcs12(base::ByteSpan bytes, const StorePasswords& passwords) {
  const auto file = from_der<PKCS12, d2i_PKCS12, PKCS12_free>(bytes);
  const std::unique_ptr<STACK_OF(PKCS7), FreeWith<free_safes>> safes(
      file ? PKCS12_unpack_authsafes(file.get()) : nullptr);
  if (!safes) return fail(Errc::kInvalidArgument, "the file is neither JKS nor PKCS12, or it is truncated");
  IterationBudget budget;
  for (int i = 0; i < sk_PKCS7_num(safes.get()); ++i) {
    const PKCS7* safe = sk_PKCS7_value(safes.get(), i);
    if (safe->d.ptr != nullptr && PKCS7_type_is_encrypted(safe))
      TRY(budget.charge(safe->d.encrypted->enc_data->algorithm));
  }
  if (passwords.store) TRY(verify_pkcs12_mac(file.get(), *passwords.store, budget));
  Pkcs12Reader reader(passwords, budget);
  for (int i = 0; i < sk_PKCS7_num(safes.get()); ++i) TRY(reader.add_safe(sk_PKCS7_value(safes.get(), i)));
  return reader.finish();
}

}  // namespace

base::Result<KeyStore> parse_pkcs12(base::ByteSpan bytes, const StorePasswords& passwords) {
  auto store = read_pkcs12(bytes, passwords);
  ERR_clear_error();
  return store;
}

}  // namespace penstock::kafka
