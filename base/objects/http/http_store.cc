#include "base/objects/http/http_store.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "base/aio/concurrently.h"
#include "base/aio/sleep.h"
#include "base/crc32c.h"
#include "base/objects/http/checksums.h"
#include "base/objects/http/content_range.h"
#include "base/objects/store_try.h"
#include "base/rest/timestamps.h"

namespace penstock::objects::http {

namespace {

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
  // Azurite responds with an empty range, instead of 416, to one that starts at the end of the object.
  if (header == fmt::format("bytes {0}-{1}/{0}", position, position - 1)) return position;
  const auto range = parse_content_range(header);
  if (range && range->first == position) {
    const auto length = static_cast<std::uint64_t>(range->last - range->first + 1);
    if (response.content_length().value_or(length) == length) return range->object_bytes;
  }
  return store_failure(Fault::kCorrupt, "the Content-Range of the response does not match the request");
}

}  // namespace

HttpStore::HttpStore(const rest::Environment& environment, rest::RetryPolicy retries,
                     std::unique_ptr<ProviderApi> api, std::string prefix)
    : ObjectStore(environment.reactor),
      client_(environment, retries, std::move(api)),
      prefix_(std::move(prefix)) {}

// A proxy's login page also has status 200, so a write counts only if its response looks like the provider's.
aio::Task<StoreResult<>> HttpStore::receive_confirmation(bool needs_etag, Response& response) {
  STORE_CO_TRY_ASSIGN(const std::string body, co_await response.read_text(UploadSource::kPieceBytes));
  if (body.empty() && !(needs_etag && response.field("ETag").empty())) co_return StoreResult<>();
  const rest::ErrorResponse error = rest::parse_error_response(response.status(), body);
  if (!error.code.empty()) co_return std::unexpected(response.error_of(error));
  co_return store_failure(Fault::kCorrupt, "the response is not that of an object store");
}

// Some servers return NoSuchKey if the bucket's name is sent in a way that they take for part of a key.
aio::Task<StoreResult<>> HttpStore::call_without_absence(Request request, aio::CancelToken cancel) {
  const auto done = co_await client_.call(std::move(request), cancel);
  if (done || done.error().fault() != Fault::kNotFound) co_return done;
  co_return store_failure(Fault::kWrongBucket,
                          "check the endpoint and the addressing style: " + done.error().what());
}

Request HttpStore::range_request(const std::string& key, std::int64_t position,
                                 std::int64_t size_bytes) const {
  return {.key = prefix_ + key,
          .headers = {{"range", fmt::format("bytes={}-{}", position, position + size_bytes - 1)}}};
}

aio::Task<StoreResult<>> HttpStore::receive_range(std::int64_t position, std::span<std::uint8_t> into,
                                                  std::int64_t* object_bytes, Response& response) {
  STORE_CO_TRY_ASSIGN(*object_bytes, object_bytes_of(response, position));
  STORE_CO_TRY(check_within_object(position, into.size(), *object_bytes));
  STORE_CO_TRY_ASSIGN(const std::size_t count, co_await response.read(into));
  if (count < into.size()) co_return store_failure(Fault::kCorrupt, "the response is shorter than the range");
  // The connection is reusable only after the last chunk, which is empty.
  if (!response.content_length()) STORE_CO_TRY(co_await response.read_text(0));
  co_return StoreResult<>();
}

aio::Task<StoreResult<std::int64_t>> HttpStore::do_read(const std::string& key, std::int64_t position,
                                                        std::span<std::uint8_t> into,
                                                        aio::CancelToken cancel) {
  std::int64_t object_bytes = 0;
  Request request = range_request(key, position, std::ssize(into));
  request.receive = std::bind_front(receive_range, position, into, &object_bytes);
  STORE_CO_TRY(co_await client_.call(std::move(request), cancel));
  co_return object_bytes;
}

