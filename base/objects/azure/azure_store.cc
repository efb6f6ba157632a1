#include "base/objects/azure/azure_store.h"

#include <algorithm>
#include <functional>
#include <utility>

#include <fmt/core.h>

#include "base/aio/sleep.h"
#include "base/objects/azure/batch.h"
#include "base/objects/azure/blob_api.h"
#include "base/objects/azure/listing.h"
#include "base/objects/http/checksums.h"
#include "base/objects/http/http_store.h"
#include "base/objects/store_try.h"

namespace penstock::objects::azure {

namespace {

// Azure verifies an upload's MD5, and only stores this. Checking it on download takes far less CPU.
constexpr char kCrc32cMetadata[] = "x-ms-meta-crc32c";

class AzureStore final : public http::HttpStore {
 public:
  AzureStore(const rest::Environment& environment, const AzureSettings& settings, std::string prefix)
      : HttpStore(environment, settings.retries, std::make_unique<BlobApi>(settings), std::move(prefix)),
        batch_api_(settings),
        location_(fmt::format("azure://{}/{}/{}", settings.account, settings.bucket, prefix_)) {}

  std::string location() const override { return location_; }

 private:
  std::string_view stored_crc32c(const http::Response& response) const override {
    return response.field(kCrc32cMetadata);
  }

  aio::Task<StoreResult<PutReceipt>> do_put(const std::string& key, UploadSource& source,
                                            aio::CancelToken cancel) override {
    http::Request request{
        .method = "PUT",
        .key = prefix_ + key,
        .headers = {{"content-type", "application/octet-stream"}, {"x-ms-blob-type", "BlockBlob"}},
        .receive = std::bind_front(receive_confirmation, true)};
    STORE_CO_TRY_ASSIGN(const std::uint32_t crc32c,
                        co_await attach_body(request, source, /*uses_md5=*/true, cancel));
    request.headers[kCrc32cMetadata] = http::encode_crc32c(crc32c);
    STORE_CO_TRY(co_await call_without_absence(std::move(request), cancel));
    co_return PutReceipt{crc32c};
  }

  aio::Task<StoreResult<base::Bytes>> do_get(const std::string& key, std::size_t bytes_max,
                                             aio::CancelToken cancel) override {
    return get_object({.key = prefix_ + key}, bytes_max, std::move(cancel));
  }

  aio::Task<StoreResult<ObjectInfo>> do_head(const std::string& key, aio::CancelToken cancel) override {
    ObjectInfo info{.key = key};
    http::Request request{
        .method = "HEAD", .key = prefix_ + key, .receive = std::bind_front(receive_info, &info)};
    STORE_CO_TRY(co_await client_.call(std::move(request), cancel));
    co_return info;
  }

  aio::Task<StoreResult<ListPage>> do_list(const ListRequest& listing, aio::CancelToken cancel) override {
    rest::Fields query = {{"restype", "container"},
                          {"comp", "list"},
                          {"maxresults", std::to_string(listing.entries_max)},
                          {"marker", listing.page_token}};
    return get_page(listing, std::move(query), parse_blob_page, std::move(cancel));
  }

  std::string batch_body(std::span<const std::string> keys, const identity::Credentials& credentials,
                         std::int64_t wall_ms) const {
    std::vector<net::HttpClientRequest> requests;
    for (const std::string& key : keys) {
      requests.push_back(batch_api_.authorize_without_version(
          {.method = "DELETE"}, batch_api_.destination_of(prefix_ + key, {}), credentials, wall_ms));
    }
    return format_batch(requests);
  }

  aio::Task<StoreResult<>> receive_batch(std::set<std::size_t>* deleted, http::Response& response) {
    STORE_CO_TRY_ASSIGN(const std::string body, co_await response.read_text(kXmlBodyBytesMax));
    *deleted = co_await aio::run_blocking(reactor_, [&] { return confirmed_deletes(body); });
    co_return StoreResult<>();
  }

  // Returns the indexes of the keys that are deleted. There are none if the request fails.
  aio::Task<std::set<std::size_t>> remove_together(std::span<const std::string> keys,
                                                   aio::CancelToken cancel) {
    std::set<std::size_t> deleted;
    if (keys.size() == 1) co_return deleted;
    const auto credentials = co_await client_.current_credentials(cancel);
    if (!credentials) co_return deleted;
    const auto format = [&, wall_ms = reactor_.wall_ms()] { return batch_body(keys, *credentials, wall_ms); };
    const std::string body = co_await aio::run_blocking(reactor_, format);
    UploadSource source(reactor_, base::as_bytes(body));
    http::Request request{
        .method = "POST",
        .query = {{"restype", "container"}, {"comp", "batch"}},
        .headers = {{"content-type", fmt::format("multipart/mixed; boundary={}", kBatchBoundary)}},
        .body = &source,
        .receive = std::bind_front(&AzureStore::receive_batch, this, &deleted)};
    if (!co_await client_.call(std::move(request), cancel)) deleted.clear();
    co_return deleted;
  }

  // Whatever a batch does not confirm is deleted singly, which retries it and reports the reason.
  aio::Task<StoreResult<std::vector<FailedDelete>>> do_remove(std::span<const std::string> keys,
                                                              aio::CancelToken cancel) override {
    std::vector<std::string> unconfirmed;
    for (std::size_t first = 0; first < keys.size(); first += kBatchRequestsMax) {
      const auto batch = keys.subspan(first, std::min(kBatchRequestsMax, keys.size() - first));
      std::set<std::size_t> deleted;
      // After a whole batch has failed, each further one would only add its own retries.
      if (unconfirmed.size() < kBatchRequestsMax) deleted = co_await remove_together(batch, cancel);
      for (std::size_t index = 0; index < batch.size(); ++index) {
        if (!deleted.contains(index)) unconfirmed.push_back(batch[index]);
      }
    }
    co_return co_await remove_singly(unconfirmed, kConcurrentDeletesMax, cancel);
  }

  const BlobApi batch_api_;
  const std::string location_;
};

}  // namespace

std::unique_ptr<ObjectStore> make_azure_store(const rest::Environment& environment,
                                              const AzureSettings& settings, std::string prefix) {
  return std::make_unique<AzureStore>(environment, settings, std::move(prefix));
}

}  // namespace penstock::objects::azure
