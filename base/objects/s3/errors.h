// Turns the error responses of S3 into faults.
//
// Source: "Error responses" in the Amazon S3 API reference, and the additional codes of MinIO and Google
// Cloud Storage. Threads: pure functions.
#pragma once

#include "base/objects/object_store.h"
#include "base/objects/settings.h"
#include "base/rest/error_response.h"

namespace penstock::objects::s3 {

// The request's credentials are removed from the server's text.
StoreError s3_error(const rest::ErrorResponse& response, const S3Settings& settings,
                    const identity::Credentials& credentials);

}  // namespace penstock::objects::s3
