#include "cli/decode/json_writer.h"

#include <charconv>
#include <cmath>

#include <fmt/format.h>

#include "base/base64.h"
#include "base/text_decoding.h"

namespace penstock::decode {
namespace {

template <typename Number>
void write_digits(JsonWriter& out, Number value) {
  if constexpr (std::is_floating_point_v<Number>) {
    if (std::isnan(value)) return out.quoted("NaN");
    if (std::isinf(value)) return out.quoted(value < 0 ? "-Infinity" : "Infinity");
  }
  char digits[32];
  out.raw(std::string_view(digits, std::to_chars(digits, digits + sizeof(digits), value).ptr));
}

// Returns the size of the prefix that is ASCII and needs no escape. The compiler vectorizes the inner loop.
std::size_t plain_prefix_bytes(std::string_view text) {
  constexpr std::size_t kBlock = 16;
  const auto is_special = [](char c) { return c < 0x20 || c == '"' || c == '\\'; };
  std::size_t size = 0;
  for (; size + kBlock <= text.size(); size += kBlock) {
    std::uint8_t found = 0;
    for (std::size_t i = 0; i < kBlock; ++i)
      found |= static_cast<std::uint8_t>(is_special(text.data()[size + i]));
    if (found != 0) break;
  }
  while (size < text.size() && !is_special(text[size])) ++size;
  return size;
}

}  // namespace

base::Error JsonWriter::limit_error(int depth) {
  return {base::Errc::kLimitExceeded,
          depth > kNestingMax ? fmt::format("the value is nested more than {} levels deep", kNestingMax)
                              : fmt::format("the decoded value exceeds {} MiB", kDecodedBytesMax >> 20)};
}

void JsonWriter::key(std::string_view name) {
  next_item();
  quoted(name);
  text_ += ':';
}

void JsonWriter::quoted(std::string_view text) {
  text_ += '"';
  text_ += text;
  text_ += '"';
}

base::Result<> JsonWriter::string(std::string_view text) {
  constexpr std::string_view kHexDigits = "0123456789abcdef";
  text_ += '"';
  std::size_t written = 0;
  for (std::size_t at = 0; (at += plain_prefix_bytes(text.substr(at))) < text.size();) {
    const auto byte = static_cast<std::uint8_t>(text[at]);
    if (byte >= 0x80) {
      const std::size_t size = base::utf8_sequence_bytes(text.substr(at));
      if (size == 0) return base::fail(base::Errc::kCorrupt, "a string is not valid UTF-8");
      at += size;
    } else {
      text_ += text.substr(written, at - written);
      const std::size_t named = std::string_view("\"\\\n\r\t").find(text[at]);
      if (named == std::string_view::npos) {
        text_ += {'\\', 'u', '0', '0', kHexDigits[byte >> 4], kHexDigits[byte & 15]};
      } else {
        text_ += {'\\', "\"\\nrt"[named]};
      }
      written = ++at;
    }
  }
  text_ += text.substr(written);
  text_ += '"';
  return {};
}

void JsonWriter::base64(std::string_view bytes) { quoted(base::encode_base64(bytes)); }
void JsonWriter::number(std::int64_t value) { write_digits(*this, value); }
void JsonWriter::number(std::uint64_t value) { write_digits(*this, value); }
void JsonWriter::number(float value) { write_digits(*this, value); }
void JsonWriter::number(double value) { write_digits(*this, value); }

}  // namespace penstock::decode
