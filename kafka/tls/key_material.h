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

// What OpenSSL last complained about, in its words; its queue of errors is empty after.
std::string take_openssl_error();

// Keys and certificates in any order, with whatever text around them. Line breaks may be missing, as they are
// when a PEM stands in a properties file. ERRORS: kInvalidArgument.
base::Result<KeyMaterial> parse_pem(std::string_view text, const std::string& password);
// ERRORS: kInvalidArgument: a wrong password, or something else than PKCS12.
base::Result<KeyMaterial> parse_pkcs12(base::ByteSpan bytes, const std::string& password);

}  // namespace penstock::kafka
