// Decrypts the password-protected parts of PKCS8 keys and PKCS12 stores, including those that Java 8 and
// OpenSSL 1.1 encrypted with RC2, RC4 or DES. Those ciphers come from OpenSSL's legacy provider, which is
// loaded into a separate library context so that TLS can never use it.
//
// Errors: kInvalidArgument; kUnsupported if the cipher is not available. Threads: any.
// Source: RFC 8018 (PKCS5), RFC 5958 (PKCS8) and RFC 7292 (PKCS12).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "kafka/tls/key_material.h"

namespace penstock::kafka {

// Java has the same limit.
inline constexpr std::int64_t kPasswordIterationsMax = 5'000'000;

// These return an iteration count, and fail if it exceeds the limit. Null stands for one iteration.
base::Result<std::int64_t> checked_iterations(const ASN1_INTEGER* iterations);
// The count of scrypt is the product of its parameters N, r and p.
base::Result<std::int64_t> checked_iterations_of(const X509_ALGOR* algorithm);

// Fails with `wrong_password` as the message if the result is not padded correctly.
base::Result<base::Bytes> decrypt_with_password(const X509_ALGOR* algorithm, const ASN1_OCTET_STRING* data,
                                                const std::string& password, std::string_view wrong_password);

base::Result<PrivateKey> decrypt_private_key(const X509_SIG& encrypted, const std::string& password);
// Reads a PEM block with a DEK-Info header, as `openssl genrsa -des3` wrote it before OpenSSL 3.
base::Result<PrivateKey> decrypt_traditional_key(BIO* pem, const std::string& password);

}  // namespace penstock::kafka
