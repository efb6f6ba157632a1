#include "base/rest/error_response.h"

#include <algorithm>

#include <fmt/core.h>

#include "base/rest/xml.h"

namespace penstock::rest {

namespace {

constexpr std::size_t kServerTextBytesMax = 400;
// A server may quote only a part of a secret, or encode some of its characters.
constexpr std::size_t kMaskedRunBytesMin = 8;

}  // namespace

std::string safe_text(std::string_view text, std::initializer_list<std::string_view> secrets) {
  std::string safe(text.substr(0, kServerTextBytesMax));
  for (const std::string_view secret : secrets) {
    const std::size_t run = std::min(secret.size(), kMaskedRunBytesMin);
    for (std::size_t at = 0; run > 0 && at < safe.size() && at + run <= text.size(); ++at) {
      if (secret.contains(text.substr(at, run))) std::fill_n(&safe[at], std::min(run, safe.size() - at), '*');
    }
  }
  std::ranges::replace_if(safe, [](char c) { return c < ' ' || c > '~'; }, ' ');
  return safe;
}

ErrorResponse parse_error_response(int status, std::string_view body) {
  ErrorResponse response{.status = status};
  if (const auto root = parse_xml(body)) {
    // STS wraps the element in an ErrorResponse.
    const XmlElement& error = root->name == "Error" ? *root : (*root)["Error"];
    response = {status, error["Code"].text, error["Message"].text, error["Region"].text,
                error["Details"].text + error["AuthenticationErrorDetail"].text};
  }
  return response;
}

std::string describe_response(const ErrorResponse& response,
                              std::initializer_list<std::string_view> secrets) {
  const std::string text = (response.code.empty() ? "" : " " + response.code) +
                           (response.message.empty() ? "" : ": " + response.message);
  return fmt::format("HTTP {}{}", response.status, safe_text(text, secrets));
}

}  // namespace penstock::rest
