// The part of an object store that is plain HTTP, and therefore the same for every provider.
//
// Threads, lifetime and errors: see ObjectStore.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/objects/http/client.h"
#include "base/objects/object_store.h"

namespace penstock::objects::http {

class HttpStore : public ObjectStore {
 public:
  std::uint64_t overloaded_attempts() const final { return client_.overloaded_attempts(); }

 protected:
  // This fits 1000 keys of 1024 bytes, even if every character is escaped.
  static constexpr std::size_t kXmlBodyBytesMax = 8 << 20;
  static constexpr std::size_t kConcurrentDeletesMax = 8;
  using PageParser = StoreResult<ListPage> (*)(std::string_view body, std::string_view store_prefix,
                                               const ListRequest& request);

  HttpStore(const rest::Environment& environment, rest::RetryPolicy retries, std::unique_ptr<ProviderApi> api,
            std::string prefix);

  // Returns the whole object's CRC-32C in base64, or an empty string if the response does not have it.
  virtual std::string_view stored_crc32c(const Response& response) const = 0;

  Request range_request(const std::string& key, std::int64_t position, std::int64_t size_bytes) const;
  // Sends a request to which "no such object" is not a valid response.
  aio::Task<StoreResult<>> call_without_absence(Request request, aio::CancelToken cancel);
  aio::Task<StoreResult<base::Bytes>> get_object(Request request, std::size_t bytes_max,
                                                 aio::CancelToken cancel);
  // Adds the prefix and the delimiter to the query. `parse` runs on the blocking pool.
  aio::Task<StoreResult<ListPage>> get_page(const ListRequest& listing, rest::Fields query, PageParser parse,
                                            aio::CancelToken cancel);
  // Stops at the first fault that is not specific to its key, and reports it for the remaining keys.
  aio::Task<std::vector<FailedDelete>> remove_singly(std::span<const std::string> keys,
                                                     std::size_t running_max, aio::CancelToken cancel);

  // These are for Request::receive.
  static aio::Task<StoreResult<>> receive_confirmation(bool needs_etag, Response& response);
  static aio::Task<StoreResult<>> receive_info(ObjectInfo* info, Response& response);

  Client client_;
  const std::string prefix_;

 private:
  aio::Task<> remove_one(const std::string& key, StoreResult<>& result, StoreResult<>& general,
                         aio::CancelToken cancel);
  aio::Task<StoreResult<std::int64_t>> do_read(const std::string& key, std::int64_t position,
                                               std::span<std::uint8_t> into, aio::CancelToken cancel) final;
  static aio::Task<StoreResult<>> receive_range(std::int64_t position, std::span<std::uint8_t> into,
                                                std::int64_t* object_bytes, Response& response);
  aio::Task<StoreResult<>> receive_object(std::size_t bytes_max, base::Bytes* content, Response& response);
  aio::Task<StoreResult<>> receive_page(const ListRequest* listing, PageParser parse, ListPage* page,
                                        Response& response);
};

}  // namespace penstock::objects::http
