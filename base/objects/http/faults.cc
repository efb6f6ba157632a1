#include "base/objects/http/faults.h"

namespace penstock::objects::http {

Fault fault_of_status(int status) {
  if (status == 401 || status == 403) return Fault::kDenied;
  // Without the provider's code, a 404 may come from a proxy or another web server, and proves nothing about
  // the object.
  if (status == 404) return Fault::kWrongBucket;
  if (status == 408 || status == 504) return Fault::kTimedOut;
  if (status == 416) return Fault::kOutOfRange;
  if (status == 429) return Fault::kThrottled;
  if (status == 507) return Fault::kFull;
  const bool is_rejected = (status >= 300 && status < 500) || status == 501;
  return is_rejected ? Fault::kInvalidRequest : Fault::kUnavailable;
}

std::unexpected<StoreError> network_failure(const base::Error& error) {
  if (error.code() == base::Errc::kTimedOut) return store_failure(Fault::kTimedOut, error.what());
  return store_failure(error.code() == base::Errc::kCorrupt ? Fault::kCorrupt : Fault::kUnavailable,
                       error.what());
}

std::unexpected<StoreError> identity_failure(const base::Error& error) {
  if (error.code() == base::Errc::kPermissionDenied)
    return store_failure(Fault::kWrongCredentials, error.what());
  if (error.code() == base::Errc::kLimitExceeded) return store_failure(Fault::kThrottled, error.what());
  if (error.code() == base::Errc::kCancelled) return store_failure(Fault::kCancelled, error.what());
  return network_failure(error);
}

}  // namespace penstock::objects::http
