#include "kafka/tls/key_store.h"

#include <cctype>
#include <cstdint>
#include <map>
#include <utility>

namespace penstock::kafka {

base::Result<KeyStore> parse_key_store(base::ByteSpan bytes, const StorePasswords& passwords) {
  const std::string_view text = base::as_text(bytes);
  if (is_jks(bytes)) return parse_jks(bytes, passwords);
  if (text.empty()) return base::fail(base::Errc::kInvalidArgument, "the file is empty");
  if (text.starts_with("\xce\xce\xce\xce")) {
    return base::fail(
        base::Errc::kUnsupported,
        "JCEKS is not supported; convert the file with keytool -importkeystore -srckeystore OLD "
        "-srcstoretype JCEKS -destkeystore NEW -deststoretype PKCS12");
  }
  auto store = parse_pkcs12(bytes, passwords);
  if (!store && text.contains("-----BEGIN "))
    return base::fail(base::Errc::kInvalidArgument, "the file is PEM; set the store type to PEM");
  return store;
}

// Java tries EC keys first and RSA keys last. Within a type, it iterates over a HashMap of the aliases. With
// another order, the same store would authenticate as a different principal here.
void sort_as_java(std::vector<KeyEntry>& keys) {
  std::size_t buckets = 16;
  while (keys.size() > buckets / 4 * 3) buckets *= 2;
  std::multimap<std::pair<int, std::size_t>, KeyEntry> sorted;
  for (KeyEntry& entry : keys) {
    std::uint32_t hash = 0;
    for (const char c : entry.alias)
      hash = hash * 31 + static_cast<std::uint32_t>(std::tolower(static_cast<unsigned char>(c)));
    const int type = EVP_PKEY_get_base_id(entry.key.get());
    const int rank = type == EVP_PKEY_EC ? 0 : type == EVP_PKEY_ED25519 || type == EVP_PKEY_ED448 ? 1 : 2;
    sorted.emplace(std::pair(rank, (hash ^ hash >> 16) % buckets), std::move(entry));
  }
  keys.clear();
  for (auto& [_, entry] : sorted) keys.push_back(std::move(entry));
}

}  // namespace penstock::kafka
