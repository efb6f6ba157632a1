#include "kafka/account/account.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

namespace penstock::account {

namespace {

constexpr std::array<std::string_view, 5> kStateNames = {"Missing", "Unknown", "Accepted", "Omitted",
                                                         "Included"};
constexpr std::ptrdiff_t kEntriesPerStateMax = 50;
constexpr std::size_t kMessageBytesMax = 600;
constexpr std::size_t kItemBytesMax = 300;
constexpr std::size_t kItemColumnMax = 32;
constexpr std::string_view kMoreItem = "More";

void shorten(std::string& text, std::size_t bytes_max) {
  if (text.size() <= bytes_max) return;
  std::size_t end = bytes_max - 3;
  while (end > 0 && (static_cast<unsigned char>(text[end]) & 0xc0U) == 0x80U) --end;
  text.replace(end, std::string::npos, "...");
}

// Group IDs may have any character.
std::string without_controls(std::string text) {
  std::ranges::replace_if(text, [](unsigned char c) { return c < ' ' || c == 0x7f; }, '?');
  return text;
}

std::string text_member(const nlohmann::json& object, const char* name) {
  const auto found = object.find(name);
  return found != object.end() && found->is_string() ? found->get<std::string>() : "";
}

}  // namespace

std::string_view state_name(State state) { return kStateNames.at(std::to_underlying(state)); }

std::string shown_item(std::string item) {
  shorten(item, kItemBytesMax);
  return item;
}

void Account::add(Entry entry) {
  entry.item = shown_item(std::move(entry.item));
  shorten(entry.message, kMessageBytesMax);
  const auto same = std::ranges::equal_range(entries_, entry.state, {}, &Entry::state);
  if (std::ranges::find(same, entry) != same.end()) return;
  if (std::ssize(same) < kEntriesPerStateMax) {
    entries_.insert(same.end(), std::move(entry));
  } else {
    ++unlisted_.at(std::to_underlying(entry.state));
  }
}

void Account::remove(std::string_view item) {
  std::erase_if(entries_, [item](const Entry& entry) { return entry.item == item; });
}

std::vector<Entry> Account::entries() const {
  std::vector<Entry> all = entries_;
  for (std::size_t i = 0; i < kStates; ++i) {
    const auto state = static_cast<State>(i);
    if (unlisted_.at(i) == 0) continue;
    all.insert(
        std::ranges::upper_bound(all, state, {}, &Entry::state),
        {state, std::string(kMoreItem), fmt::format("{} more items have this state.", unlisted_.at(i))});
  }
  return all;
}

std::vector<Entry> Account::gaps() const {
  std::vector<Entry> found = entries();
  std::erase_if(found, [](const Entry& entry) { return !is_gap(entry.state); });
  return found;
}

std::string Account::text() const {
  const std::vector<Entry> all = entries();
  std::size_t width = std::string_view("ITEM").size();
  for (const Entry& entry : all) width = std::max(width, std::min(entry.item.size(), kItemColumnMax));
  std::string table = fmt::format("{:<8}  {:<{}}  {}\n", "STATE", "ITEM", width, "DETAIL");
  for (const Entry& entry : all)
    table += fmt::format("{:<8}  {:<{}}  {}\n", state_name(entry.state), without_controls(entry.item), width,
                         without_controls(entry.message));
  return table;
}

void to_json(nlohmann::json& json, const Account& account) {
  json = nlohmann::json::array();
  for (const Entry& entry : account.entries())
    json.push_back({{"item", entry.item}, {"state", state_name(entry.state)}, {"message", entry.message}});
}

void from_json(const nlohmann::json& json, Account& account) {
  account = {};
  if (!json.is_array()) return;
  for (const nlohmann::json& row : json) {
    const auto* const name = std::ranges::find(kStateNames, text_member(row, "state"));
    const State state =
        name == kStateNames.end() ? State::kUnknown : static_cast<State>(name - kStateNames.begin());
    // The rows are already bounded, and may include those that count the others.
    account.entries_.insert(std::ranges::upper_bound(account.entries_, state, {}, &Entry::state),
                            {state, text_member(row, "item"), text_member(row, "message")});
  }
}

}  // namespace penstock::account
