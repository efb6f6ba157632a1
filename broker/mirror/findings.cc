#include "broker/mirror/findings.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/text.h"

namespace penstock::mirror {

void Findings::add(account::State state, std::string item, std::string message,
                   std::vector<std::string> topics) {
  account::Entry entry{state, std::move(item), std::move(message)};
  if (account::is_gap(state) && is_accepted(entry.item)) entry.state = account::State::kAccepted;
  if (account::is_gap(entry.state)) gaps_.push_back({entry, std::move(topics)});
  account_.add(std::move(entry));
}

bool Findings::is_accepted(std::string_view item) const {
  // The account shortens a very long item, and the user can only name what it shows.
  return std::ranges::any_of(spec_.accept_missing, [item](const std::string& accepted) {
    return accepted == item || accepted == account::shown_item(std::string(item));
  });
}

std::optional<std::string> Findings::obstacle_for(const Patterns& topics) const {
  const auto is_promoted = [&](const std::string& topic) { return matches_any(topics, topic); };
  for (const Gap& gap : gaps_) {
    if (!gap.topics.empty() && std::ranges::none_of(gap.topics, is_promoted)) continue;
    return fmt::format("{} to be corrected or accepted: {}", gap.entry.item,
                       base::trim_end(gap.entry.message, "."));
  }
  return std::nullopt;
}

}  // namespace penstock::mirror
