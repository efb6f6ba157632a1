// Adds a body and its checksums to a request.
//
// Threads: the reactor of the source.
#pragma once

#include <cstdint>
#include <string>

#include "base/objects/http/client.h"

namespace penstock::objects::http {

// Returns the checksum in base64, as headers hold it.
std::string encode_crc32c(std::uint32_t crc32c);

// The request gets Content-MD5 if `uses_md5` is set. Otherwise the caller adds its header for the CRC-32C.
// The signature covers only a small body, because SHA-256 takes ten times the CPU of CRC-32C. Returns the
// body's CRC-32C. The caller keeps both references alive until the request has ended.
aio::Task<StoreResult<std::uint32_t>> attach_body(Request& request, UploadSource& body, bool uses_md5,
                                                  aio::CancelToken cancel);

}  // namespace penstock::objects::http
