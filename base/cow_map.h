// Values whose copies share what they have in common: CowMap, a hash map, and Cow, for what is small or
// rarely changes.
//
// A copy costs one pointer. A change copies the few small nodes on the way to its key that some other copy
// still uses, and leaves every other copy as it was. So an image of a hundred thousand topics is published
// anew for each change, and for no more than one of ten. Threads: each copy belongs to one thread at a time;
// copies that share nodes may be in several threads.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <tuple>
#include <utility>
#include <vector>

#include "base/sole_owner.h"

namespace penstock::base {

// The object behind `shared` for a change: the same one if nobody else holds it, else a copy.
template <typename T>
T& make_unique_for_change(std::shared_ptr<T>& shared) {
  if (!shared) {
    shared = std::make_shared<T>();
  } else if (!is_sole_owner(shared)) {
    shared = std::make_shared<T>(*shared);
  }
  return *shared;
}

template <typename T>
class Cow {
 public:
  const T& operator*() const {
    static const T kNone;
    return shared_ ? *shared_ : kNone;
  }
  const T* operator->() const { return &**this; }
  T& for_change() { return make_unique_for_change(shared_); }

 private:
  std::shared_ptr<T> shared_;
};

struct StdHash {
  template <typename T>
  std::size_t operator()(const T& value) const {
    return std::hash<T>()(value);
  }
};

// `Hash` gives a key and whatever it is looked up by the same number.
template <typename Key, typename Value, typename Hash = StdHash>
class CowMap {
  static constexpr unsigned kFanBits = 4;
  static constexpr std::size_t kFan = 1U << kFanBits;
  static constexpr unsigned kLevelsMax = 64 / kFanBits;
  static constexpr std::size_t kLeafEntriesMax = 12;  // More only where the hashes are equal.

  struct Entry {
    std::uint64_t hash;
    Key key;
    Value value;
    friend bool operator<(const Entry& entry, const std::pair<std::uint64_t, const Key*>& other) {
      return std::tie(entry.hash, entry.key) < std::tie(other.first, *other.second);
    }
  };
  // A leaf has entries, sorted by hash and key; a branch has kFan children, by the next bits of the hash.
  struct Node {
    std::vector<Entry> entries{};
    std::vector<std::shared_ptr<Node>> children{};
    bool is_branch() const { return !children.empty(); }
    bool is_empty() const { return entries.empty() && children.empty(); }
  };

 public:
  std::size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }

  // Valid until this copy of the map is changed or destroyed.
  template <typename Lookup>
  const Value* find(const Lookup& key) const {
    const Value* found = nullptr;
    for_each_alike(key, [&](const Key& other, const Value& value) {
      if (other == key) found = &value;
    });
    return found;
  }

  // visit(key, value) for each key that has the same hash as this one.
  template <typename Lookup, typename Visit>
  void for_each_alike(const Lookup& key, Visit&& visit) const {
    const std::uint64_t hash = hash_of(key);
    const Node* node = root_.get();
    for (unsigned level = 0; node != nullptr && node->is_branch(); ++level) {
      node = node->children[digit(hash, level)].get();
    }
    if (node == nullptr) return;
    for (const Entry& entry : node->entries) {
      if (entry.hash == hash) visit(entry.key, entry.value);
    }
  }

  void set(const Key& key, Value value) {
    const std::uint64_t hash = hash_of(key);
    unsigned level = 0;
    Node& leaf = leaf_for_change(hash, level);
    const auto at = std::lower_bound(leaf.entries.begin(), leaf.entries.end(), std::pair(hash, &key));
    if (at != leaf.entries.end() && at->key == key) {
      at->value = std::move(value);
      return;
    }
    leaf.entries.insert(at, Entry{hash, key, std::move(value)});
    ++size_;
    if (leaf.entries.size() > kLeafEntriesMax && level < kLevelsMax) split(leaf, level);
  }

