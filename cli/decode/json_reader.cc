#include "cli/decode/json_reader.h"

#include <algorithm>
#include <bit>
#include <cstdint>
#include <cstring>
#include <memory>

#include <fmt/format.h>
#include <rapidjson/reader.h>

#include "base/json_string.h"
#include "base/text_decoding.h"

namespace penstock::decode {
namespace {

// Returns the size of the prefix that has only ASCII, and no quote, backslash or control character.
// REQUIRES: kJsonPaddingBytes zeros follow the text.
std::size_t plain_ascii_bytes(const char* text) {
  static_assert(std::endian::native == std::endian::little && kJsonPaddingBytes >= sizeof(std::uint64_t));
  constexpr std::uint64_t kOnes = 0x0101'0101'0101'0101;
  for (std::size_t size = 0;; size += sizeof(std::uint64_t)) {
    std::uint64_t word = 0;
    std::memcpy(&word, text + size, sizeof(word));
    // Each term sets the high bit of the bytes that it looks for. A borrow affects only later bytes.
    const std::uint64_t found =
        (word | (word - kOnes * ' ') | ((word ^ kOnes * '"') - kOnes) | ((word ^ kOnes * '\\') - kOnes)) &
        kOnes * 0x80;
    if (found != 0) return size + static_cast<std::size_t>(std::countr_zero(found)) / 8;
  }
}

// NOLINTBEGIN(readability-identifier-naming): RapidJSON's concepts name these functions.

// This stream decodes each string in place, and notes whether it is UTF-8. RapidJSON's own check reads past
// the end of a truncated character, and accepts the escape of an unpaired low surrogate.
class JsonStream {
 public:
  using Ch = char;

  JsonStream(char* text, std::size_t offset, bool& is_utf8)
      : read_(text + offset), text_(text), is_utf8_(&is_utf8) {}
  // The parser copies the stream before each token and back after it. A default copy would load the position
  // in a wide move right after it was stored, which stalls the CPU.
  JsonStream(const JsonStream& other) : read_(other.read_), text_(other.text_), is_utf8_(other.is_utf8_) {}
  JsonStream& operator=(const JsonStream& copy) {
    read_ = copy.read_;
    return *this;
  }

  char Peek() const { return *read_; }
  char Take() { return *read_++; }
  std::size_t Tell() const { return static_cast<std::size_t>(read_ - text_); }

  char* PutBegin() {
    char* begin = read_;
    // The parser also calls this at the start of a number.
    if (begin != text_ && begin[-1] == '"') read_ += plain_ascii_bytes(begin);
    written_bits_ = 0;
    write_ = read_;
    return begin;
  }
  void Put(char c) {
    written_bits_ |= static_cast<unsigned char>(c);
    *write_++ = c;
  }
  std::size_t PutEnd(const char* begin) {
    const std::string_view written(begin, write_);
    if (written_bits_ >= 0x80) *is_utf8_ = base::is_well_formed_utf8(written);
    return written.size();
  }

 private:
  char* read_;
  char* write_ = nullptr;
  unsigned written_bits_ = 0;
  char* text_;
  bool* is_utf8_;
};

class JsonEvents : public rapidjson::BaseReaderHandler<rapidjson::UTF8<>, JsonEvents> {
 public:
  JsonEvents(const char* text, int depth_max, JsonHandler& handler)
      : text_(text), levels_left_(depth_max), handler_(handler) {}

  bool& is_utf8() { return is_utf8_; }
  // Returns why a function of this class returned false.
  const JsonError& error() const { return error_; }

  bool Null() { return handler_.scalar(JsonKind::kNull, "null"); }
  bool Bool(bool value) { return handler_.scalar(JsonKind::kBoolean, value ? "true" : "false"); }
  bool RawNumber(const char* text, unsigned size, bool) {
    return handler_.scalar(JsonKind::kNumber, {text, size});
  }
  bool String(const char* text, unsigned size, bool) {
    return check_utf8(text) && handler_.scalar(JsonKind::kString, {text, size});
  }
  bool Key(const char* text, unsigned size, bool) { return check_utf8(text) && handler_.key({text, size}); }
  bool StartObject() { return open(JsonKind::kObject); }
  bool StartArray() { return open(JsonKind::kArray); }
  bool EndObject(unsigned) { return close(); }
  bool EndArray(unsigned) { return close(); }

 private:
  bool check_utf8(const char* content) {
    if (is_utf8_) return true;
    error_ = {JsonError::Cause::kInvalidToken, static_cast<std::size_t>(content - text_) - 1,
              "invalid string: it is not valid UTF-8, or has an unpaired surrogate"};
    return false;
  }

  bool open(JsonKind kind) {
    if (levels_left_-- > 0) return handler_.open(kind);
    error_.cause = JsonError::Cause::kTooDeep;
    return false;
  }

  bool close() {
    ++levels_left_;
    return handler_.close();
  }

  const char* text_;
  int levels_left_;
  JsonHandler& handler_;
  bool is_utf8_ = true;
  JsonError error_;
};

// NOLINTEND(readability-identifier-naming)

}  // namespace
}  // namespace penstock::decode

