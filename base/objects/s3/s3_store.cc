#include "base/objects/s3/s3_store.h"

#include <functional>
#include <map>
#include <utility>

#include <fmt/core.h>

#include "base/aio/sleep.h"
#include "base/objects/http/checksums.h"
#include "base/objects/http/http_store.h"
#include "base/objects/s3/change_pacer.h"
#include "base/objects/s3/gcs_token_api.h"
#include "base/objects/s3/responses.h"
#include "base/objects/store_try.h"
#include "base/rest/xml.h"
#include "base/text.h"

namespace penstock::objects::s3 {

namespace {

constexpr char kCrc32cHeader[] = "x-amz-checksum-crc32c";
// Its value is a list such as "crc32c=BASE64, md5=BASE64".
constexpr char kGcsHashHeader[] = "x-goog-hash";
constexpr std::string_view kGcsCrc32c = "crc32c=";

using http::Request;
using http::Response;

std::unique_ptr<http::ProviderApi> api_for(const S3Settings& settings) {
  if (settings.access_token.text.empty() && settings.metadata_host.empty())
    return std::make_unique<S3Api>(settings);
  return std::make_unique<GcsTokenApi>(settings);
}

class S3Store final : public http::HttpStore {
 public:
  S3Store(rest::Environment environment, S3Settings settings, std::string prefix)
      : HttpStore(environment, settings.retries, api_for(settings), std::move(prefix)),
        settings_(std::move(settings)) {}

  std::string location() const override {
    return fmt::format("{}://{}/{}", settings_.is_gcs ? "gs" : "s3", settings_.bucket, prefix_);
  }

 private:
  std::string_view stored_crc32c(const Response& response) const override {
    if (!settings_.is_gcs) return response.field(kCrc32cHeader);
    for (const std::string_view item : base::split(response.field(kGcsHashHeader), ',')) {
      if (const std::string_view hash = base::trim(item); hash.starts_with(kGcsCrc32c))
        return hash.substr(kGcsCrc32c.size());
    }
    return {};
  }

  // While versioning is suspended, new objects have the version "null", and deleting them frees their space.
  static aio::Task<StoreResult<>> receive_receipt(PutReceipt* receipt, Response& response) {
    const std::string_view version = response.field("x-amz-version-id");
    receipt->is_versioned = !version.empty() && version != "null";
    return receive_confirmation(true, response);
  }

  aio::Task<StoreResult<PutReceipt>> do_put(const std::string& key, UploadSource& source,
                                            aio::CancelToken cancel) override {
    PutReceipt receipt;
    Request request{.method = "PUT",
                    .key = prefix_ + key,
                    .headers = {{"content-type", "application/octet-stream"}},
                    .receive = std::bind_front(receive_receipt, &receipt)};
    // S3 rejects these headers in any other request.
    if (!settings_.encryption.empty()) request.headers["x-amz-server-side-encryption"] = settings_.encryption;
    if (!settings_.kms_key_id.empty())
      request.headers["x-amz-server-side-encryption-aws-kms-key-id"] = settings_.kms_key_id;
    STORE_CO_TRY_ASSIGN(receipt.crc32c, co_await attach_body(request, source, settings_.uses_md5, cancel));
    if (!settings_.uses_md5) {
      request.headers[settings_.is_gcs ? kGcsHashHeader : kCrc32cHeader] =
          fmt::format("{}{}", settings_.is_gcs ? kGcsCrc32c : "", http::encode_crc32c(receipt.crc32c));
    }
    STORE_CO_TRY(co_await pacer_.wait({&key, 1}, cancel));
    STORE_CO_TRY(co_await call_without_absence(std::move(request), cancel));
    if (settings_.is_gcs) pacer_.on_changed({&key, 1});
    co_return receipt;
  }

  aio::Task<StoreResult<base::Bytes>> do_get(const std::string& key, std::size_t bytes_max,
                                             aio::CancelToken cancel) override {
    Request request{.key = prefix_ + key};
    if (!settings_.uses_md5 && !settings_.is_gcs) request.headers["x-amz-checksum-mode"] = "ENABLED";
    return get_object(std::move(request), bytes_max, std::move(cancel));
  }

  // A response to HEAD has no error code, so it cannot tell a missing object from a missing bucket. This
  // reads the first byte instead, and needs HEAD only for an empty object.
  aio::Task<StoreResult<ObjectInfo>> do_head(const std::string& key, aio::CancelToken cancel) override {
    ObjectInfo info{.key = key};
    Request request = range_request(key, 0, 1);
    request.receive = std::bind_front(receive_info, &info);
    auto done = co_await client_.call(request, cancel);
    if (!done && done.error().fault() == Fault::kOutOfRange) {
      request.method = "HEAD";
      request.headers.clear();
      done = co_await client_.call(request, cancel);
      if (!done && done.error().fault() == Fault::kWrongBucket)
        co_return store_failure(Fault::kUnavailable, "the object was deleted during the request");
    }
    if (!done) co_return std::unexpected(done.error());
    co_return info;
  }

