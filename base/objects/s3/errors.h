// Turns the error responses of S3 into faults.
//
// Source: "Error responses" in the Amazon S3 API reference, and MinIO's additional codes.
// Threads: pure functions.
#pragma once

#include "base/objects/object_store.h"
#include "base/objects/settings.h"
#include "base/rest/error_response.h"

namespace penstock::objects::s3 {

// `key` is the key that signed the request. It is removed from the server's text.
StoreError s3_error(const rest::ErrorResponse& response, const S3Settings& settings,
                    const identity::AccessKey& key);

}  // namespace penstock::objects::s3
