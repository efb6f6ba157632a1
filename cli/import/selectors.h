// Rewrites the label selectors of scheduling rules, which would otherwise select the old cluster's pods.
//
// Errors: they are findings at the Fields.
// Threads: one.
#pragma once

#include "cli/import/target.h"

namespace penstock::importer {

// Consumes an affinity or a list of topology spread constraints. Each selector is evaluated against the
// labels of the old node groups, and then selects the pools that replace the matching groups.
Json rewrite_selectors(const Target& target, const Field& rules);

}  // namespace penstock::importer
