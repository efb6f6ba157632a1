// The account of what a mirror or a restore carries over, and what it does not. Dry runs, statuses, metrics,
// the doctor and the console all show it. docs/reference/accounts.md lists the items.
//
// Threads: It is a value.
// Bounds: It lists 50 entries for each state, and counts the others. A message has at most 600 bytes.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json_fwd.hpp>

namespace penstock::account {

// The most serious state comes first.
enum class State : std::uint8_t {
  kMissing,   // It is selected, and is not carried over.
  kUnknown,   // It is selected, and may be incomplete.
  kAccepted,  // It is missing or unknown, and the user has accepted that.
  kOmitted,   // It is not selected, or is never carried over.
  kIncluded,
};
std::string_view state_name(State state);

constexpr bool is_gap(State state) { return state == State::kMissing || state == State::kUnknown; }

struct Entry {
  State state = State::kIncluded;
  std::string item{};  // This is a kind such as "Replicas", or a kind and a name such as "Group/billing".
  std::string message{};

  friend bool operator==(const Entry&, const Entry&) = default;
};

// Returns the item as an account lists it, which is with at most 300 bytes.
std::string shown_item(std::string item);

class Account {
 public:
  // Ignores an entry that the account already lists.
  void add(Entry entry);
  // Removes the entries of this item.
  void remove(std::string_view item);

  // Returns the entries by their state. The item "More" counts those that exceed the bound.
  std::vector<Entry> entries() const;
  // Returns the entries that are missing or unknown.
  std::vector<Entry> gaps() const;
  bool is_empty() const { return entries_.empty(); }
  // Returns a table for a terminal.
  std::string text() const;

  friend bool operator==(const Account&, const Account&) = default;
  // An account is an array of objects with `item`, `state` and `message`. An unreadable state is Unknown.
  friend void to_json(nlohmann::json& json, const Account& account);
  friend void from_json(const nlohmann::json& json, Account& account);

 private:
  static constexpr std::size_t kStates = 5;

  std::vector<Entry> entries_;  // These are sorted by state.
  std::array<std::int64_t, kStates> unlisted_{};
};

}  // namespace penstock::account
