// Sends authenticated requests to one bucket over pooled connections, and retries them.
//
// Threads: the environment's reactor.
// Lifetime: it outlives its calls.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "base/identity/aws_signature.h"
#include "base/identity/credential_cache.h"
#include "base/net/http_message.h"
#include "base/net/http_pool.h"
#include "base/objects/http/provider_api.h"
#include "base/objects/upload_source.h"
#include "base/rest/retry_policy.h"

namespace penstock::objects::http {

// A response whose header has arrived. It is valid during the call of Request::receive.
class Response {
 public:
  Response(int status, net::HttpResponseReader& reader, net::HttpPool::Lease& lease, const ProviderApi& api,
           const identity::Credentials& credentials)
      : status_(status), reader_(reader), lease_(lease), api_(api), credentials_(credentials) {}

  int status() const { return status_; }
  std::string_view field(std::string_view name) const { return reader_.field(name); }
  std::optional<std::uint64_t> content_length() const { return reader_.content_length(); }

  // Fills `into`, and returns less only at the end of the body.
  aio::Task<StoreResult<std::size_t>> read(std::span<std::uint8_t> into);
  aio::Task<StoreResult<std::string>> read_text(std::size_t bytes_max);
  // Returns the error for this response's status and body, or for an error inside a successful response.
  aio::Task<StoreError> read_error();
  StoreError error_of(const rest::ErrorResponse& error) const {
    return api_.error_of(error, reader_, credentials_);
  }

 private:
  std::unexpected<StoreError> failure(const base::Error& error) const;

  const int status_;
  net::HttpResponseReader& reader_;
  net::HttpPool::Lease& lease_;
  const ProviderApi& api_;
  const identity::Credentials& credentials_;
};

struct Request {
  std::string method = "GET";
  std::string key{};  // It includes the store's prefix. It is empty in a request to the bucket.
  rest::Fields query{};
  rest::Fields headers{};
  UploadSource* body = nullptr;
  std::string payload_hash = identity::sha256_hex({});
  // If set, the last piece of the body is sent only if the source has the checksum that it should have.
  bool verifies_body = false;
  // This handles each attempt's response that has a 2xx status.
  std::function<aio::Task<StoreResult<>>(Response&)> receive{};
};

class Client {
 public:
  Client(rest::Environment environment, rest::RetryPolicy retries, std::unique_ptr<ProviderApi> api);

  std::uint64_t overloaded_attempts() const { return overloaded_attempts_; }

  // Every request must be safe to repeat. Transient faults and corrupt transfers are retried up to the
  // configured number of attempts. Rejected credentials are retried once if the source has other ones. Each
  // attempt follows up to three temporary redirects, if the API allows it.
  aio::Task<StoreResult<>> call(Request request, aio::CancelToken cancel);
  // Returns the credentials for the requests inside the body of a batch.
  aio::Task<base::Result<identity::Credentials>> current_credentials(aio::CancelToken cancel) {
    return credentials_.get(std::move(cancel));
  }

 private:
  struct Attempt {
    StoreResult<> result{};
    bool has_bad_source = false;  // The body could not be read, so a retry cannot succeed.
    bool was_connection_stale = false;
    std::string location{};  // It is set if the response is a temporary redirect.
  };

  aio::Task<Attempt> attempt(const Request& request, const identity::Credentials& credentials,
                             aio::CancelToken cancel);
  aio::Task<Attempt> send(const Request& request, const identity::Credentials& credentials,
                          const Destination& to, net::HttpPool& pool, aio::CancelToken cancel);
  aio::Task<Attempt> exchange(const Request& request, const identity::Credentials& credentials,
                              const Destination& to, net::HttpPool::Lease& lease);
  std::string header_of(const Request& request, const identity::Credentials& credentials,
                        const Destination& to) const;

  const rest::Environment environment_;
  const rest::RetryPolicy retries_;
  const std::unique_ptr<ProviderApi> api_;
  net::HttpPool pool_;
  identity::CredentialCache credentials_;
  std::uint64_t overloaded_attempts_ = 0;
};

}  // namespace penstock::objects::http
