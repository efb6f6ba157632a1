// Reads any bytes as the response of an object store or an identity provider, or as a part of one. The first
// byte selects the parser.
#include <string>

#include "base/aio/gate.h"
#include "base/assert.h"
#include "base/date_time.h"
#include "base/net/http_message.h"
#include "base/net/url.h"
#include "base/objects/azure/batch.h"
#include "base/objects/azure/listing.h"
#include "base/objects/http/content_range.h"
#include "base/objects/s3/responses.h"
#include "base/rest/error_response.h"
#include "base/rest/timestamps.h"
#include "tests/fuzz/input_stream.h"
#include "tests/fuzz/run_input.h"
#include "tests/fuzz/seeds.h"

namespace penstock::testing {
namespace {

enum Kind : std::uint8_t { kResponse, kS3Listing, kLifecycle, kBlobListing, kBatch, kError, kField, kKinds };
constexpr std::size_t kBodyBytesMax = 1024;

aio::Task<> read_response(base::ByteSpan bytes, std::size_t piece_bytes, bool& has_ended) {
  InputStream stream(bytes, piece_bytes);
  net::HttpResponseReader reader(stream, false);
  if ((co_await reader.read_header()).value_or(0) != 0) {
    (void)reader.field("Content-Range");
    (void)reader.content_length();
    const auto text = co_await reader.read_text(kBodyBytesMax);
    BASE_ASSERT(!text || text->size() <= kBodyBytesMax, "a body exceeds its limit");
    (void)reader.is_reusable();
  }
  has_ended = true;
}

void check_page(const objects::StoreResult<objects::ListPage>& page) {
  if (!page) return;
  for (const auto& object : page->objects)
    BASE_ASSERT(object.key.starts_with("a") && object.size_bytes >= 0,
                "a listing has an object that was not requested");
}

void read_field(const std::string& text) {
  (void)base::parse_date_time_ms(text);
  (void)rest::parse_http_time(text);
  if (const auto url = net::parse_url(text))
    BASE_ASSERT((url->authority() + url->path).find_first_of("\r\n") == std::string::npos,
                "a URL has a line break");
  if (const auto range = objects::http::parse_content_range(text))
    BASE_ASSERT(0 <= range->first && range->first <= range->last, "a range ends before it starts");
}

}  // namespace

void run_input(base::ByteReader& input) {
  const int kind = input.read_uint8() % kKinds;
  const std::string_view text = base::as_text(input.rest());
  const objects::ListRequest listing{.prefix = "a", .groups_folders = true};
  if (kind == kS3Listing) check_page(objects::s3::parse_list_page(text, "store/", listing));
  if (kind == kLifecycle) (void)objects::s3::has_noncurrent_expiration(text, "store/");
  if (kind == kBlobListing) check_page(objects::azure::parse_blob_page(text, "store/", listing));
  if (kind == kBatch) (void)objects::azure::confirmed_deletes(text);
  if (kind == kError) (void)rest::describe_response(rest::parse_error_response(403, text), {"password"});
  if (kind == kField) read_field(std::string(text));
  if (kind != kResponse) return;
  for (const std::size_t piece_bytes : {7U, 4096U}) {
    bool has_ended = false;
    aio::start_detached(read_response(input.rest(), piece_bytes, has_ended));
    BASE_ASSERT(has_ended, "reading a response does not end");
  }
}

std::vector<base::Bytes> make_seeds() {
  return {
      text_seed(kResponse,
                "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 206 OK\r\nContent-Range: bytes "
                "0-1/2\r\nContent-Length: 2\r\n\r\nab"),
      text_seed(kResponse,
                "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2;a=b\r\nab\r\n0\r\nX: y\r\n\r\n"),
      text_seed(kResponse, "HTTP/1.0 200 OK\r\nConnection: close\r\n\r\nab"),
      text_seed(
          kS3Listing,
          R"(<?xml version="1.0"?><ListBucketResult xmlns="s3"><IsTruncated>true</IsTruncated>)"
          "<NextContinuationToken>a&amp;&#x41;&#66;</NextContinuationToken><EncodingType>url</EncodingType>"
          "<Contents><Key>store/a%2B1</Key><Size>1</Size><LastModified>2026-01-02T03:04:05.000Z</"
          "LastModified>"
          "</Contents><!-- c "
          "--><CommonPrefixes><Prefix><![CDATA[store/ab/]]></Prefix></CommonPrefixes></ListBucketResult>"),
      text_seed(
          kLifecycle,
          "<LifecycleConfiguration><Rule><Status>Enabled</Status><Filter><Prefix>store/</Prefix></Filter>"
          "<NoncurrentVersionExpiration><NoncurrentDays>1</NoncurrentDays></NoncurrentVersionExpiration></"
          "Rule>"
          "</LifecycleConfiguration>"),
      text_seed(kBlobListing,
                "<EnumerationResults><Blobs><Blob><Name>store/a1</Name><Properties><Content-Length>1</"
                "Content-Length>"
                "<Last-Modified>Fri, 02 Jan 2026 03:04:05 GMT</Last-Modified></Properties></Blob>"
                "<BlobPrefix><Name>store/ab/</Name></BlobPrefix></Blobs><NextMarker/></EnumerationResults>"),
      text_seed(kBatch,
                "--b\r\nContent-Type: application/http\r\nContent-ID: 0\r\n\r\nHTTP/1.1 202 "
                "Accepted\r\n\r\n--b--\r\n"),
      text_seed(kError,
                "<Error><Code>AccessDenied</Code><Message>password</Message><Region>eu</Region></Error>"),
      text_seed(kField, "2026-01-02T03:04:05.000Z"),
      text_seed(kField, "Fri, 02 Jan 2026 03:04:05 GMT"),
      text_seed(kField, "https://user:pass%20word@[::1]:443/path/"),
      text_seed(kField, "bytes 0-9/10")};
}

}  // namespace penstock::testing
