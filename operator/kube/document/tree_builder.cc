#include "operator/kube/document/tree_builder.h"

#include <algorithm>
#include <cmath>

#include <fmt/core.h>

#include "base/text_decoding.h"
#include "operator/kube/document/scalar.h"

namespace penstock::document {
namespace {

std::unexpected<base::Error> limit_at(int line, std::string_view what, std::size_t limit) {
  return base::fail(base::Errc::kLimitExceeded,
                    fmt::format("line {}: {} exceeds the limit of {}", line, what, limit));
}

// As in kubectl, merged members replace the members that precede the merge key.
base::Result<> merge_into(Node& mapping, const NodePtr& value, int line) {
  const std::vector<NodePtr> sources =
      value->type == Node::Type::kSequence ? value->items : std::vector{value};
  // The first mapping of a sequence takes precedence.
  for (auto source = sources.rbegin(); source != sources.rend(); ++source) {
    if ((*source)->type != Node::Type::kMapping)
      return invalid_at(line, "the value of a merge key (<<) must be a mapping or a sequence of mappings");
    for (const auto& [key, member] : (*source)->members)
      mapping.members[key] = {member.value, member.line, true};
  }
  return {};
}

}  // namespace

std::unexpected<base::Error> invalid_at(int line, std::string_view cause) {
  return base::fail(base::Errc::kInvalidArgument, fmt::format("line {}: {}", line, cause));
}

// This is a noncharacter, which Unicode reserves for a program's internal use.
constexpr std::string_view kInvalidByteMark = "\uFDD0";

std::string TreeBuilder::mark_invalid_bytes(std::string text) {
  has_invalid_bytes_ = !base::is_well_formed_utf8(text);
  return has_invalid_bytes_ ? base::replace_invalid_utf8(text, kInvalidByteMark) : text;
}

base::Result<> TreeBuilder::add_scalar(int line, nlohmann::json value, const std::string& anchor) {
  if (has_invalid_bytes_ && value.is_string() &&
      value.get_ref<const std::string&>().contains(kInvalidByteMark)) {
    const bool has_key = !open_.empty() && open_.back().key;
    return invalid_at(
        line, fmt::format("{} {} in double quotes",
                          has_key ? "the value of " + open_.back().key->text : "the text", base::kNotUtf8));
  }
  const Size size{1, value.is_string() ? value.get_ref<const std::string&>().size() : sizeof(double)};
  // A key is not a value, unless an anchor keeps it.
  TRY(charge(line, {expects_key() && anchor.empty() ? 0 : size.values, size.bytes}, 0));
  auto node = std::make_shared<Node>();
  node->line = line;
  node->scalar = expects_key() ? std::move(value) : normalize_number(std::move(value));
  if (!anchor.empty()) anchors_[anchor] = {node, size, 0};
  return attach(line, std::move(node), 0);
}

base::Result<> TreeBuilder::add_alias(int line, const std::string& anchor) {
  const auto found = anchors_.find(anchor);
  if (found == anchors_.end())
    return invalid_at(line,
                      fmt::format("unknown anchor {}; quote a string that starts with *", excerpt(anchor)));
  if (!found->second.node) return invalid_at(line, fmt::format("anchor {} contains itself", excerpt(anchor)));
  TRY(charge(line, found->second.size, found->second.height));
  return attach(line, found->second.node, found->second.height);
}

base::Result<> TreeBuilder::open(int line, Node::Type type, const std::string& anchor) {
  const Size total_before = total_;
  TRY(charge(line, {1, 0}, 1));
  auto node = std::make_shared<Node>();
  node->type = type;
  node->line = line;
  if (!anchor.empty()) anchors_[anchor] = {};
  open_.push_back({std::move(node), anchor, total_before});
  return {};
}

base::Result<> TreeBuilder::close() {
  const Collection done = std::move(open_.back());
  open_.pop_back();
  // A child that reuses the anchor's name is the later definition, so it stays.
  if (!done.anchor.empty() && !anchors_[done.anchor].node) {
    const Size size{total_.values - done.total_before.values, total_.bytes - done.total_before.bytes};
    anchors_[done.anchor] = {done.node, size, done.height};
  }
  return attach(done.node->line, done.node, done.height);
}

void TreeBuilder::add_merge_key(int line) { open_.back().key = Key{"", line, true}; }

bool TreeBuilder::expects_key() const {
  return !open_.empty() && open_.back().node->type == Node::Type::kMapping && !open_.back().key;
}

void TreeBuilder::warn(int line, std::string_view message) {
  if (stream_.warnings.size() < kWarningsMax)
    stream_.warnings.push_back(fmt::format("line {}: {}", line, message));
}

TreeBuilder::Checkpoint TreeBuilder::checkpoint() const {
  return {total_, stream_.documents.size(), stream_.warnings.size(), index_};
}

void TreeBuilder::restore(const Checkpoint& checkpoint) {
  total_ = checkpoint.total;
  stream_.documents.resize(checkpoint.documents);
  stream_.warnings.resize(checkpoint.warnings);
  index_ = checkpoint.index;
  open_.clear();
}

base::Result<> TreeBuilder::charge(int line, Size size, std::size_t height) {
  total_.values += size.values;
  total_.bytes += size.bytes;
  if (open_.size() + height > kDepthMax) return limit_at(line, "the nesting depth", kDepthMax);
  if (total_.values > kValuesMax)
    return limit_at(line, "the number of values, with aliases expanded,", kValuesMax);
  if (total_.bytes > kExpandedBytesMax)
    return limit_at(line, "the size in bytes, with aliases expanded,", kExpandedBytesMax);
  return {};
}

base::Result<> TreeBuilder::attach(int line, NodePtr node, std::size_t height) {
  if (expects_key()) {
    auto text = node->type == Node::Type::kScalar ? key_text(node->scalar) : std::nullopt;
    if (!text) return invalid_at(line, "a key must be a string, a number or a boolean");
    open_.back().key = Key{std::move(*text), line};
    return {};
  }
  if (node->scalar.is_number_float() && !std::isfinite(node->scalar.get<double>()))
    return invalid_at(line, "JSON cannot represent .inf or .nan; quote the value if it is a string");
  if (open_.empty()) {
    if (static_cast<std::size_t>(++index_) > kDocumentsMax)
      return limit_at(line, "the number of documents", kDocumentsMax);
    if (!node->is_null()) stream_.documents.push_back({index_, std::move(node)});
    anchors_.clear();
    return {};
  }
  Collection& parent = open_.back();
  parent.height = std::max(parent.height, height + 1);
  if (!parent.key) {
    parent.node->items.push_back(std::move(node));
    return {};
  }
  Key key = std::move(*parent.key);
  parent.key.reset();
  if (key.is_merge) return merge_into(*parent.node, node, key.line);
  return set_member(*parent.node, std::move(key), std::move(node));
}

base::Result<> TreeBuilder::set_member(Node& mapping, Key key, NodePtr value) {
  const auto [member, is_new] = mapping.members.try_emplace(std::move(key.text));
  if (!is_new && !member->second.is_merged) {
    const std::string cause =
        fmt::format("duplicate key {}, already set on line {}", excerpt(member->first), member->second.line);
    if (duplicates_ == DuplicateKeys::kReject) return invalid_at(key.line, cause);
    warn(key.line, cause + "; the last value is used");
  }
  member->second = {std::move(value), key.line, false};
  return {};
}

}  // namespace penstock::document
