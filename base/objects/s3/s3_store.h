// An object store in a bucket of S3 or Google Cloud Storage. Programs open it through
// kafka/objects/store_factory.h, which adds TLS.
#pragma once

#include <memory>
#include <string>

#include "base/objects/object_store.h"
#include "base/objects/settings.h"
#include "base/rest/environment.h"

namespace penstock::objects::s3 {

// `prefix` is empty or ends with a slash. No connection is opened before the first call.
std::unique_ptr<ObjectStore> make_s3_store(rest::Environment environment, S3Settings settings,
                                           std::string prefix);

}  // namespace penstock::objects::s3
