// Turns the error responses of S3 and of the credential services into faults.
//
// Source: "Error responses" in the Amazon S3 API reference, and MinIO's additional codes.
// Threads: pure functions.
#pragma once

#include <initializer_list>
#include <string>
#include <string_view>

#include "base/objects/object_store.h"
#include "base/objects/settings.h"

namespace penstock::objects::s3 {

struct ErrorResponse {
  int status = 0;  // It is 200 for a key that failed in a batch delete.
  std::string code{};
  std::string message{};
  std::string region{};  // This is the bucket's region, if the server reports it.
};

// A body that is not S3's XML leaves the code and the message empty.
ErrorResponse parse_error_response(int status, std::string_view body, std::string_view region_header);

// `key` is the key that signed the request. It is removed from the server's text.
StoreError s3_error(const ErrorResponse& response, const S3Settings& settings, const AccessKey& key);

// Returns the fault for an error of a transport, a stream or the HTTP parser.
std::unexpected<StoreError> network_failure(const base::Error& error);

// Returns "HTTP 403 AccessDenied: message" on one line of bounded length. Servers quote requests, so it masks
// every part of the text that also occurs in one of `secrets`.
std::string describe_response(const ErrorResponse& response, std::initializer_list<std::string_view> secrets);

}  // namespace penstock::objects::s3
