// Writes one decoded value as compact JSON. It keeps the order of fields and every digit of a number, and
// builds no tree.
//
// Bounds:  a decoder calls check() for each value, which limits the text, the work and the nesting.
// Threads: one.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/error.h"

namespace penstock::decode {

inline constexpr std::size_t kDecodedBytesMax = 16 << 20;
inline constexpr int kNestingMax = 100;

class JsonWriter {
 public:
  // ERRORS: kLimitExceeded.
  base::Result<> check(int depth) const {
    if (depth <= kNestingMax && cost_bytes() <= kDecodedBytesMax) return {};
    return base::fail(limit_error(depth));
  }
  // Counts work that writes nothing against the limit.
  void charge(std::size_t bytes) { charged_bytes_ += bytes; }
  std::size_t cost_bytes() const { return text_.size() + charged_bytes_; }

  void raw(char c) { text_ += c; }
  void raw(std::string_view json) { text_ += json; }
  // Writes a comma, unless the array or object has just been opened.
  void next_item() {
    if (text_.back() != '[' && text_.back() != '{') text_ += ',';
  }
  // Starts a field of an object. REQUIRES: the name needs no escaping.
  void key(std::string_view name);
  // REQUIRES: the text needs no escaping.
  void quoted(std::string_view text);
  // ERRORS: kCorrupt if the text is not UTF-8.
  base::Result<> string(std::string_view text);
  void base64(std::string_view bytes);
  void number(std::int64_t value);
  void number(std::uint64_t value);
  // NaN and the infinities become strings.
  void number(float value);
  void number(double value);

  const std::string& text() const { return text_; }
  void truncate(std::size_t size) { text_.resize(size); }
  std::string take() { return std::move(text_); }

 private:
  static base::Error limit_error(int depth);

  std::string text_;
  std::size_t charged_bytes_ = 0;
};

}  // namespace penstock::decode
