// Reads the binary key stores and trust stores of Java: JKS and PKCS12. As in Java, the content decides which
// of the two a file is, whichever type is configured.
//
// Errors: kInvalidArgument with the cause; kUnsupported if a cipher is not available. The caller adds the
// file. Threads: any. Source: RFC 7292 (PKCS12); the files that keytool writes (JKS).
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/error.h"
#include "kafka/tls/key_material.h"

namespace penstock::kafka {

inline constexpr std::size_t kStoreKeysMax = 100;
inline constexpr std::size_t kChainCertificatesMax = 100;
// This bounds the sum of the password iterations in a PKCS12 file. keytool spends up to 50,000 on each key,
// and openssl its -iter three times. Both encrypt all certificates together.
inline constexpr std::int64_t kStoreIterationsMax = 30'000'000;

// In a PKCS12 file, Java takes this attribute to mark a trusted certificate.
inline constexpr const char* kJavaTrustedUsageOid = "2.16.840.1.113894.746875.1.1";

struct KeyEntry {
  std::string alias;
  PrivateKey key;
  std::vector<Certificate> chain;  // The key's own certificate comes first.
};

struct KeyStore {
  std::vector<KeyEntry> keys;
  std::vector<Certificate> trusted;  // These are the trust anchors if the file is used as a trust store.
};

struct StorePasswords {
  std::optional<std::string> store;  // Without it, the integrity of the store is not checked.
  std::optional<std::string> key;    // Without it, private keys are skipped.
};

base::Result<KeyStore> parse_key_store(base::ByteSpan bytes, const StorePasswords& passwords);

bool is_jks(base::ByteSpan bytes);
// REQUIRES: is_jks(bytes).
base::Result<KeyStore> parse_jks(base::ByteSpan bytes, const StorePasswords& passwords);
base::Result<KeyStore> parse_pkcs12(base::ByteSpan bytes, const StorePasswords& passwords);

// Sorts the entries in the order in which Java's default key manager tries them.
void sort_as_java(std::vector<KeyEntry>& keys);

}  // namespace penstock::kafka