  aio::Task<StoreResult<ListPage>> do_list(const ListRequest& listing, aio::CancelToken cancel) override {
    rest::Fields query = {{"list-type", "2"}, {"max-keys", std::to_string(listing.entries_max)}};
    if (!listing.page_token.empty()) query["continuation-token"] = listing.page_token;
    return get_page(listing, std::move(query), parse_list_page, std::move(cancel));
  }

  aio::Task<StoreResult<>> receive_deletions(std::span<const std::string> keys,
                                             std::vector<FailedDelete>* failed, Response& response) {
    STORE_CO_TRY_ASSIGN(const std::string body, co_await response.read_text(kXmlBodyBytesMax));
    const auto root = co_await aio::run_blocking(reactor_, [&] { return rest::parse_xml(body); });
    if (!root || root->name != "DeleteResult")
      co_return store_failure(Fault::kCorrupt, "the response is not a DeleteResult");
    std::map<std::string_view, const rest::XmlElement*> results;
    for (const rest::XmlElement& result : root->children) results[result["Key"].text] = &result;
    for (const std::string& key : keys) {
      const auto found = results.find(prefix_ + key);
      if (found == results.end()) {
        failed->push_back({key, {Fault::kUnavailable, "the server did not confirm the deletion"}});
        continue;
      }
      const rest::XmlElement& result = *found->second;
      if (result.name == "Deleted" || result["Code"].text == "NoSuchKey") continue;
      failed->push_back(
          {key, response.error_of({response.status(), result["Code"].text, result["Message"].text})});
    }
    co_return StoreResult<>();
  }

  aio::Task<StoreResult<std::vector<FailedDelete>>> remove_together(std::span<const std::string> keys,
                                                                    aio::CancelToken cancel) {
    std::string body = R"(<Delete xmlns="http://s3.amazonaws.com/doc/2006-03-01/">)";
    for (const std::string& key : keys)
      body += fmt::format("<Object><Key>{}</Key></Object>", rest::escape_xml(prefix_ + key));
    body += "</Delete>";
    std::vector<FailedDelete> failed;
    Request request{.method = "POST",
                    .query = {{"delete", ""}},
                    .headers = {{"content-type", "application/xml"}},
                    .receive = std::bind_front(&S3Store::receive_deletions, this, keys, &failed)};
    UploadSource source(reactor_, base::as_bytes(body));
    STORE_CO_TRY(co_await attach_body(request, source, /*uses_md5=*/true, cancel));
    STORE_CO_TRY(co_await call_without_absence(std::move(request), cancel));
    co_return failed;
  }

  aio::Task<StoreResult<std::vector<FailedDelete>>> do_remove(std::span<const std::string> keys,
                                                              aio::CancelToken cancel) override {
    if (settings_.is_gcs) {
      STORE_CO_TRY(co_await pacer_.wait(keys, cancel));
      std::vector<FailedDelete> failed = co_await remove_singly(keys, kConcurrentDeletesMax, cancel);
      pacer_.on_changed(keys);
      co_return failed;
    }
    if (keys.size() > 1) {
      // Some servers do not implement DeleteObjects, and OpenSSL in FIPS mode has no MD5.
      auto failed = co_await remove_together(keys, cancel);
      if (failed || failed.error().fault() != Fault::kInvalidRequest) co_return failed;
    }
    co_return co_await remove_singly(keys, 1, cancel);
  }

  aio::Task<StoreResult<>> receive_lifecycle(bool* expires, Response& response) {
    STORE_CO_TRY_ASSIGN(const std::string body, co_await response.read_text(kXmlBodyBytesMax));
    const auto parse = [&] { return has_noncurrent_expiration(body, prefix_); };
    STORE_CO_TRY_ASSIGN(*expires, co_await aio::run_blocking(reactor_, parse));
    co_return StoreResult<>();
  }

  aio::Task<StoreResult<bool>> do_expires_noncurrent_versions(aio::CancelToken cancel) override {
    bool expires = false;
    Request request{.query = {{"lifecycle", ""}},
                    .receive = std::bind_front(&S3Store::receive_lifecycle, this, &expires)};
    const auto done = co_await client_.call(std::move(request), cancel);
    if (!done && done.error().fault() != Fault::kNotFound) co_return std::unexpected(done.error());
    co_return expires;
  }

  const S3Settings settings_;
  ChangePacer pacer_{reactor()};
};

}  // namespace

std::unique_ptr<ObjectStore> make_s3_store(rest::Environment environment, S3Settings settings,
                                           std::string prefix) {
  return std::make_unique<S3Store>(environment, std::move(settings), std::move(prefix));
}

}  // namespace penstock::objects::s3
