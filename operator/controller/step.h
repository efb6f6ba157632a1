// A reconcile step: one thing that is looked at and, where it differs, put right.
//
// The order of the steps is a decision, so it is written down once, in pipeline.cc. A step may be the last
// thing that ran before the operator was killed: whatever it wrote, the next pass starts from what it then
// sees.
#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "base/aio/task.h"
#include "base/clock.h"
#include "base/error.h"
#include "operator/controller/finding.h"

namespace penstock::reconcile {

struct StepOutcome {
  bool is_last = false;         // The rest of the pipeline makes no sense now.
  base::Duration look_again{};  // When to look even if nothing watched changes; zero: not before.
  std::vector<Finding> findings{};
  std::optional<base::Error> error{};  // What ended the pass, when a finding says it in better words.

  static StepOutcome go_on() { return {}; }
  static StepOutcome stop() { return {.is_last = true}; }
  static StepOutcome fail(base::Error error, Finding finding) {
    return {.is_last = true, .findings = {std::move(finding)}, .error = std::move(error)};
  }

  StepOutcome again_in(base::Duration delay) && {
    look_again = delay;
    return std::move(*this);
  }
  StepOutcome with(Finding finding) && {
    findings.push_back(std::move(finding));
    return std::move(*this);
  }
};

using StepResult = aio::Task<base::Result<StepOutcome>>;

// How a pass over one resource ended. Errors are retried with back-off.
struct PassOutcome {
  base::Duration requeue_after{};  // Zero: only when something changes.
};

}  // namespace penstock::reconcile
