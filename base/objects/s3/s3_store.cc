#include "base/objects/s3/s3_store.h"

#include <algorithm>
#include <functional>
#include <map>
#include <utility>

#include <fmt/core.h>

#include "base/aio/sleep.h"
#include "base/crc32c.h"
#include "base/objects/s3/checksums.h"
#include "base/objects/s3/client.h"
#include "base/objects/s3/responses.h"
#include "base/objects/s3/xml.h"
#include "base/objects/store_try.h"

namespace penstock::objects::s3 {

namespace {

// This fits 1000 keys of 1024 bytes, even if every character is escaped.
constexpr std::size_t kXmlBodyBytesMax = 8 << 20;

// A proxy's login page also has status 200, so a write counts only if its response looks like S3's.
aio::Task<StoreResult<>> receive_confirmation(bool needs_etag, Response& response) {
  STORE_CO_TRY_ASSIGN(const std::string body, co_await response.read_text(UploadSource::kPieceBytes));
  if (body.empty() && !(needs_etag && response.field("ETag").empty())) co_return StoreResult<>();
  const ErrorResponse error = parse_error_response(response.status(), body, "");
  if (!error.code.empty()) co_return std::unexpected(response.error_of(error));
  co_return store_failure(Fault::kCorrupt, "the response is not that of an S3 server");
}

// While versioning is suspended, new objects have the version "null", and deleting them frees their space.
aio::Task<StoreResult<>> receive_receipt(PutReceipt* receipt, Response& response) {
  const std::string_view version = response.field("x-amz-version-id");
  receipt->is_versioned = !version.empty() && version != "null";
  return receive_confirmation(true, response);
}

// Returns the size of the object, after it has checked that the body starts at `position`.
StoreResult<std::int64_t> object_bytes_of(const Response& response, std::int64_t position) {
  const std::string_view header = response.field("Content-Range");
  if (header.empty() && response.status() == 200) {
    // The body is the whole object.
    const std::uint64_t length = response.content_length().value_or(UINT64_MAX);
    if (std::in_range<std::int64_t>(length) && (position == 0 || length == 0))
      return static_cast<std::int64_t>(length);
    return store_failure(Fault::kCorrupt, "the server ignored the Range header");
  }
  const auto range = parse_content_range(header);
  if (range && range->first == position) {
    const auto length = static_cast<std::uint64_t>(range->last - range->first + 1);
    if (response.content_length().value_or(length) == length) return range->object_bytes;
  }
  return store_failure(Fault::kCorrupt, "the Content-Range of the response does not match the request");
}

class S3Store final : public ObjectStore {
 public:
  S3Store(Environment environment, S3Settings settings, std::string prefix)
      : ObjectStore(environment.reactor),
        client_(environment, std::move(settings)),
        prefix_(std::move(prefix)) {}

  std::string location() const override {
    return fmt::format("s3://{}/{}", client_.settings().bucket, prefix_);
  }
  std::uint64_t overloaded_attempts() const override { return client_.overloaded_attempts(); }

 private:
  aio::Task<StoreResult<PutReceipt>> do_put(const std::string& key, UploadSource& source,
                                            aio::CancelToken cancel) override {
    const S3Settings& settings = client_.settings();
    PutReceipt receipt;
    Request request{.method = "PUT",
                    .key = prefix_ + key,
                    .headers = {{"content-type", "application/octet-stream"}},
                    .receive = std::bind_front(receive_receipt, &receipt)};
    // S3 rejects these headers in any other request.
    if (!settings.encryption.empty()) request.headers["x-amz-server-side-encryption"] = settings.encryption;
    if (!settings.kms_key_id.empty())
      request.headers["x-amz-server-side-encryption-aws-kms-key-id"] = settings.kms_key_id;
    STORE_CO_TRY_ASSIGN(receipt.crc32c, co_await attach_body(request, source, settings.uses_md5, cancel));
    STORE_CO_TRY(co_await call_without_absence(std::move(request), cancel));
    co_return receipt;
  }

