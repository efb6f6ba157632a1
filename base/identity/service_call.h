// What the sources of credentials share: reading a secret from a file, and calling an identity service.
//
// Threads: the environment's reactor.
// Lifetime: the caller keeps the references alive until the call returns.
// Errors: see credentials.h.
#pragma once

#include <initializer_list>
#include <string>
#include <string_view>

#include "base/aio/cancel.h"
#include "base/rest/environment.h"
#include "base/rest/error_response.h"
#include "base/rest/query.h"

namespace penstock::identity {

// Returns the file's only line, without the whitespace around it. It blocks.
base::Result<std::string> read_credential_file(base::Disk& disk, const std::string& path);
// Calls read_credential_file() on the blocking pool.
aio::Task<base::Result<std::string>> read_token(const rest::Environment& environment,
                                                const std::string& path);

// Fails unless the server has TLS or is on loopback, because anyone who reads a bearer token can use it.
base::Result<> check_token_recipient(const net::HttpUrl& url);

// Makes one attempt, follows no redirect, and returns a response of any status.
aio::Task<base::Result<net::HttpClientResponse>> call_credential_service(const rest::Environment& environment,
                                                                         net::HttpUrl url,
                                                                         net::HttpClientRequest request,
                                                                         base::Duration timeout,
                                                                         aio::CancelToken cancel);

// Returns the strings in a JSON object, and the number expires_in as text. The result is empty for any other
// body.
rest::Fields json_fields(const std::string& body);

// Reads an XML error or plain text. A proxy's HTML page is left out.
rest::ErrorResponse credential_error_of(const net::HttpClientResponse& response);
std::unexpected<base::Error> credential_failure(const rest::ErrorResponse& error,
                                                std::initializer_list<std::string_view> secrets);

}  // namespace penstock::identity
