// Parses the response to List Blobs.
//
// Threads: a pure function.
#pragma once

#include <string_view>

#include "base/objects/object_store.h"

namespace penstock::objects::azure {

// Removes `store_prefix` from the keys.
// ERRORS: kCorrupt unless it is a complete response to `request`, because a caller may delete data based on a
// listing; kInvalidRequest if the account has a hierarchical namespace.
StoreResult<ListPage> parse_blob_page(std::string_view body, std::string_view store_prefix,
                                      const ListRequest& request);

}  // namespace penstock::objects::azure
