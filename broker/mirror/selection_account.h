// Accounts for what a mirror's patterns leave out, and for the patterns that do not do what they seem to.
//
// Threads: It has pure functions.
#pragma once

#include <string>
#include <vector>

#include "broker/mirror/findings.h"

namespace penstock::mirror {

// `names` are those that the source lists.
void account_for_topic_selection(const Spec& spec, const std::vector<std::string>& names, Findings& findings);
void account_for_group_selection(const Spec& spec, const std::vector<std::string>& names, Findings& findings);

}  // namespace penstock::mirror
