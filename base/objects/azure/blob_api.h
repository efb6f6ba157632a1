// The addresses, authentication and errors of Azure Blob Storage.
//
// Source: "Authorize with Shared Key" and "Status and error codes" in the Azure Storage REST API reference.
// Threads: the reactor of the client.
#pragma once

#include <utility>

#include "base/objects/http/provider_api.h"
#include "base/objects/settings.h"

namespace penstock::objects::azure {

class BlobApi final : public http::ProviderApi {
 public:
  explicit BlobApi(AzureSettings settings) : settings_(std::move(settings)) {}

  http::Destination destination_of(std::string_view key, rest::Fields query) const override;
  aio::Task<base::Result<identity::Credentials>> fetch_credentials(const rest::Environment& environment,
                                                                   aio::CancelToken cancel) override;
  net::HttpClientRequest authorize(const http::Request& request, const http::Destination& to,
                                   const identity::Credentials& credentials,
                                   std::int64_t wall_ms) const override;
  StoreError error_of(rest::ErrorResponse error, const net::HttpResponseReader& response,
                      const identity::Credentials& credentials) const override;

  // A request inside a batch must not name the API's version.
  net::HttpClientRequest authorize_without_version(http::Request request, const http::Destination& to,
                                                   const identity::Credentials& credentials,
                                                   std::int64_t wall_ms) const;

 private:
  const AzureSettings settings_;
};

}  // namespace penstock::objects::azure
