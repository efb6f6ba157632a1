// The keys of a compacted partition whose last record so far is in only one of two logs.
//
// It covers a range of key hashes. When it is full, it gives up the top of that range, which is left for
// another pass over the logs.
//
// Threads: a value. Bounds: It holds `keys_max` keys of about 100 bytes each, whatever their length.
#pragma once

#include <array>
#include <cstdint>
#include <iterator>
#include <map>
#include <optional>

#include "base/keyed_hash.h"

namespace penstock::mirror {

class DisputedKeys {
 public:
  // This describes a key's latest record among the compared offsets of one log.
  struct Latest {
    std::int64_t offset = -1;
    bool has_value = false;
    bool is_superseded = false;  // The log has a committed record of the key after the compared offsets.
  };
  struct Dispute {
    std::int64_t offset = 0;  // This is the key's last committed record that only one log has.
    std::array<Latest, 2> latest{};
  };
  using Table = std::map<base::Hash128, Dispute>;

  // REQUIRES: `keys_max` is at least 1.
  DisputedKeys(base::Hash128 from, std::size_t keys_max) : from_(from), keys_max_(keys_max) {}

  void add(const base::Hash128& key, std::int64_t offset) {
    if (key < from_ || (rest_ && key >= *rest_)) return;
    table_[key].offset = offset;
    if (table_.size() > keys_max_) rest_ = table_.extract(std::prev(table_.end())).key();
  }
  void settle(const base::Hash128& key) { table_.erase(key); }

  Table& table() { return table_; }
  // Returns the hash from which another pass must continue, if one is needed.
  std::optional<base::Hash128> rest() const { return rest_; }

 private:
  const base::Hash128 from_;
  const std::size_t keys_max_;
  std::optional<base::Hash128> rest_;
  Table table_;
};

}  // namespace penstock::mirror
