// Reads the JSON of records with RapidJSON, and passes each value to a handler. A number stays text, so it
// keeps every digit.
//
// Source:  RFC 8259.
// Bounds:  the parser recurses once for each level, up to JsonSyntax::depth_max.
// Threads: pure functions.
#pragma once

#include <cstddef>
#include <expected>
#include <string>
#include <string_view>

namespace penstock::decode {

inline constexpr std::size_t kJsonPaddingBytes = 8;

enum class JsonKind { kNull, kBoolean, kNumber, kString, kArray, kObject };

// Each function returns whether reading continues. This base class accepts every value.
class JsonHandler {
 public:
  virtual ~JsonHandler() = default;

  // The text is the content of a string, which is valid UTF-8, or the JSON of another scalar.
  virtual bool scalar(JsonKind, std::string_view /*text*/) { return true; }
  virtual bool key(std::string_view /*name*/) { return true; }
  // These two enclose the items of an array or an object.
  virtual bool open(JsonKind) { return true; }
  virtual bool close() { return true; }
};

struct JsonSyntax {
  int depth_max = 0;  // This many arrays and objects may be open at once.
  bool allows_comments = false;
};

struct JsonError {
  enum class Cause { kStopped, kTooDeep, kUnexpected, kInvalidToken };

  Cause cause = Cause::kStopped;
  std::size_t offset = 0;
  // For kUnexpected, this is what the parser expected. For kInvalidToken, it is what is wrong.
  std::string_view detail{};

  // Returns the message for an error of the syntax. `json` is the text that was read.
  std::string describe(std::string_view json) const;
};

// Skips a byte order mark. The handler's texts are in `buffer`, so they are valid as long as it is.
// REQUIRES: the buffer has json.size() + kJsonPaddingBytes bytes.
std::expected<void, JsonError> read_json(std::string_view json, char* buffer, JsonSyntax syntax,
                                         JsonHandler& handler);
// This overload uses a buffer of its own, so the handler's texts are valid only until it returns.
std::expected<void, JsonError> read_json(std::string_view json, JsonSyntax syntax, JsonHandler& handler);

}  // namespace penstock::decode
