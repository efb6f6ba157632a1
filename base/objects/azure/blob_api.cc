#include "base/objects/azure/blob_api.h"

#include <fmt/core.h>

#include "base/base64.h"
#include "base/identity/hmac.h"
#include "base/objects/azure/blob_name.h"
#include "base/objects/azure/credentials.h"
#include "base/objects/http/client.h"
#include "base/objects/http/faults.h"
#include "base/percent_decode.h"
#include "base/rest/timestamps.h"

namespace penstock::objects::azure {

namespace {

constexpr char kApiVersion[] = "2023-11-03";

constexpr std::pair<std::string_view, Fault> kFaultsByCode[] = {
    {"BlobNotFound", Fault::kNotFound},
    {"ContainerNotFound", Fault::kWrongBucket},
    {"ContainerBeingDeleted", Fault::kWrongBucket},
    {"InvalidResourceName", Fault::kWrongBucket},
    {"AuthenticationFailed", Fault::kWrongCredentials},
    {"InvalidAuthenticationInfo", Fault::kWrongCredentials},
    {"NoAuthenticationInformation", Fault::kWrongCredentials},
    {"KeyBasedAuthenticationNotPermitted", Fault::kWrongCredentials},
    {"BlobImmutableDueToPolicy", Fault::kDenied},
    {"BlobImmutableDueToLegalHold", Fault::kDenied},
    {"ServerBusy", Fault::kThrottled},
    {"OperationTimedOut", Fault::kTimedOut},
    {"Md5Mismatch", Fault::kCorrupt},
};

Fault fault_of(const rest::ErrorResponse& error) {
  for (const auto& [code, fault] : kFaultsByCode) {
    if (code == error.code && (fault != Fault::kNotFound || error.status == 404)) return fault;
  }
  return http::fault_of_status(error.status);
}

// This leaves out the request's ID, time and signature, which would change a resource's status after every
// attempt.
std::string stable_reason(const rest::ErrorResponse& error) {
  if (error.details.starts_with("The MAC signature")) return "The signature does not match the account key.";
  std::string_view reason = error.details.empty() ? error.message : error.details;
  for (const char* end : {"\n", " - Current [", " String to sign"})
    reason = reason.substr(0, reason.find(end));
  return std::string(reason);
}

std::string shared_key_signature(const http::Request& request, const http::Destination& to,
                                 std::string_view account, const base::Secret& key) {
  rest::Fields headers = request.headers;
  if (request.body != nullptr && request.body->size_bytes() > 0)
    headers["content-length"] = std::to_string(request.body->size_bytes());
  std::string text = request.method + "\n";
  for (const char* name :
       {"content-encoding", "content-language", "content-length", "content-md5", "content-type", "date",
        "if-modified-since", "if-match", "if-none-match", "if-unmodified-since", "range"})
    text += headers[name] + "\n";
  for (const auto& [name, value] : headers) {
    if (name.starts_with("x-ms-")) text += fmt::format("{}:{}\n", name, value);
  }
  text += fmt::format("/{}{}", account, rest::encode_path(to.path));
  for (const auto& [name, value] : to.query) text += fmt::format("\n{}:{}", name, value);
  // The key was checked when it was read.
  const std::string secret = base::decode_base64(key.text).value_or("");
  return base::encode_base64(base::as_text(identity::hmac_sha256(base::as_bytes(secret), text)));
}

}  // namespace

http::Destination BlobApi::destination_of(std::string_view key, rest::Fields query) const {
  query["prefix"] = blob_name_of(query["prefix"]);
  std::erase_if(query, [](const auto& parameter) { return parameter.second.empty(); });
  return {settings_.endpoint,
          fmt::format("{}/{}{}{}", settings_.endpoint_path, settings_.bucket, key.empty() ? "" : "/",
                      blob_name_of(key)),
          std::move(query)};
}

aio::Task<base::Result<identity::Credentials>> BlobApi::fetch_credentials(
    const rest::Environment& environment, aio::CancelToken cancel) {
  return fetch_azure_credentials(environment, settings_, std::move(cancel));
}

net::HttpClientRequest BlobApi::authorize(const http::Request& request, const http::Destination& to,
                                          const identity::Credentials& credentials,
                                          std::int64_t wall_ms) const {
  http::Request versioned = request;
  versioned.headers["x-ms-version"] = kApiVersion;
  return authorize_without_version(std::move(versioned), to, credentials, wall_ms);
}

net::HttpClientRequest BlobApi::authorize_without_version(http::Request request, const http::Destination& to,
                                                          const identity::Credentials& credentials,
                                                          std::int64_t wall_ms) const {
  request.headers["x-ms-date"] = rest::format_http_time(wall_ms);
  std::string target = rest::encode_target(to.path, to.query);
  if (!credentials.token.text.empty()) {
    request.headers["Authorization"] = "Bearer " + credentials.token.text;
  } else if (!credentials.key.secret.text.empty()) {
    request.headers["Authorization"] =
        fmt::format("SharedKey {}:{}", settings_.account,
                    shared_key_signature(request, to, settings_.account, credentials.key.secret));
  } else {
    target += (to.query.empty() ? "?" : "&") + credentials.key.session_token.text;
  }
  return {.method = request.method,
          .target = std::move(target),
          .host = to.server.authority,
          .headers = rest::format_headers(request.headers)};
}

StoreError BlobApi::error_of(rest::ErrorResponse error, const net::HttpResponseReader& response,
                             const identity::Credentials& credentials) const {
  // A response to HEAD has no body.
  if (error.code.empty()) error.code = response.field("x-ms-error-code");
  error.message = stable_reason(error);
  const std::string_view signature = signature_in(credentials.key.session_token.text);
  StoreError described(
      fault_of(error),
      rest::describe_response(error, {credentials.token.text, credentials.key.secret.text, signature,
                                      base::percent_decode(signature).value_or("")}));
  if (described.fault() != Fault::kWrongBucket) return described;
  return described.context(
      fmt::format("container \"{}\" was not found at {}", settings_.bucket, settings_.endpoint.authority));
}

}  // namespace penstock::objects::azure
