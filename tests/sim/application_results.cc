#include "tests/sim/application_results.h"

#include <algorithm>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

namespace penstock::sim {

namespace {

std::multiset<std::int64_t> committed_values(const LogContents& log) {
  std::multiset<std::int64_t> values;
  for (const LogContents::Entry& entry : log.committed()) values.insert(entry.value);
  return values;
}

std::string wrong_outputs(const LogContents& input, const LogContents& output) {
  const std::multiset<std::int64_t> values = committed_values(output);
  for (std::int64_t offset = 0; offset < input.end; ++offset) {
    if (values.count(offset) != 1)
      return fmt::format("offset {} of {} is processed {} times", offset, input.end, values.count(offset));
  }
  if (std::ssize(values) == input.end) return {};
  return fmt::format("there are {} results for {} records", values.size(), input.end);
}

std::string wrong_table(const LogContents& log, const ApplicationInputs& inputs,
                        const ExpectedResults& expected) {
  std::map<std::int64_t, std::int64_t> found;
  for (const LogContents::Entry& entry : log.committed()) found[entry.key] = entry.value;
  std::map<std::int64_t, std::int64_t> table;
  for (std::size_t i = 0; i < inputs.updates.size() && inputs.updates[i].time_ms <= expected.latest_ms; ++i) {
    if (inputs.updates[i].time_ms > expected.earliest_ms && table == found) return {};
    table[inputs.updates[i].key] = static_cast<std::int64_t>(i);
  }
  if (table == found) return {};
  return fmt::format("the table has {} keys of {}, or other values", found.size(), table.size());
}

std::string skipped_rows(const LogContents& rows, const LogContents& positions, std::int64_t written) {
  const std::int64_t count = rows.entries.empty() ? 0 : rows.entries.back().value + 1;
  const std::int64_t position = positions.entries.empty() ? 0 : positions.entries.back().value;
  // Retention may have deleted all of them.
  if (std::max(position, written) <= (rows.entries.empty() ? rows.start : count)) return {};
  return fmt::format("there are {} rows of at least {}, and the connector continues at {}", count, written,
                     position);
}

}  // namespace

std::string unbalanced_transfers(const std::vector<LogContents>& transfers) {
  const std::multiset<std::int64_t> debits = committed_values(transfers.at(0));
  const std::multiset<std::int64_t> credits = committed_values(transfers.at(1));
  if (debits == credits) return {};
  return fmt::format("{} debits do not match {} credits", debits.size(), credits.size());
}

Judgement judge_results(const ApplicationLogs& logs, const ApplicationInputs& inputs,
                        const ExpectedResults& expected, const nlohmann::json& account) {
  Judgement judgement;
  std::set<std::string> gaps;
  for (const nlohmann::json& entry : account) {
    // Simulated brokers do not report their free space.
    if (entry["state"] == "Included" && entry["message"].get<std::string>().contains("do not report"))
      judgement.violations.push_back("the account includes what it has not checked: " + entry.dump());
    if (entry["state"] == "Included" || entry["state"] == "Omitted") continue;
    const auto item = entry["item"].get<std::string>();
    gaps.insert(item);
    if (!expected.possible_gaps.contains(item))
      judgement.violations.push_back("the account has an entry without a reason: " + entry.dump());
  }
  const auto judge = [&](const std::string& name, const std::string& fault,
                         const std::vector<std::string>& items) {
    if (fault.empty()) return;
    if (std::ranges::any_of(items, [&](const std::string& item) { return gaps.contains(item); })) {
      ++judgement.seen["wrong results of " + name + " that the account names"];
    } else {
      judgement.violations.push_back(fmt::format("in {}, {}, and the account does not say so", name, fault));
    }
  };
  const auto first = [&logs](const char* topic) -> const LogContents& { return logs.at(topic).at(0); };
  judge("the bank", unbalanced_transfers(logs.at("transfers")), {"Failover"});
  for (const ApplicationJob& job : kApplicationJobs)
    judge(job.group, wrong_outputs(first(job.input), first(job.output)),
          {"Failover", fmt::format("Group/{}", job.group), job.purges_input ? "Records" : ""});
  judge("the table", wrong_table(first("profiles"), inputs, expected), {"Failover", "Records/profiles"});
  judge("the connector", skipped_rows(first("rows"), first("connect-offsets"), expected.rows),
        {"Failover", "Records/rows"});
  for (const auto& [topic, partitions] : logs) {
    for (const LogContents& log : partitions)
      judge(topic, log.last_stable == log.end ? "" : "a transaction stays open", {});
  }
  return judgement;
}

}  // namespace penstock::sim