  // Some servers return NoSuchKey if the bucket's name is sent in a way that they take for part of a key.
  aio::Task<StoreResult<>> call_without_absence(Request request, aio::CancelToken cancel) {
    const auto done = co_await client_.call(std::move(request), cancel);
    if (done || done.error().fault() != Fault::kNotFound) co_return done;
    co_return store_failure(Fault::kWrongBucket,
                            "check the endpoint and the addressing style: " + done.error().what());
  }

  Request range_request(const std::string& key, std::int64_t position, std::int64_t size_bytes) const {
    return {.key = prefix_ + key,
            .headers = {{"range", fmt::format("bytes={}-{}", position, position + size_bytes - 1)}}};
  }

  static aio::Task<StoreResult<>> receive_range(std::int64_t position, std::span<std::uint8_t> into,
                                                std::int64_t* object_bytes, Response& response) {
    STORE_CO_TRY_ASSIGN(*object_bytes, object_bytes_of(response, position));
    STORE_CO_TRY(check_within_object(position, into.size(), *object_bytes));
    STORE_CO_TRY_ASSIGN(const std::size_t count, co_await response.read(into));
    if (count < into.size())
      co_return store_failure(Fault::kCorrupt, "the response is shorter than the range");
    // The connection is reusable only after the last chunk, which is empty.
    if (!response.content_length()) STORE_CO_TRY(co_await response.read_text(0));
    co_return StoreResult<>();
  }

  aio::Task<StoreResult<std::int64_t>> do_read(const std::string& key, std::int64_t position,
                                               std::span<std::uint8_t> into,
                                               aio::CancelToken cancel) override {
    std::int64_t object_bytes = 0;
    Request request = range_request(key, position, std::ssize(into));
    request.receive = std::bind_front(receive_range, position, into, &object_bytes);
    STORE_CO_TRY(co_await client_.call(std::move(request), cancel));
    co_return object_bytes;
  }

  static aio::Task<StoreResult<>> receive_object(std::size_t bytes_max, base::Bytes* content,
                                                 Response& response) {
    if (response.status() != 200)
      co_return store_failure(Fault::kCorrupt, "the response is not the whole object");
    const std::uint64_t announced = std::min<std::uint64_t>(response.content_length().value_or(0), INT64_MAX);
    STORE_CO_TRY(check_within_limit(static_cast<std::int64_t>(announced), bytes_max));
    // The extra byte lets the last read find the end of the body without growing the buffer.
    const std::size_t read_bytes_max = (response.content_length() ? announced : bytes_max) + 1;
    content->clear();
    content->reserve(announced + 1);
    std::uint32_t crc32c = 0;
    for (bool has_more = true; has_more;) {
      const std::size_t filled = content->size();
      content->resize(std::min<std::size_t>(filled + UploadSource::kPieceBytes, read_bytes_max));
      STORE_CO_TRY_ASSIGN(const std::size_t count,
                          co_await response.read(std::span(*content).subspan(filled)));
      has_more = filled + count == content->size();
      content->resize(filled + count);
      STORE_CO_TRY(check_within_limit(std::ssize(*content), bytes_max));
      crc32c = base::crc32c(std::span(*content).subspan(filled), crc32c);
    }
    // The checksum of a multipart upload, "VALUE-PARTS", is not that of the content.
    const std::string_view stored = response.field(kCrc32cHeader);
    if (!stored.empty() && !stored.contains('-') && stored != encode_crc32c(crc32c))
      co_return store_failure(Fault::kCorrupt, "the content does not match the object's CRC-32C");
    co_return StoreResult<>();
  }

  aio::Task<StoreResult<base::Bytes>> do_get(const std::string& key, std::size_t bytes_max,
                                             aio::CancelToken cancel) override {
    base::Bytes content;
    Request request{.key = prefix_ + key, .receive = std::bind_front(receive_object, bytes_max, &content)};
    if (!client_.settings().uses_md5) request.headers["x-amz-checksum-mode"] = "ENABLED";
    STORE_CO_TRY(co_await client_.call(std::move(request), cancel));
    co_return content;
  }

