#include "broker/tiering/store_owner.h"

#include <set>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "broker/tiering/counters.h"

namespace penstock::remote {

namespace {

constexpr std::string_view kOwnerFolder = "tiered-storage-owner/";
constexpr std::string_view kTakeoverSuffix = ".takeover";
constexpr std::string_view kHeartbeatInfix = ".broker-";
constexpr std::string_view kOwnerContent =
    "The name of this object is the ID of a Kafka cluster that may upload and delete tiered segments "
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
    if (found.error().fault() != objects::Fault::kNotFound)
      co_return base::fail(found.error().code(), found.error().what());
  }
  co_return base::fail(
      base::Errc::kPermissionDenied,
      fmt::format(
          "{0} lacks this cluster's remote segments, such as {1}. Correct this broker's bucket, directory "
          "or prefix. If those segments are lost for good, create an empty object {0}{2}",
          store.location(), uploads.front(), claim));
}

std::unexpected<base::Error> owned_by_another(const objects::ObjectStore& store, std::string_view claim,
                                              std::string_view cluster_id) {
  const std::string_view name = claim.substr(kOwnerFolder.size());
  return base::fail(
      base::Errc::kPermissionDenied,
      fmt::format("{0} belongs to cluster {1}, so cluster {2} neither uploads nor deletes segments there. "
                  "Give this cluster its own prefix. To take over this one instead, stop cluster {1} "
                  "permanently and delete the object {0}{3}",
                  store.location(), name.substr(0, name.find('.')), cluster_id, claim));
}

}  // namespace

std::string heartbeat_key(std::string_view cluster_id, std::string_view incarnation_id) {
  return fmt::format("{}{}{}", owner_key(cluster_id), kHeartbeatInfix, incarnation_id);
}

bool OwnerObjects::has_claim_of(std::string_view cluster_id) const {
  const std::string key = owner_key(cluster_id);
  return claims.contains(key) || claims.contains(key + std::string(kTakeoverSuffix));
}

aio::Task<base::Result<OwnerObjects>> list_owner_objects(objects::ObjectStore& store,
                                                         aio::CancelToken cancel) {
  OwnerObjects listed;
  objects::ListRequest request{.prefix = std::string(kOwnerFolder)};
  do {
    CO_TRY_ASSIGN(objects::ListPage page, counted(co_await store.list(request, cancel)));
    for (objects::ObjectInfo& object : page.objects) {
      if (object.key.contains(kHeartbeatInfix)) {
        listed.heartbeats.emplace(std::move(object.key), object.modified_ms);
      } else {
        listed.claims.insert(std::move(object.key));
      }
    }
    request.page_token = std::move(page.next_page_token);
  } while (!request.page_token.empty());
  co_return listed;
}

aio::Task<base::Result<std::optional<std::string>>> check_store_owner(objects::ObjectStore& store,
                                                                      std::string cluster_id,
                                                                      aio::CancelToken cancel,
                                                                      FindUploads find) {
  const std::string key = owner_key(cluster_id);
  const std::string takeover = key + std::string(kTakeoverSuffix);
  CO_TRY_ASSIGN(OwnerObjects listed, co_await list_owner_objects(store, cancel));
  std::set<std::string>& claims = listed.claims;
  if (claims.contains(key)) co_return std::nullopt;
  if (claims.erase(takeover) > 0) {
    for (const std::string& other : claims) {
      if (other.ends_with(kTakeoverSuffix)) co_return owned_by_another(store, other, cluster_id);
    }
    co_return std::nullopt;
  }
  CO_TRY_ASSIGN(KnownUploads uploads, co_await find());
  if (!uploads.has_any) co_return key;
  // Another broker of this cluster may have written the claim and started an upload since the listing.
  CO_TRY_ASSIGN(listed, co_await list_owner_objects(store, cancel));
  if (claims.contains(key)) co_return std::nullopt;
  claims.erase(takeover);
  if (!claims.empty()) co_return owned_by_another(store, *claims.begin(), cluster_id);
  CO_TRY(co_await check_has_uploads(store, std::move(uploads.sample), key, cancel));
  co_return takeover;
}

aio::Task<base::Result<>> claim_store(objects::ObjectStore& store, std::string cluster_id,
                                      aio::CancelToken cancel, FindUploads find) {
  CO_TRY_ASSIGN(const auto key, co_await check_store_owner(store, cluster_id, cancel, find));
  if (!key) co_return base::Result<>{};
  CO_TRY(counted(co_await store.put(*key, base::as_bytes(kOwnerContent), cancel)));
  CO_TRY_ASSIGN(const auto missing, co_await check_store_owner(store, cluster_id, cancel, find));
  if (!missing) co_return base::Result<>{};
  co_return base::fail(base::Errc::kUnavailable,
                       fmt::format("the object {}{} was written, but is not listed", store.location(), *key));
}

}  // namespace penstock::remote
