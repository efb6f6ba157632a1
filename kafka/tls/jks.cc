// A JKS file is a magic number, a version, a count and that many entries, followed by a SHA-1 digest that
// covers the store password and everything before it. Integers are big-endian.
#include <openssl/pkcs12.h>
#include <openssl/sha.h>

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/core.h>

#include "kafka/tls/key_store.h"

namespace penstock::kafka {

using base::Errc;
using base::fail;

namespace {

constexpr std::uint32_t kJksPrivateKeyTag = 1;
constexpr std::uint32_t kJksTrustedCertificateTag = 2;
constexpr std::size_t kSha1Bytes = SHA_DIGEST_LENGTH;
constexpr std::string_view kJksKeyProtectorOid = "1.3.6.1.4.1.42.2.17.1.1";

using Sha1Digest = std::array<std::uint8_t, kSha1Bytes>;

// JKS hashes a password as UTF-16BE without a terminator.
Sha1Digest sha1_with_password(const std::string& password, base::ByteSpan first, base::ByteSpan second = {}) {
  int size = 0;
  unsigned char* wide = OPENSSL_utf82uni(password.data(), static_cast<int>(password.size()), nullptr, &size);
  base::Bytes input;
  if (wide != nullptr) input.assign(wide, wide + size - 2);
  OPENSSL_free(wide);
  input.insert(input.end(), first.begin(), first.end());
  input.insert(input.end(), second.begin(), second.end());
  Sha1Digest digest{};
  SHA1(input.data(), input.size(), digest.data());
  return digest;
}

// The protected key is a salt, the PKCS8 key XORed with a chain of digests of that salt, and a checksum.
base::Result<PrivateKey> recover_jks_key(base::ByteSpan encoded, const std::string& password) {
  const auto info = from_der<X509_SIG, d2i_X509_SIG, X509_SIG_free>(encoded);
  if (!info) return fail(Errc::kInvalidArgument, "the private key is corrupt");
  const X509_ALGOR* algorithm = nullptr;
  const ASN1_OCTET_STRING* data = nullptr;
  X509_SIG_get0(info.get(), &algorithm, &data);
  std::array<char, 64> oid{};
  OBJ_obj2txt(oid.data(), oid.size(), algorithm->algorithm, 1);
  const base::ByteSpan sealed(data->data, static_cast<std::size_t>(data->length));
  if (oid.data() != kJksKeyProtectorOid || sealed.size() <= 2 * kSha1Bytes)
    return fail(Errc::kInvalidArgument, "the private key is corrupt, or not protected as JKS requires");
  base::Bytes plain(sealed.begin() + kSha1Bytes, sealed.end() - kSha1Bytes);
  Sha1Digest stream{};
  std::ranges::copy(sealed.first(kSha1Bytes), stream.begin());
  for (std::size_t i = 0; i < plain.size(); ++i) {
    if (i % kSha1Bytes == 0) stream = sha1_with_password(password, stream);
    plain[i] ^= stream[i % kSha1Bytes];
  }
  if (!std::ranges::equal(sha1_with_password(password, plain), sealed.last(kSha1Bytes)))
    return fail(Errc::kInvalidArgument, "the key password is wrong; check ssl.key.password");
  return private_key_of(
      from_der<PKCS8_PRIV_KEY_INFO, d2i_PKCS8_PRIV_KEY_INFO, PKCS8_PRIV_KEY_INFO_free>(plain).get());
}

struct JksEntry {
  std::string alias;
  std::optional<base::ByteSpan> protected_key;
  std::vector<base::ByteSpan> certificates;
};

JksEntry read_jks_entry(base::ByteReader& reader, std::uint32_t version) {
  JksEntry entry;
  const std::uint32_t tag = reader.read_uint32();
  if (tag != kJksPrivateKeyTag && tag != kJksTrustedCertificateTag) reader.fail("unknown entry type");
  entry.alias = base::as_text(reader.read_span(reader.read_uint16()));
  reader.skip(sizeof(std::int64_t));  // This is the creation time.
  std::uint32_t count = 1;
  if (tag == kJksPrivateKeyTag) {
    entry.protected_key = reader.read_span(reader.read_uint32());
    count = reader.read_uint32();
    if (count > kChainCertificatesMax) reader.fail("a chain has too many certificates");
  }
  for (; count > 0 && !reader.failed(); --count) {
    if (version == 2) reader.skip(reader.read_uint16());  // This is the certificate type, "X.509".
    entry.certificates.push_back(reader.read_span(reader.read_uint32()));
  }
  return entry;
}

base::Result<> add_jks_entry(const JksEntry& entry, const StorePasswords& passwords, KeyStore& store) {
  std::vector<Certificate> chain;
  for (const base::ByteSpan encoded : entry.certificates) {
    chain.push_back(from_der<X509, d2i_X509, X509_free>(encoded));
    if (!chain.back()) return fail(Errc::kInvalidArgument, "a certificate is corrupt");
  }
  if (chain.empty()) return {};
  // Of a key entry, Java trusts the key's own certificate but not its issuers.
  store.trusted.push_back(share_certificate(chain.front().get()));
  if (!entry.protected_key || !passwords.key) return {};
  if (store.keys.size() == kStoreKeysMax)
    return fail(Errc::kInvalidArgument,
                fmt::format("the store has more than {} private keys", kStoreKeysMax));
  TRY_ASSIGN(PrivateKey key, recover_jks_key(*entry.protected_key, *passwords.key));
  store.keys.push_back({entry.alias, std::move(key), std::move(chain)});
  return {};
}

}  // namespace

bool is_jks(base::ByteSpan bytes) { return base::as_text(bytes).starts_with("\xfe\xed\xfe\xed"); }

base::Result<KeyStore> parse_jks(base::ByteSpan bytes, const StorePasswords& passwords) {
  base::ByteReader reader(bytes.subspan(sizeof(std::uint32_t)));
  const std::uint32_t version = reader.read_uint32();
  if (version != 1 && version != 2) reader.fail("unknown version");
  std::vector<JksEntry> entries;
  for (std::uint32_t left = reader.read_uint32(); left > 0 && !reader.failed(); --left)
    entries.push_back(read_jks_entry(reader, version));
  const base::ByteSpan covered = bytes.first(bytes.size() - reader.remaining());
  const base::ByteSpan digest = reader.read_span(kSha1Bytes);
  if (reader.failed())
    return fail(Errc::kInvalidArgument,
                fmt::format("the JKS file is truncated or corrupt: {}", reader.failure()));
  if (passwords.store &&
      !std::ranges::equal(sha1_with_password(*passwords.store, base::as_bytes("Mighty Aphrodite"), covered),
                          digest)) {
    return fail(Errc::kInvalidArgument, "the store password is wrong, or the file was modified");
  }
  KeyStore store;
  for (const JksEntry& entry : entries) {
    if (const auto added = add_jks_entry(entry, passwords, store); !added)
      return fail(added.error().context(fmt::format("alias \"{}\"", entry.alias)));
  }
  return store;
}

}  // namespace penstock::kafka