// The parser needs a copy of the stream to find the start of a number.
template <>
struct rapidjson::StreamTraits<penstock::decode::JsonStream> {
  static constexpr int copyOptimization = 1;  // NOLINT(readability-identifier-naming)
};

namespace penstock::decode {
namespace {

JsonError json_error_of(rapidjson::ParseErrorCode code, std::size_t offset, std::string_view json) {
  const auto expected = [&](std::string_view what) {
    return JsonError{JsonError::Cause::kUnexpected, offset, what};
  };
  const auto invalid = [&](std::string_view why) {
    return JsonError{JsonError::Cause::kInvalidToken, offset, why};
  };
  switch (code) {
    case rapidjson::kParseErrorDocumentRootNotSingular:
      return expected("nothing after the value");
    case rapidjson::kParseErrorObjectMissName:
      return expected("the name of a field");
    case rapidjson::kParseErrorObjectMissColon:
      return expected("':'");
    case rapidjson::kParseErrorObjectMissCommaOrCurlyBracket:
      return expected("',' or '}'");
    case rapidjson::kParseErrorArrayMissCommaOrSquareBracket:
      return expected("',' or ']'");
    case rapidjson::kParseErrorStringMissQuotationMark:
      return invalid("invalid string: missing closing quote");
    case rapidjson::kParseErrorStringUnicodeEscapeInvalidHex:
      return invalid("invalid string: \\u must be followed by 4 hex digits");
    case rapidjson::kParseErrorStringUnicodeSurrogateInvalid:
      return invalid("invalid string: it has an unpaired surrogate");
    case rapidjson::kParseErrorStringEscapeInvalid:
      return invalid(json.substr(offset).starts_with('\\')
                         ? "invalid string: forbidden character after backslash"
                         : "invalid string: a control character must be escaped");
    case rapidjson::kParseErrorNumberTooBig:
      return invalid("number overflow");
    case rapidjson::kParseErrorNumberMissFraction:
      return invalid("invalid number: expected a digit after '.'");
    case rapidjson::kParseErrorNumberMissExponent:
      return invalid("invalid number: expected a digit in the exponent");
    case rapidjson::kParseErrorUnspecificSyntaxError:
      return invalid("invalid comment");
    default:
      break;
  }
  // The parser has consumed the start of a word such as "text", which begins like "true".
  const std::size_t start = json.substr(0, offset).find_last_not_of("-aeflnrstu") + 1;
  if (start == offset) return expected("a value");
  offset = start;
  return invalid(json[start] == '-' ? "invalid number: expected a digit after '-'" : "invalid literal");
}

}  // namespace

std::string JsonError::describe(std::string_view json) const {
  constexpr std::size_t kShownBytesMax = 40;
  const std::string_view rest = json.substr(offset);
  std::string why(detail);
  if (cause == Cause::kUnexpected) {
    const bool is_token = !rest.empty() && std::string_view("{}[]:,\"-0123456789").contains(rest.front());
    const std::string found = rest.empty() ? "unexpected end of input"
                              : is_token   ? fmt::format("unexpected '{}'", rest.front())
                                           : "invalid literal";
    why = fmt::format("{}; expected {}", found, detail);
  }
  const std::size_t start = offset - std::min(offset, kShownBytesMax / 2);
  if (!json.empty())
    why += ", near " + base::json_string(base::replace_invalid_utf8(json.substr(start, kShownBytesMax)));
  return fmt::format("invalid JSON at byte {}: {}", offset + 1, why);
}

std::expected<void, JsonError> read_json(std::string_view json, char* buffer, JsonSyntax syntax,
                                         JsonHandler& handler) {
  constexpr unsigned kFlags = rapidjson::kParseInsituFlag | rapidjson::kParseNumbersAsStringsFlag;
  std::fill_n(std::ranges::copy(json, buffer).out, kJsonPaddingBytes, '\0');
  JsonEvents events(buffer, syntax.depth_max, handler);
  JsonStream stream(buffer, json.starts_with(base::kByteOrderMark) ? base::kByteOrderMark.size() : 0,
                    events.is_utf8());
  rapidjson::Reader reader;
  const rapidjson::ParseResult result =
      syntax.allows_comments ? reader.Parse < kFlags | rapidjson::kParseCommentsFlag > (stream, events)
                             : reader.Parse<kFlags>(stream, events);
  if (result.Code() == rapidjson::kParseErrorTermination) return std::unexpected(events.error());
  if (result.IsError()) return std::unexpected(json_error_of(result.Code(), result.Offset(), json));
  if (stream.Tell() == json.size()) return {};
  // The parser takes a zero byte for the end of the text.
  return std::unexpected(json_error_of(rapidjson::kParseErrorDocumentRootNotSingular, stream.Tell(), json));
}

std::expected<void, JsonError> read_json(std::string_view json, JsonSyntax syntax, JsonHandler& handler) {
  const auto buffer = std::make_unique_for_overwrite<char[]>(json.size() + kJsonPaddingBytes);
  return read_json(json, buffer.get(), syntax, handler);
}

}  // namespace penstock::decode
