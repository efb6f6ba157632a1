#include "broker/storage/text_checksum.h"

#include <charconv>
#include <utility>

#include <fmt/format.h>

#include "base/bytes.h"
#include "base/crc32c.h"
#include "broker/storage/flipped_bit.h"

namespace penstock::storage {

namespace {

constexpr std::size_t kChecksumDigits = 8;

std::string format_trailer(std::uint32_t crc, const ChecksumTrailer& trailer) {
  return fmt::format("{}{:08x}{}", trailer.before, crc, trailer.after);
}

}  // namespace

std::string with_checksum(std::string text, const ChecksumTrailer& trailer) {
  text += format_trailer(base::crc32c(base::as_bytes(text)), trailer);
  return text;
}

std::string json_with_checksum(std::string object) {
  object.pop_back();
  return with_checksum(std::move(object), kJsonTrailer);
}

bool correct_to_crc(std::span<char> text, std::uint32_t crc) {
  const std::uint32_t computed = base::crc32c(base::as_bytes(std::string_view(text.data(), text.size())));
  const auto bit = find_flipped_bit(std::ssize(text), computed, crc);
  if (!bit) return false;
  char& byte = text[static_cast<std::size_t>(*bit / 8)];
  byte = static_cast<char>(byte ^ (1 << (*bit % 8)));
  return true;
}

TextState verify_checksum(std::string& text, const ChecksumTrailer& trailer) {
  const std::size_t trailer_bytes = trailer.before.size() + kChecksumDigits + trailer.after.size();
  if (text.size() >= trailer_bytes) {
    const std::size_t at = text.size() - trailer_bytes;
    const std::string found = text.substr(at);
    const std::string expected =
        format_trailer(base::crc32c(base::as_bytes(std::string_view(text).substr(0, at))), trailer);
    if (found == expected) return TextState::kIntact;
    if (differ_in_one_bit(found, expected)) {
      text.replace(at, trailer_bytes, expected);
      return TextState::kCorrected;
    }
    std::uint32_t stored = 0;
    const char* digits = found.data() + trailer.before.size();
    std::from_chars(digits, digits + kChecksumDigits, stored, 16);
    if (found == format_trailer(stored, trailer) && correct_to_crc({text.data(), at}, stored))
      return TextState::kCorrected;
  }
  return text.contains(trailer.before) ? TextState::kCorrupt : TextState::kUnchecked;
}

base::Result<std::string> read_checked_json(base::Disk& disk, const std::string& path) {
  TRY_ASSIGN(const base::Bytes content, base::read_file(disk, path, 64 << 10));
  std::string text(base::as_text(content));
  const TextState state = verify_checksum(text, kJsonTrailer);
  if (state == TextState::kCorrupt) return base::fail(base::Errc::kCorrupt, path + " has a wrong checksum");
  return text;
}

}  // namespace penstock::storage
