#include "base/objects/http/checksums.h"

#include <array>
#include <memory>

#include <openssl/evp.h>

#include "base/base64.h"
#include "base/objects/store_try.h"

namespace penstock::objects::http {

std::string encode_crc32c(std::uint32_t crc32c) {
  std::array<std::uint8_t, sizeof crc32c> bytes;
  base::store_be(bytes.data(), crc32c);
  return base::encode_base64(base::as_text(bytes));
}

aio::Task<StoreResult<std::uint32_t>> attach_body(Request& request, UploadSource& body, bool uses_md5,
                                                  aio::CancelToken cancel) {
  request.body = &body;
  const bool is_small = body.size_bytes() <= UploadSource::kPieceBytes;
  if (!is_small) request.payload_hash = identity::kUnsignedPayload;
  if (const auto expected = body.expected_crc32c(); expected && !is_small && !uses_md5) {
    request.verifies_body = true;
    co_return *expected;
  }
  const std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> md5(EVP_MD_CTX_new(), EVP_MD_CTX_free);
  if (uses_md5 && (!md5 || EVP_DigestInit(md5.get(), EVP_md5()) != 1))
    co_return store_failure(Fault::kInvalidRequest, "the request needs MD5, which OpenSSL does not provide");
  const auto digest_piece = [&](std::int64_t, base::ByteSpan piece) {
    if (is_small) request.payload_hash = identity::sha256_hex(piece);
    if (uses_md5) EVP_DigestUpdate(md5.get(), piece.data(), piece.size());
    return StoreResult<>();
  };
  STORE_CO_TRY_ASSIGN(const std::uint32_t crc32c, co_await body.scan(digest_piece, cancel));
  if (uses_md5) {
    std::array<std::uint8_t, EVP_MAX_MD_SIZE> digest;
    unsigned digest_bytes = 0;
    EVP_DigestFinal(md5.get(), digest.data(), &digest_bytes);
    request.headers["content-md5"] = base::encode_base64(base::as_text(digest).substr(0, digest_bytes));
  }
  co_return crc32c;
}

}  // namespace penstock::objects::http
