// Builds documents from the events of a parser. It resolves aliases, merge keys and duplicate keys, and it
// enforces the limits of reader.h before anything is expanded. This header is internal to the reader.
//
// Threads: one at a time.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/error.h"
#include "operator/kube/document/node.h"
#include "operator/kube/document/reader.h"

namespace penstock::document {

std::unexpected<base::Error> invalid_at(int line, std::string_view cause);

class TreeBuilder {
 public:
  struct Size {
    std::size_t values = 0;
    std::size_t bytes = 0;
  };
  struct Checkpoint {
    Size total;
    std::size_t documents = 0;
    std::size_t warnings = 0;
    int index = 0;
  };

  explicit TreeBuilder(DuplicateKeys duplicates) : duplicates_(duplicates) {}

  // Returns the text to parse. The parsers reject bytes that are not UTF-8 even in a comment, so this
  // replaces them with a mark, which add_scalar() rejects.
  std::string mark_invalid_bytes(std::string text);

  // In a mapping, keys and values alternate. A document ends when its outermost value is complete.
  // An empty `anchor` means that the value has none.
  base::Result<> add_scalar(int line, nlohmann::json value, const std::string& anchor = {});
  base::Result<> add_alias(int line, const std::string& anchor);
  base::Result<> open(int line, Node::Type type, const std::string& anchor = {});
  base::Result<> close();
  // REQUIRES: expects_key().
  void add_merge_key(int line);
  bool expects_key() const;

  void warn(int line, std::string_view message);

  // REQUIRES: no document is open. restore() discards everything that was added since the checkpoint.
  Checkpoint checkpoint() const;
  void restore(const Checkpoint& checkpoint);

  Stream take_stream() { return std::move(stream_); }

 private:
  struct Key {
    std::string text;
    int line = 0;
    bool is_merge = false;
  };
  struct Collection {
    std::shared_ptr<Node> node;
    std::string anchor;
    Size total_before;
    std::size_t height = 1;
    std::optional<Key> key{};
  };
  struct Anchor {
    NodePtr node;  // Null while the anchored collection is open.
    Size size;
    std::size_t height = 0;
  };

  base::Result<> charge(int line, Size size, std::size_t height);
  base::Result<> attach(int line, NodePtr node, std::size_t height);
  base::Result<> set_member(Node& mapping, Key key, NodePtr value);

  const DuplicateKeys duplicates_;
  Stream stream_;
  int index_ = 0;
  Size total_;
  std::vector<Collection> open_;
  std::map<std::string, Anchor> anchors_;
  bool has_invalid_bytes_ = false;
};

}  // namespace penstock::document
