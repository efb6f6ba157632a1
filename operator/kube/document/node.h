// A parsed YAML or JSON value that remembers its source lines.
//
// Lifetime: a node is immutable once it is built. An alias shares the node of its anchor.
// Threads: values.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json.hpp>

namespace penstock::document {

struct Node;
using NodePtr = std::shared_ptr<const Node>;

struct Node {
  enum class Type { kScalar, kSequence, kMapping };
  struct Member {
    NodePtr value;
    int line = 0;            // The line of the key.
    bool is_merged = false;  // Whether a merge key (<<) supplied the member.
  };

  Type type = Type::kScalar;
  int line = 0;
  nlohmann::json scalar;
  std::vector<NodePtr> items;
  std::map<std::string, Member, std::less<>> members;

  bool is_null() const { return type == Type::kScalar && scalar.is_null(); }
  // Returns null if the member is absent or its value is null.
  NodePtr find(std::string_view key) const;
  // Returns the line of a field such as "spec.pools[1].name", or of its nearest ancestor that exists.
  int line_of(std::string_view path) const;
  nlohmann::json to_json() const;
};

}  // namespace penstock::document
