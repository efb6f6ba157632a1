#include "base/objects/s3/errors.h"

#include <utility>

#include <fmt/core.h>

#include "base/objects/http/faults.h"

namespace penstock::objects::s3 {

namespace {

constexpr std::pair<std::string_view, Fault> kFaultsByCode[] = {
    {"NoSuchKey", Fault::kNotFound},
    {"NoSuchLifecycleConfiguration", Fault::kNotFound},
    {"NoSuchBucket", Fault::kWrongBucket},
    {"InvalidBucketName", Fault::kWrongBucket},
    {"PermanentRedirect", Fault::kWrongRegion},
    {"IllegalLocationConstraintException", Fault::kWrongRegion},
    {"InvalidRegion", Fault::kWrongRegion},
    {"InvalidAccessKeyId", Fault::kWrongCredentials},
    {"SignatureDoesNotMatch", Fault::kWrongCredentials},
    {"AuthorizationHeaderMalformed", Fault::kWrongCredentials},
    {"ExpiredToken", Fault::kWrongCredentials},
    {"InvalidToken", Fault::kWrongCredentials},
    {"InvalidTokenId", Fault::kWrongCredentials},
    {"TokenRefreshRequired", Fault::kWrongCredentials},
    {"RequestTimeTooSkewed", Fault::kWrongCredentials},
    {"AuthenticationRequired", Fault::kWrongCredentials},
    {"InvalidSecurity", Fault::kWrongCredentials},
    {"AccessDenied", Fault::kDenied},
    {"SlowDown", Fault::kThrottled},
    {"SlowDownRead", Fault::kThrottled},
    {"SlowDownWrite", Fault::kThrottled},
    {"ThrottlingException", Fault::kThrottled},
    {"KMS.ThrottlingException", Fault::kThrottled},
    {"RequestTimeout", Fault::kTimedOut},
    {"InternalError", Fault::kUnavailable},
    {"IncompleteBody", Fault::kUnavailable},
    {"OperationAborted", Fault::kUnavailable},
    {"QuotaExceeded", Fault::kFull},
    {"XMinioStorageFull", Fault::kFull},
    {"XMinioAdminBucketQuotaExceeded", Fault::kFull},
    {"BadDigest", Fault::kCorrupt},
    {"XAmzContentChecksumMismatch", Fault::kCorrupt},
    {"XAmzContentSHA256Mismatch", Fault::kCorrupt},
};

Fault fault_of(const rest::ErrorResponse& response, std::string_view own_region) {
  const int status = response.status;
  const bool is_elsewhere = !response.region.empty() && response.region != own_region;
  if (is_elsewhere && (status == 301 || status == 307 || response.code == "AuthorizationHeaderMalformed"))
    return Fault::kWrongRegion;
  // The errors in a batch delete's response have no Region element.
  if (response.code == "AuthorizationHeaderMalformed" && response.message.contains("the region is wrong"))
    return Fault::kWrongRegion;
  for (const auto& [code, fault] : kFaultsByCode) {
    if (code == response.code && (fault != Fault::kNotFound || status == 404)) return fault;
  }
  return http::fault_of_status(status);
}

}  // namespace

StoreError s3_error(const rest::ErrorResponse& response, const S3Settings& settings,
                    const identity::Credentials& credentials) {
  const identity::AccessKey& key = credentials.key;
  const std::initializer_list<std::string_view> secrets = {key.id, key.secret.text, key.session_token.text,
                                                           credentials.token.text};
  const Fault fault = fault_of(response, settings.region);
  StoreError error(fault, rest::describe_response(response, secrets));
  if (fault == Fault::kWrongBucket) {
    return error.context(
        fmt::format("bucket \"{}\" was not found at {}", settings.bucket, settings.endpoint.authority));
  }
  if (fault == Fault::kWrongRegion) {
    const std::string actual =
        response.region.empty() ? "another region" : "region " + rest::safe_text(response.region, secrets);
    return error.context(
        fmt::format("bucket \"{}\" is in {}, not in {}", settings.bucket, actual, settings.region));
  }
  if (response.code == "InvalidAccessKeyId") return error.context("the access key ID is unknown");
  if (response.code == "SignatureDoesNotMatch") return error.context("the secret access key is wrong");
  if (response.code == "RequestTimeTooSkewed")
    return error.context("this machine's clock differs from the server's");
  return error;
}

}  // namespace penstock::objects::s3