  // For a change in place; null when there is no such key.
  Value* find_for_change(const Key& key) {
    if (find(key) == nullptr) return nullptr;
    const std::uint64_t hash = hash_of(key);
    unsigned level = 0;
    Node& leaf = leaf_for_change(hash, level);
    return &std::lower_bound(leaf.entries.begin(), leaf.entries.end(), std::pair(hash, &key))->value;
  }

  void erase(const Key& key) {
    if (find(key) == nullptr) return;
    erase_in(root_, key, hash_of(key), 0);
    --size_;
  }

  // visit(key, value) for each entry, in an order that depends on the keys only.
  template <typename Visit>
  void for_each(Visit&& visit) const {
    visit_all(root_.get(), visit);
  }
  // The same in a circle: from `first`, which need not be there, to the end, and then what lies before it.
  // Ends when visit() returns false; returns whether it never did.
  template <typename Visit>
  bool for_each_from(const Key& first, Visit&& visit) const {
    const Bound bound{hash_of(first), &first};
    return visit_between(root_.get(), 0, &bound, nullptr, visit) &&
           visit_between(root_.get(), 0, nullptr, &bound, visit);
  }

 private:
  using Bound = std::pair<std::uint64_t, const Key*>;

  template <typename Lookup>
  static std::uint64_t hash_of(const Lookup& key) {
    return Hash()(key) * 0x9e3779b97f4a7c15ULL;  // The first bits, which count first, depend on all of them.
  }
  static std::size_t digit(std::uint64_t hash, unsigned level) {
    return (hash >> (64 - kFanBits * (level + 1))) % kFan;
  }

  Node& leaf_for_change(std::uint64_t hash, unsigned& level) {
    Node* node = &make_unique_for_change(root_);
    for (level = 0; node->is_branch(); ++level) {
      node = &make_unique_for_change(node->children[digit(hash, level)]);
    }
    return *node;
  }

  static void split(Node& leaf, unsigned level) {
    leaf.children.resize(kFan);
    for (Entry& entry : leaf.entries) {
      make_unique_for_change(leaf.children[digit(entry.hash, level)]).entries.push_back(std::move(entry));
    }
    leaf.entries = {};
  }

  // Leaves no empty nodes behind, or a map whose keys come and go would grow.
  static void erase_in(std::shared_ptr<Node>& at, const Key& key, std::uint64_t hash, unsigned level) {
    Node& node = make_unique_for_change(at);
    if (node.is_branch()) {
      erase_in(node.children[digit(hash, level)], key, hash, level + 1);
      if (std::ranges::none_of(node.children, [](const auto& child) { return child != nullptr; })) {
        node.children = {};
      }
    } else {
      std::erase_if(node.entries, [&](const Entry& entry) { return entry.hash == hash && entry.key == key; });
    }
    if (node.is_empty()) at.reset();
  }

  template <typename Visit>
  static void visit_all(const Node* node, Visit& visit) {
    if (node == nullptr) return;
    for (const Entry& entry : node->entries) visit(entry.key, entry.value);
    for (const auto& child : node->children) visit_all(child.get(), visit);
  }

  // From `from` on and before `until`; null: no such bound.
  template <typename Visit>
  static bool visit_between(const Node* node, unsigned level, const Bound* from, const Bound* until,
                            Visit& visit) {
    if (node == nullptr) return true;
    for (const Entry& entry : node->entries) {
      if (from != nullptr && entry < *from) continue;
      if (until != nullptr && !(entry < *until)) break;
      if (!visit(entry.key, entry.value)) return false;
    }
    if (!node->is_branch()) return true;
    const std::size_t begin = from == nullptr ? 0 : digit(from->first, level);
    const std::size_t last = until == nullptr ? kFan - 1 : digit(until->first, level);
    for (std::size_t i = begin; i <= last; ++i) {
      if (!visit_between(node->children[i].get(), level + 1, i == begin ? from : nullptr,
                         i == last ? until : nullptr, visit))
        return false;
    }
    return true;
  }

  std::shared_ptr<Node> root_;
  std::size_t size_ = 0;
};

}  // namespace penstock::base
