// Parses the successful responses of S3.
//
// Threads: pure functions.
#pragma once

#include <string_view>

#include "base/objects/object_store.h"

namespace penstock::objects::s3 {

// Parses a ListObjectsV2 response, and removes `store_prefix` from its keys.
// ERRORS: kCorrupt unless it is a complete response to `request`. A caller may delete data based on a
// listing.
StoreResult<ListPage> parse_list_page(std::string_view body, std::string_view store_prefix,
                                      const ListRequest& request);

// Parses a GetBucketLifecycleConfiguration response, and returns whether one of its rules deletes every
// noncurrent version under `store_prefix`. ERRORS: kCorrupt.
StoreResult<bool> has_noncurrent_expiration(std::string_view body, std::string_view store_prefix);

}  // namespace penstock::objects::s3
