#include "base/base64.h"

#include <absl/strings/escaping.h>

namespace penstock::base {

std::optional<std::string> decode_base64(std::string_view text) {
  std::string bytes;
  // Abseil stops at a null character without an error.
  if (text.contains('\0') || !absl::Base64Unescape({text.data(), text.size()}, &bytes)) return std::nullopt;
  return bytes;
}

std::optional<std::string> decode_base64url(std::string_view text) {
  std::string bytes;
  if (text.contains('\0') || !absl::WebSafeBase64Unescape({text.data(), text.size()}, &bytes))
    return std::nullopt;
  return bytes;
}

std::string encode_base64(std::string_view bytes) { return absl::Base64Escape({bytes.data(), bytes.size()}); }

std::string encode_base64url(std::string_view bytes) {
  return absl::WebSafeBase64Escape({bytes.data(), bytes.size()});
}

}  // namespace penstock::base