aio::Task<StoreResult<>> HttpStore::receive_object(std::size_t bytes_max, base::Bytes* content,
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
    STORE_CO_TRY_ASSIGN(const std::size_t count, co_await response.read(std::span(*content).subspan(filled)));
    has_more = filled + count == content->size();
    content->resize(filled + count);
    STORE_CO_TRY(check_within_limit(std::ssize(*content), bytes_max));
    crc32c = base::crc32c(std::span(*content).subspan(filled), crc32c);
  }
  // The checksum of a multipart upload, "VALUE-PARTS", is not that of the content.
  const std::string_view stored = stored_crc32c(response);
  if (!stored.empty() && !stored.contains('-') && stored != encode_crc32c(crc32c))
    co_return store_failure(Fault::kCorrupt, "the content does not match the object's CRC-32C");
  co_return StoreResult<>();
}

aio::Task<StoreResult<>> HttpStore::receive_info(ObjectInfo* info, Response& response) {
  STORE_CO_TRY_ASSIGN(info->size_bytes, object_bytes_of(response, 0));
  const auto modified_ms = rest::parse_http_time(std::string(response.field("Last-Modified")));
  if (!modified_ms)
    co_return store_failure(Fault::kCorrupt, "the response has no valid Last-Modified header");
  info->modified_ms = *modified_ms;
  if (response.status() == 206) STORE_CO_TRY(co_await response.read_text(1));
  co_return StoreResult<>();
}

aio::Task<StoreResult<base::Bytes>> HttpStore::get_object(Request request, std::size_t bytes_max,
                                                          aio::CancelToken cancel) {
  base::Bytes content;
  request.receive = std::bind_front(&HttpStore::receive_object, this, bytes_max, &content);
  STORE_CO_TRY(co_await client_.call(std::move(request), cancel));
  co_return content;
}

aio::Task<StoreResult<>> HttpStore::receive_page(const ListRequest* listing, PageParser parse, ListPage* page,
                                                 Response& response) {
  STORE_CO_TRY_ASSIGN(const std::string body, co_await response.read_text(kXmlBodyBytesMax));
  const auto parse_body = [&] { return parse(body, prefix_, *listing); };
  STORE_CO_TRY_ASSIGN(*page, co_await aio::run_blocking(reactor_, parse_body));
  co_return StoreResult<>();
}

aio::Task<StoreResult<ListPage>> HttpStore::get_page(const ListRequest& listing, rest::Fields query,
                                                     PageParser parse, aio::CancelToken cancel) {
  ListPage page;
  Request request{.query = std::move(query),
                  .receive = std::bind_front(&HttpStore::receive_page, this, &listing, parse, &page)};
  request.query["prefix"] = prefix_ + listing.prefix;
  if (listing.groups_folders) request.query["delimiter"] = "/";
  STORE_CO_TRY(co_await call_without_absence(std::move(request), cancel));
  co_return page;
}

aio::Task<std::vector<FailedDelete>> HttpStore::remove_singly(std::span<const std::string> keys,
                                                              std::size_t running_max,
                                                              aio::CancelToken cancel) {
  std::vector<StoreResult<>> results(keys.size());
  StoreResult<> general;
  co_await aio::run_concurrently(reactor_, keys.size(), running_max, [&](std::size_t index) {
    return remove_one(keys[index], results[index], general, cancel);
  });
  std::vector<FailedDelete> failed;
  for (std::size_t index = 0; index < keys.size(); ++index) {
    if (!results[index]) failed.push_back({keys[index], results[index].error()});
  }
  co_return failed;
}

aio::Task<> HttpStore::remove_one(const std::string& key, StoreResult<>& result, StoreResult<>& general,
                                  aio::CancelToken cancel) {
  result = general;
  if (!result) co_return;
  Request request{
      .method = "DELETE", .key = prefix_ + key, .receive = std::bind_front(receive_confirmation, false)};
  const auto done = co_await client_.call(std::move(request), cancel);
  if (done || done.error().fault() == Fault::kNotFound) co_return;
  result = done;
  const Fault fault = done.error().fault();
  if (done.error().is_transient() || fault == Fault::kCancelled || fault == Fault::kWrongCredentials ||
      fault == Fault::kWrongBucket)
    general = done;
}

}  // namespace penstock::objects::http
