// Says where and why a JSON value does not match its schema, and bounds the work of finding that out.
//
// Lifetime: the JSON outlives a mismatch.
// Threads:  values.
#pragma once

#include <expected>
#include <optional>
#include <string>

#include "cli/decode/json_document.h"

namespace penstock::decode {

struct Mismatch {
  const JsonValue* value = nullptr;
  std::string why;
  std::optional<std::string> missing_field{};

  // If all alternatives of a schema fail, the deepest mismatch is the most useful.
  int depth() const { return value->depth + (missing_field ? 1 : 0); }
};

template <typename T = void>
using Matched = std::expected<T, Mismatch>;

std::unexpected<Mismatch> mismatch_at(const JsonValue& value, std::string why);
// The reason is "expected WHAT, but got VALUE".
std::unexpected<Mismatch> expected_at(const JsonValue& value, std::string_view what);
std::unexpected<Mismatch> missing_at(const JsonValue& object, std::string_view field);

// Returns a scalar's JSON, shortened, or the kind of another value.
std::string brief_text(const JsonValue& value);

// Names the field by its path from the root, as in "field items[2].price". ERRORS: kInvalidArgument.
base::Result<> result_of(const JsonValue& root, const Matched<>& matched);

// Nested alternatives can take exponential time, and a schema can refer to itself indefinitely.
class MatchBudget {
 public:
  static constexpr std::size_t kStepsMax = 8 * kJsonValuesMax;
  static constexpr int kDepthMax = 5 * kNestingMax;

  // After one failure, all later calls fail too.
  Matched<> spend(const JsonValue& value, int depth, std::size_t steps = 1) {
    steps_ += depth > kDepthMax ? kStepsMax + 1 : steps + value.text.size() / 32;
    if (is_spent()) return mismatch_at(value, "");
    return {};
  }
  bool is_spent() const { return steps_ > kStepsMax; }
  // A spent budget overrides the outcome. ERRORS: kLimitExceeded; those of result_of().
  base::Result<> finish(const JsonValue& root, const Matched<>& matched) const;

 private:
  std::size_t steps_ = 0;
};

}  // namespace penstock::decode
