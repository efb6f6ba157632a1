#include "base/identity/aws_signature.h"

#include <array>
#include <ctime>

#include <fmt/format.h>
#include <openssl/sha.h>

#include "base/assert.h"
#include "base/identity/hmac.h"

namespace penstock::identity {

namespace {

std::string hex_of(const Sha256Digest& digest) { return fmt::format("{:02x}", fmt::join(digest, "")); }

std::string signing_time(std::int64_t wall_ms) {
  const std::time_t seconds = wall_ms / 1000;
  std::tm time{};
  ::gmtime_r(&seconds, &time);
  return fmt::format("{:04}{:02}{:02}T{:02}{:02}{:02}Z", time.tm_year + 1900, time.tm_mon + 1, time.tm_mday,
                     time.tm_hour, time.tm_min, time.tm_sec);
}

std::string signing_date(const SigningScope& scope) {
  const std::string time = signing_time(scope.wall_ms);
  return time.substr(0, time.find('T'));
}

std::string credential_scope(const SigningScope& scope) {
  return fmt::format("{}/{}/{}/aws4_request", signing_date(scope), scope.region, scope.service);
}

std::string signed_header_names(const UnsignedRequest& request) {
  std::string names;
  for (const auto& [name, value] : request.headers) names += (names.empty() ? "" : ";") + name;
  return names;
}

std::string signature_of(const UnsignedRequest& request, const AccessKey& key, const SigningScope& scope) {
  std::string headers;
  for (const auto& [name, value] : request.headers) headers += fmt::format("{}:{}\n", name, value);
  const std::string canonical_request = fmt::format(
      "{}\n{}\n{}\n{}\n{}\n{}", request.method, rest::encode_path(request.path),
      rest::encode_query(request.query), headers, signed_header_names(request), request.payload_hash);
  const std::string signed_text =
      fmt::format("AWS4-HMAC-SHA256\n{}\n{}\n{}", signing_time(scope.wall_ms), credential_scope(scope),
                  sha256_hex(base::as_bytes(canonical_request)));
  Sha256Digest digest = hmac_sha256(base::as_bytes("AWS4" + key.secret.text), signing_date(scope));
  for (const auto part :
       std::array<std::string_view, 4>{scope.region, scope.service, "aws4_request", signed_text})
    digest = hmac_sha256(digest, part);
  return hex_of(digest);
}

}  // namespace

std::string sha256_hex(base::ByteSpan bytes) {
  Sha256Digest digest;
  const auto* done = SHA256(bytes.data(), bytes.size(), digest.data());
  BASE_ASSERT(done != nullptr, "OpenSSL provides SHA-256");
  return hex_of(digest);
}

net::HttpClientRequest sign_request(UnsignedRequest request, const AccessKey& key,
                                    const SigningScope& scope) {
  request.headers["host"] = request.host;
  request.headers["x-amz-date"] = signing_time(scope.wall_ms);
  request.headers["x-amz-content-sha256"] = request.payload_hash;
  if (!key.session_token.text.empty()) request.headers["x-amz-security-token"] = key.session_token.text;
  const std::string authorization = fmt::format(
      "Authorization: AWS4-HMAC-SHA256 Credential={}/{}, SignedHeaders={}, Signature={}\r\n", key.id,
      credential_scope(scope), signed_header_names(request), signature_of(request, key, scope));
  request.headers.erase("host");
  return {.method = std::move(request.method),
          .target = rest::encode_target(request.path, request.query),
          .host = std::move(request.host),
          .headers = rest::format_headers(request.headers) + authorization};
}

std::string presign_request(UnsignedRequest request, const AccessKey& key, const SigningScope& scope,
                            base::seconds lifetime) {
  request.headers["host"] = request.host;
  std::string target = rest::encode_target(request.path, request.query);
  const auto add = [&](const char* name, const std::string& value) {
    target += fmt::format("{}{}={}", request.query.empty() ? '?' : '&', name, rest::encode_value(value));
    request.query[name] = value;
  };
  add("X-Amz-Algorithm", "AWS4-HMAC-SHA256");
  add("X-Amz-Credential", key.id + "/" + credential_scope(scope));
  add("X-Amz-Date", signing_time(scope.wall_ms));
  add("X-Amz-Expires", std::to_string(lifetime.count()));
  add("X-Amz-SignedHeaders", signed_header_names(request));
  if (!key.session_token.text.empty()) add("X-Amz-Security-Token", key.session_token.text);
  add("X-Amz-Signature", signature_of(request, key, scope));
  return target;
}

}  // namespace penstock::identity
