// Where a request is sent: to the configured endpoint, or to the Location of a temporary redirect.
//
// Source: "Request routing" in the Amazon S3 API reference.
// Threads: pure functions.
#pragma once

#include <string>
#include <string_view>

#include "base/net/http_client.h"
#include "base/objects/object_store.h"
#include "base/rest/query.h"

namespace penstock::objects::http {

struct Destination {
  net::HttpUrl server;  // Its target is not used.
  std::string path;     // The path and the query are not yet encoded.
  rest::Fields query{};
};

// The result keeps the query of `from`, and adds that of the location.
// ERRORS: kInvalidRequest if the location is invalid, gives up TLS or names another object.
StoreResult<Destination> redirected(const Destination& from, std::string_view key, std::string_view location);

}  // namespace penstock::objects::http
