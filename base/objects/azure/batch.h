// The multipart bodies of Blob Batch, which deletes several blobs with one request.
//
// Threads: pure functions.
#pragma once

#include <set>
#include <span>
#include <string>
#include <string_view>

#include "base/net/http_client.h"

namespace penstock::objects::azure {

inline constexpr std::size_t kBatchRequestsMax = 256;
// It counts only at the start of a line, where no key or credential can be.
inline constexpr std::string_view kBatchBoundary = "batch_6d1f0c52-7b1e-4c0a-9a53-2f4e8b7d3c19";

// The ID of each part is its index.
std::string format_batch(std::span<const net::HttpClientRequest> requests);

// Returns the IDs of the parts that prove that their blob no longer exists.
std::set<std::size_t> confirmed_deletes(std::string_view body);

}  // namespace penstock::objects::azure
