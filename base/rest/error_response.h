// Parses the error response of a cloud service, and describes it without the secrets that it quotes.
//
// Threads: pure functions.
#pragma once

#include <initializer_list>
#include <string>
#include <string_view>

namespace penstock::rest {

struct ErrorResponse {
  int status = 0;  // It is 200 for a key that failed in a batch delete.
  std::string code{};
  std::string message{};
  std::string region{};   // This is the bucket's region, if the server reports it.
  std::string details{};  // Azure and Google Cloud give the cause here, and a general text as the message.
};

// A body that is not an XML Error element leaves the code and the message empty.
ErrorResponse parse_error_response(int status, std::string_view body);

// Returns the text on one line of bounded length. Servers quote requests, so it masks every part of the text
// that also occurs in one of `secrets`.
std::string safe_text(std::string_view text, std::initializer_list<std::string_view> secrets);

// Returns "HTTP 403 AccessDenied: message", masked by safe_text().
std::string describe_response(const ErrorResponse& response, std::initializer_list<std::string_view> secrets);

}  // namespace penstock::rest
