#include "broker/mirror/selection_account.h"

#include <algorithm>
#include <functional>

#include <fmt/format.h>

#include "base/quantity_words.h"
#include "kafka/system_topics.h"

namespace penstock::mirror {

namespace {

using Names = std::vector<std::string>;

struct SelectedKind {
  std::string_view item;
  std::string_view noun;
  const Selection& selection;
  const Names& names;
};

Names names_with(const Names& names, const std::function<bool(const std::string&)>& is_wanted) {
  Names found;
  std::ranges::copy_if(names, std::back_inserter(found), is_wanted);
  return found;
}

// MirrorMaker's patterns are regular expressions. Returns the names that such a pattern was probably meant
// for.
Names meant_by(const SelectedKind& kind, const std::string& pattern, bool is_exclusion) {
  if (!pattern.contains(".*") && pattern.find_first_of("|+([\\") == std::string::npos) return {};
  const Regexes regex({pattern});
  return names_with(kind.names, [&](const std::string& name) {
    const Selection& selection = kind.selection;
    return regex.matches_any(name) && !selection.excludes(name) && selection.includes(name) == is_exclusion;
  });
}

void account_for_pattern(const SelectedKind& kind, const std::string& pattern, bool is_exclusion,
                         Findings& findings) {
  using account::State;
  const std::string item = fmt::format("{}/{}", kind.item, pattern);
  const bool has_match = std::ranges::any_of(
      kind.names, [&](const std::string& name) { return kafka::matches_pattern(pattern, name); });
  if (const Names meant = meant_by(kind, pattern, is_exclusion); !meant.empty()) {
    findings.add(
        has_match ? State::kUnknown : State::kMissing, item,
        fmt::format("The pattern '{}' is not a regular expression, so it does not {} {}. In a pattern, only "
                    "* is special. Correct it, or use the options for regular expressions.",
                    pattern, is_exclusion ? "exclude" : "include", base::some_of(meant)));
  } else if (!has_match && pattern != "*" && (is_exclusion || pattern.contains('*'))) {
    // A missing name without * is a problem of the mirror.
    findings.add(is_exclusion ? State::kOmitted : State::kUnknown, item,
                 fmt::format("The {} '{}' matches no {} of the source.",
                             is_exclusion ? "exclusion" : "pattern", pattern, kind.noun));
  }
}

void account_for_unused_regex(const SelectedKind& kind, const std::string& text, bool is_exclusion,
                              Findings& findings) {
  const Names meant = meant_by(kind, fmt::format(".*(?:{}).*", text), is_exclusion);
  findings.add(is_exclusion && meant.empty() ? account::State::kOmitted : account::State::kUnknown,
               fmt::format("{}/{}", kind.item, text),
               fmt::format("The regular expression '{}' matches no {} of the source.{}", text, kind.noun,
                           meant.empty() ? ""
                                         : " It must match a whole name, and matches only a part of " +
                                               base::some_of(meant) + "."));
}

void account_for_patterns(const SelectedKind& kind, Findings& findings) {
  const Selection& selection = kind.selection;
  for (const std::string& pattern : selection.include) account_for_pattern(kind, pattern, false, findings);
  for (const std::string& pattern : selection.exclude) account_for_pattern(kind, pattern, true, findings);
  for (const Regexes* regexes : {&selection.include_regex, &selection.exclude_regex}) {
    for (std::size_t i = 0; i < regexes->texts().size(); ++i) {
      if (std::ranges::none_of(kind.names,
                               [&](const std::string& name) { return regexes->matches(i, name); }))
        account_for_unused_regex(kind, regexes->texts()[i], regexes == &selection.exclude_regex, findings);
    }
  }
}

}  // namespace

void account_for_topic_selection(const Spec& spec, const Names& names, Findings& findings) {
  using account::State;
  const Names own = names_with(names, [](const std::string& name) { return !kafka::is_system_topic(name); });
  account_for_patterns({"TopicPattern", "topic", spec.topics, own}, findings);
  for (const std::string& name : spec.topics.include) {
    if (!kafka::is_system_topic(name)) continue;
    findings.add(
        State::kMissing, "Topic/" + name,
        fmt::format("The topic {} holds the state of its own cluster, and is never copied. Remove it from "
                    "the selection.",
                    name));
  }
  const Names reserved = names_with(
      own, [&](const std::string& name) { return spec.topics.contains(name) && !spec.selects(name); });
  if (!reserved.empty())
    findings.add(State::kOmitted, "Topics",
                 fmt::format("These topics need a pattern that starts with two underscores: {}.",
                             base::some_of(reserved)));
  const Names others = names_with(own, [&](const std::string& name) { return !spec.topics.contains(name); });
  if (!others.empty())
    findings.add(State::kOmitted, "Topics",
                 fmt::format("These topics are not selected: {}.", base::some_of(others)));
}

void account_for_group_selection(const Spec& spec, const Names& names, Findings& findings) {
  account_for_patterns({"GroupPattern", "group", spec.groups, names}, findings);
  const Names others =
      names_with(names, [&](const std::string& name) { return !spec.groups.contains(name); });
  if (!others.empty())
    findings.add(account::State::kOmitted, "Groups",
                 fmt::format("These groups are not selected: {}.", base::some_of(others)));
}

}  // namespace penstock::mirror
