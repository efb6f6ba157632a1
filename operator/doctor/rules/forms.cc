#include "operator/doctor/rules/forms.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "operator/doctor/rules/words.h"

namespace penstock::diagnosis {
namespace {

using Json = nlohmann::json;

constexpr std::string_view kSeverities[] = {"note", "warning", "critical"};
// Whoever watches the resource is sent all of it each time.
constexpr std::size_t kInConditionMax = 10;
constexpr std::string_view kBeforeRemedy = " -- ";
constexpr std::string_view kBeforeCommand = ": $ ";

std::string_view name_of(Severity severity) { return kSeverities[static_cast<int>(severity)]; }

std::vector<std::size_t> numbers_of(std::vector<std::size_t> places) {
  for (std::size_t& place : places) ++place;
  return places;
}

std::string causes_text(std::vector<std::size_t> numbers) {
  const std::size_t last = numbers.back();
  numbers.pop_back();
  return numbers.empty() ? fmt::format("finding {}", last)
                         : fmt::format("findings {} and {}", fmt::join(numbers, ", "), last);
}

std::string finding_text(std::size_t number, const Finding& finding) {
  std::string text = fmt::format("{:>2}. [{}] {} ({})\n", number, name_of(finding.severity), finding.summary,
                                 finding.reason);
  if (!finding.causes.empty())
    text += fmt::format("    Caused by {}\n", causes_text(numbers_of(finding.causes)));
  for (const std::string& line : finding.evidence) text += fmt::format("    - {}\n", line);
  for (const Remedy& remedy : finding.remedies)
    text += fmt::format("    > {}:\n        {}\n", remedy.what, remedy.command);
  return text + "\n";
}

// What stands before `separator`; `text` keeps what is behind it.
std::string_view take_until(std::string_view& text, std::string_view separator) {
  const std::string_view head = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(head.size() + separator.size(), text.size()));
  return head;
}

}  // namespace

int exit_status(const Report& report) {
  constexpr int kStatuses[] = {0, 1, 3, 2};
  return kStatuses[static_cast<int>(report.verdict.level)];
}

std::string report_text(const Report& report) {
  std::string text;
  if (!report.is_blind && !report.is_reached) {
    text = fmt::format(
        "Cluster {}: no broker was reachable, so this report is based only on Kubernetes resources.\n\n",
        report.cluster_id);
  } else if (!report.is_blind) {
    const auto size = [](std::size_t count) { return static_cast<std::int64_t>(count); };
    text = fmt::format("Cluster {}: checked {}, {} and {}. ", report.cluster_id,
                       counted(size(report.brokers), "broker"), counted(size(report.topics), "topic"),
                       counted(size(report.groups), "group"));
    if (report.verdict.level == Level::kUnknown)
      text += fmt::format("Its health is unknown.\n{}.\n\n", fmt::join(report.verdict.statements, ".\n"));
    if (!report.findings.empty()) {
      text += counted(std::ssize(report.findings), "finding") + ", root causes first.\n\n";
    } else if (report.verdict.level == Level::kHealthy) {
      text += "No problems found.\n";
    }
  }
  for (std::size_t i = 0; i < report.findings.size(); ++i) text += finding_text(i + 1, report.findings[i]);
  if (report.left_out > 0)
    text += fmt::format("Findings omitted because they repeat a reason above: {}.\n\n", report.left_out);
  if (!report.unseen.empty()) text += "Not checked:\n";
  for (const Unseen& unseen : report.unseen) text += fmt::format("  {}: {}\n", unseen.what, unseen.why);
  if (text.ends_with("\n\n")) text.pop_back();
  return text;
}

Json report_json(const Report& report) {
  Json json;
  json["clusterId"] = report.cluster_id;
  json["verdict"] = level_name(report.verdict.level);
  json["state"] = report.verdict.statements;
  json["brokers"] = report.brokers;
  json["topics"] = report.topics;
  json["groups"] = report.groups;
  json["leftOut"] = report.left_out;
  Json& findings = json["findings"] = Json::array();
  for (const Finding& finding : report.findings) {
    Json row;
    row["number"] = findings.size() + 1;
    row["reason"] = finding.reason;
    row["severity"] = name_of(finding.severity);
    row["subject"] = finding.subject;
    row["summary"] = finding.summary;
    row["evidence"] = finding.evidence;
    row["causes"] = numbers_of(finding.causes);
    row["remedies"] = Json::array();
    for (const Remedy& remedy : finding.remedies)
      row["remedies"].push_back({{"what", remedy.what}, {"command", remedy.command}});
    findings.push_back(std::move(row));
  }
  json["unseen"] = Json::array();
  for (const Unseen& unseen : report.unseen)
    json["unseen"].push_back({{"what", unseen.what}, {"why", unseen.why}});
  return json;
}

std::string condition_message(const std::vector<Finding>& findings) {
  std::vector<std::string> lines;
  for (const Finding& finding : findings) {
    if (lines.size() == kInConditionMax) {
      lines.push_back("and more");
      break;
    }
    // Clients choose names, and must not be able to write a command by one.
    std::string summary = finding.summary;
    for (std::size_t at; (at = summary.find(kBeforeRemedy)) != std::string::npos;) summary[at] = '_';
    std::string& line =
        lines.emplace_back(fmt::format("[{}] {}: {}", name_of(finding.severity), finding.reason, summary));
    if (finding.remedies.empty()) continue;
    const Remedy& remedy = finding.remedies.front();
    line += fmt::format("{}{}{}{}", kBeforeRemedy, remedy.what, kBeforeCommand, remedy.command);
  }
  return fmt::format("{}", fmt::join(lines, "\n"));
}

std::vector<Finding> read_condition_message(std::string_view message) {
  std::vector<Finding> findings;
  while (!message.empty()) {
    std::string_view line = take_until(message, "\n");
    if (!line.starts_with('[')) continue;
    const auto* severity = std::ranges::find(kSeverities, take_until(line, "] ").substr(1));
    if (severity == std::end(kSeverities)) continue;
    Finding& finding = findings.emplace_back();
    finding.severity = static_cast<Severity>(severity - kSeverities);
    finding.reason = printable(take_until(line, ": "));
    finding.summary = take_until(line, kBeforeRemedy);
    const std::string_view what = take_until(line, kBeforeCommand);
    if (!line.empty()) finding.remedies.push_back({std::string(what), std::string(line)});
  }
  return findings;
}

}  // namespace penstock::diagnosis
