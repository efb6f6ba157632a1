// Private keys and certificates out of the bytes of key stores. For who works with OpenSSL itself.
//
// Threads: pure functions.
#pragma once

#include <openssl/evp.h>
#include <openssl/x509.h>

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/error.h"

namespace penstock::kafka {

template <auto free_it>
struct FreeWith {
  template <typename T>
  void operator()(T* pointer) const {
    free_it(pointer);
  }
};
using PrivateKey = std::unique_ptr<EVP_PKEY, FreeWith<EVP_PKEY_free>>;
using Certificate = std::unique_ptr<X509, FreeWith<X509_free>>;

struct KeyMaterial {
  PrivateKey key;                         // Null when there is none.
  std::vector<Certificate> certificates;  // That of the key first.
};

// Returns null if the bytes are not a valid encoding.
template <typename T, auto decode, auto free_it>
std::unique_ptr<T, FreeWith<free_it>> from_der(base::ByteSpan bytes) {
  const unsigned char* at = bytes.data();
  return std::unique_ptr<T, FreeWith<free_it>>(bytes.empty() ? nullptr
                                                             : decode(nullptr, &at, std::ssize(bytes)));
}

// Returns another reference to the same certificate.
Certificate share_certificate(X509* certificate);
// ERRORS: kInvalidArgument, also if `info` is null.
base::Result<PrivateKey> private_key_of(const PKCS8_PRIV_KEY_INFO* info);

// What OpenSSL last complained about, in its words; its queue of errors is empty after.
std::string take_openssl_error();

// Keys and certificates in any order, with whatever text around them. Line breaks may be missing, as they are
// when a PEM stands in a properties file. ERRORS: kInvalidArgument naming the line; kUnsupported if a cipher
// is not available.
base::Result<KeyMaterial> parse_pem(std::string_view text, const std::string& password);

}  // namespace penstock::kafka
