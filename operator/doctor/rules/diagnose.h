// From what was seen to what is wrong. `penstock doctor`, the console and the operator all come here.
//
// Threads: a pure function.
#pragma once

#include "operator/doctor/rules/facts.h"
#include "operator/doctor/rules/finding.h"

namespace penstock::diagnosis {

// Rates are those between the two looks, and what passes by itself counts only when both have seen it.
// `before` may be empty. All texts of the report are printable ASCII, whatever names clients have chosen.
// REQUIRES: carry_over() has been through `now`.
Report diagnose(const Facts& before, const Facts& now);

}  // namespace penstock::diagnosis
