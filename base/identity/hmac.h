// HMAC-SHA256, with which AWS and Azure sign requests.
//
// Threads: a pure function.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "base/bytes.h"

namespace penstock::identity {

using Sha256Digest = std::array<std::uint8_t, 32>;

Sha256Digest hmac_sha256(base::ByteSpan key, std::string_view text);

}  // namespace penstock::identity
