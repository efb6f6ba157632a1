// A list of regular expressions in RE2's syntax. As in MirrorMaker, each must match a whole name.
//
// Threads: It is a value, and its copies share the compiled expressions.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"

namespace re2 {
class RE2;
}

namespace penstock::mirror {

class Regexes {
 public:
  Regexes() = default;
  // An invalid expression matches nothing.
  explicit Regexes(std::vector<std::string> texts);

  const std::vector<std::string>& texts() const { return texts_; }
  bool is_empty() const { return texts_.empty(); }
  // ERRORS: kInvalidArgument, naming the first invalid expression.
  base::Result<> validate() const;

  bool matches(std::size_t index, std::string_view name) const;
  bool matches_any(std::string_view name) const;

  friend bool operator==(const Regexes& left, const Regexes& right) { return left.texts_ == right.texts_; }

 private:
  std::vector<std::string> texts_;
  std::vector<std::shared_ptr<const re2::RE2>> compiled_;
};

}  // namespace penstock::mirror