  static aio::Task<StoreResult<>> receive_info(ObjectInfo* info, Response& response) {
    STORE_CO_TRY_ASSIGN(info->size_bytes, object_bytes_of(response, 0));
    const auto modified_ms = parse_http_time(std::string(response.field("Last-Modified")));
    if (!modified_ms)
      co_return store_failure(Fault::kCorrupt, "the response has no valid Last-Modified header");
    info->modified_ms = *modified_ms;
    if (response.status() == 206) STORE_CO_TRY(co_await response.read_text(1));
    co_return StoreResult<>();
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

  aio::Task<StoreResult<>> receive_page(const ListRequest* listing, ListPage* page, Response& response) {
    STORE_CO_TRY_ASSIGN(const std::string body, co_await response.read_text(kXmlBodyBytesMax));
    const auto parse = [&] { return parse_list_page(body, prefix_, *listing); };
    STORE_CO_TRY_ASSIGN(*page, co_await aio::run_blocking(reactor_, parse));
    co_return StoreResult<>();
  }

  aio::Task<StoreResult<ListPage>> do_list(const ListRequest& listing, aio::CancelToken cancel) override {
    ListPage page;
    Request request{.query = {{"list-type", "2"},
                              {"max-keys", std::to_string(listing.entries_max)},
                              {"prefix", prefix_ + listing.prefix}},
                    .receive = std::bind_front(&S3Store::receive_page, this, &listing, &page)};
    if (listing.groups_folders) request.query["delimiter"] = "/";
    if (!listing.page_token.empty()) request.query["continuation-token"] = listing.page_token;
    STORE_CO_TRY(co_await call_without_absence(std::move(request), cancel));
    co_return page;
  }

  aio::Task<StoreResult<>> receive_deletions(std::span<const std::string> keys,
                                             std::vector<FailedDelete>* failed, Response& response) {
    STORE_CO_TRY_ASSIGN(const std::string body, co_await response.read_text(kXmlBodyBytesMax));
    const auto root = co_await aio::run_blocking(reactor_, [&] { return parse_xml(body); });
    if (!root || root->name != "DeleteResult")
      co_return store_failure(Fault::kCorrupt, "the response is not a DeleteResult");
    std::map<std::string_view, const XmlElement*> results;
    for (const XmlElement& result : root->children) results[result["Key"].text] = &result;
    for (const std::string& key : keys) {
      const auto found = results.find(prefix_ + key);
      if (found == results.end()) {
        failed->push_back({key, {Fault::kUnavailable, "the server did not confirm the deletion"}});
        continue;
      }
      const XmlElement& result = *found->second;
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
      body += fmt::format("<Object><Key>{}</Key></Object>", escape_xml(prefix_ + key));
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
    if (keys.size() > 1) {
      // Some servers do not implement DeleteObjects, and OpenSSL in FIPS mode has no MD5.
      auto failed = co_await remove_together(keys, cancel);
      if (failed || failed.error().fault() != Fault::kInvalidRequest) co_return failed;
    }
    std::vector<FailedDelete> failed;
    for (std::size_t index = 0; index < keys.size(); ++index) {
      Request request{.method = "DELETE",
                      .key = prefix_ + keys[index],
                      .receive = std::bind_front(receive_confirmation, false)};
      const auto done = co_await client_.call(std::move(request), cancel);
      if (done || done.error().fault() == Fault::kNotFound) continue;
      const bool ends_batch = done.error().is_transient() || cancel.is_cancelled();
      for (const std::string& key : keys.subspan(index, ends_batch ? std::dynamic_extent : 1))
        failed.push_back({key, done.error()});
      if (ends_batch) break;
    }
    co_return failed;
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

  Client client_;
  const std::string prefix_;
};

}  // namespace

std::unique_ptr<ObjectStore> make_s3_store(Environment environment, S3Settings settings, std::string prefix) {
  return std::make_unique<S3Store>(environment, std::move(settings), std::move(prefix));
}

}  // namespace penstock::objects::s3
