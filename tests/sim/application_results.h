// Judges what the applications of applications.h have ended up with. A result must be right, unless the
// account names the item that it depends on. The account must name nothing else.
//
// Threads: It has pure functions.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "tests/sim/applications.h"
#include "tests/sim/log_contents.h"

namespace penstock::sim {

using ApplicationLogs = std::map<std::string, std::vector<LogContents>>;

struct ExpectedResults {
  // The table must be as it was at some time in this range, and the other results must reach its start.
  std::int64_t earliest_ms = 0;
  std::int64_t latest_ms = INT64_MAX;
  std::int64_t rows = 0;  // The connector had written at least this many.
  // The account may list these as missing or unknown, because the scenario has given it a reason.
  std::set<std::string> possible_gaps{};
};

struct Judgement {
  std::vector<std::string> violations{};
  std::map<std::string, std::uint64_t> seen{};  // It counts the wrong results that the account has named.
};

// REQUIRES: the jobs have processed all their input.
Judgement judge_results(const ApplicationLogs& logs, const ApplicationInputs& inputs,
                        const ExpectedResults& expected, const nlohmann::json& account);
// Returns what is wrong with the transfers, or an empty string.
std::string unbalanced_transfers(const std::vector<LogContents>& transfers);

}  // namespace penstock::sim
