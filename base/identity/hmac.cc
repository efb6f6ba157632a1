#include "base/identity/hmac.h"

#include <openssl/hmac.h>

#include "base/assert.h"

namespace penstock::identity {

Sha256Digest hmac_sha256(base::ByteSpan key, std::string_view text) {
  Sha256Digest digest;
  const auto* done = HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()), base::as_bytes(text).data(),
                          text.size(), digest.data(), nullptr);
  BASE_ASSERT(done != nullptr, "OpenSSL provides HMAC-SHA256");
  return digest;
}

}  // namespace penstock::identity
