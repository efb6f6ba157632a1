// AWS Signature Version 4.
//
// Source: "Signature Calculations for the Authorization Header" and "Using Query Parameters" in the Amazon S3
// API reference. Threads: pure functions.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "base/clock.h"
#include "base/identity/credentials.h"
#include "base/net/http_client.h"
#include "base/rest/query.h"

namespace penstock::identity {

inline constexpr std::string_view kUnsignedPayload = "UNSIGNED-PAYLOAD";

struct UnsignedRequest {
  std::string method;
  std::string host;
  std::string path;        // The path and the query are not yet encoded.
  rest::Fields query{};    // The names need no encoding.
  rest::Fields headers{};  // The names are in lower case, and the values have no repeated or outer spaces.
  std::string payload_hash{};  // This is sha256_hex() of the body, or kUnsignedPayload.
};

struct SigningScope {
  std::string_view region;
  std::string_view service;  // Examples are "s3" and "kafka-cluster".
  std::int64_t wall_ms = 0;
};

// Signs the host and all headers.
net::HttpClientRequest sign_request(UnsignedRequest request, const AccessKey& key, const SigningScope& scope);

// Returns "PATH?QUERY" with the signature in the query. The parameters are in the order of botocore: those of
// the request, then X-Amz-Algorithm, -Credential, -Date, -Expires, -SignedHeaders, -Security-Token and
// -Signature.
std::string presign_request(UnsignedRequest request, const AccessKey& key, const SigningScope& scope,
                            base::seconds lifetime);

std::string sha256_hex(base::ByteSpan bytes);

}  // namespace penstock::identity
