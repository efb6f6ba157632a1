#include "operator/kube/document/node.h"

#include <charconv>

namespace penstock::document {
namespace {

// Removes the first step from `path` and returns the child that it names, or null.
const Node* step_into(const Node& node, std::string_view& path, int& line) {
  if (node.type == Node::Type::kSequence && path.starts_with('[')) {
    std::size_t index = node.items.size();
    const std::size_t end = path.find(']');
    std::from_chars(path.data() + 1, path.data() + path.size(), index);
    if (index >= node.items.size() || end == std::string_view::npos) return nullptr;
    path.remove_prefix(end + 1);
    line = node.items[index]->line;
    return node.items[index].get();
  }
  // A key may contain dots, so the longest candidate is tried first.
  for (std::size_t end = path.size(); end != 0 && end != std::string_view::npos;
       end = path.find_last_of(".[", end - 1)) {
    const auto found = node.members.find(path.substr(0, end));
    if (found == node.members.end()) continue;
    path.remove_prefix(end);
    line = found->second.line;
    return found->second.value.get();
  }
  return nullptr;
}

}  // namespace

NodePtr Node::find(std::string_view key) const {
  const auto found = members.find(key);
  return found == members.end() || found->second.value->is_null() ? nullptr : found->second.value;
}

int Node::line_of(std::string_view path) const {
  int nearest = line;
  for (const Node* node = this; node != nullptr && !path.empty();) {
    node = step_into(*node, path, nearest);
    if (path.starts_with('.')) path.remove_prefix(1);
  }
  return nearest;
}

nlohmann::json Node::to_json() const {
  if (type == Type::kScalar) return scalar;
  nlohmann::json json = type == Type::kSequence ? nlohmann::json::array() : nlohmann::json::object();
  for (const NodePtr& item : items) json.push_back(item->to_json());
  for (const auto& [key, member] : members) json.emplace(key, member.value->to_json());
  return json;
}

}  // namespace penstock::document
