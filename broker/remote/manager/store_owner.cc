#include "broker/remote/manager/store_owner.h"

#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "broker/remote/manager/counters.h"

namespace penstock::remote {

namespace {

constexpr std::string_view kOwnerFolder = "tiered-storage-owner/";
constexpr std::string_view kOwnerContent =
    "The name of this object is the ID of the Kafka cluster that may upload and delete tiered segments "
    "here.\n";

// Kafka accepts any text as a cluster ID. The usual base64 form is not changed.
std::string owner_key(std::string_view cluster_id) {
  std::string key(kOwnerFolder);
  for (const char c : cluster_id) {
    const bool is_plain =
        (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '_';
    key += is_plain ? std::string(1, c) : fmt::format("%{:02X}", static_cast<unsigned char>(c));
  }
  return key;
}

aio::Task<base::Result<>> check_has_uploads(objects::ObjectStore& store, std::vector<std::string> uploads,
                                            std::string claim, aio::CancelToken cancel) {
  if (uploads.empty()) co_return base::Result<>{};
  for (const std::string& key : uploads) {
    const auto found = counted(co_await store.head(key, cancel));
    if (found) co_return base::Result<>{};
    if (found.error().fault() != objects::Fault::kNotFound) co_return base::fail(found.error());
  }
  co_return base::fail(
      base::Errc::kPermissionDenied,
      fmt::format(
          "{0} lacks this cluster's remote segments, such as {1}. Correct this broker's bucket, directory "
          "or prefix. If those segments are lost for good, create an empty object {0}{2}",
          store.location(), uploads.front(), claim));
}

}  // namespace

aio::Task<base::Result<bool>> check_store_owner(objects::ObjectStore& store, std::string cluster_id,
                                                aio::CancelToken cancel) {
  const std::string own_key = owner_key(cluster_id);
  bool is_claimed = false;
  objects::ListRequest request{.prefix = std::string(kOwnerFolder)};
  do {
    CO_TRY_ASSIGN(objects::ListPage page, counted(co_await store.list(request, cancel)));
    for (const objects::ObjectInfo& object : page.objects) {
      is_claimed = true;
      if (object.key == own_key) continue;
      co_return base::fail(
          base::Errc::kPermissionDenied,
          fmt::format(
              "{0} belongs to cluster {1}, so cluster {2} neither uploads nor deletes segments there. "
              "Give this cluster its own prefix. To take over this one instead, stop cluster {1} "
              "permanently and delete the object {0}{3}",
              store.location(), object.key.substr(kOwnerFolder.size()), cluster_id, object.key));
    }
    request.page_token = std::move(page.next_page_token);
  } while (!request.page_token.empty());
  co_return is_claimed;
}

aio::Task<base::Result<>> claim_store(objects::ObjectStore& store, std::string cluster_id,
                                      aio::CancelToken cancel, SampleUploads sample) {
  CO_TRY_ASSIGN(bool is_owned, co_await check_store_owner(store, cluster_id, cancel));
  if (is_owned) co_return base::Result<>{};
  const std::string key = owner_key(cluster_id);
  if (sample) CO_TRY(co_await check_has_uploads(store, co_await sample(), key, cancel));
  CO_TRY(counted(co_await store.put(key, base::as_bytes(kOwnerContent), cancel)));
  CO_TRY_ASSIGN(is_owned, co_await check_store_owner(store, cluster_id, cancel));
  if (is_owned) co_return base::Result<>{};
  co_return base::fail(base::Errc::kUnavailable,
                       fmt::format("the object {}{} was written, but is not listed", store.location(), key));
}

}  // namespace penstock::remote
