#include "cli/import/findings.h"

#include <algorithm>
#include <array>
#include <map>
#include <vector>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

namespace penstock::importer {
namespace {

const char* severity_name(Severity severity) {
  static constexpr std::array kNames = {"error", "security", "warning", "note"};
  return kNames.at(static_cast<std::size_t>(severity));
}

std::string heading_of(const Finding& finding) {
  std::string text = fmt::format("{}: {}", severity_name(finding.severity), finding.kind);
  if (finding.kind.empty()) text += "input";
  if (!finding.name.empty())
    text += fmt::format(" {}{}{}", finding.ns, finding.ns.empty() ? "" : "/", finding.name);
  if (!finding.path.empty()) text += ", " + finding.path;
  if (!finding.file.empty()) text += fmt::format(" ({}, line {})", finding.file, finding.line);
  return text + "\n";
}

nlohmann::json text_or_null(const std::string& text) {
  return text.empty() ? nlohmann::json() : nlohmann::json(text);
}

}  // namespace

std::string findings_text(std::span<const Finding> findings) {
  std::vector<std::string> explanations;
  std::map<std::string, std::string> headings;
  for (const Finding& finding : findings) {
    const auto [entry, is_new] =
        headings.try_emplace(fmt::format("    {}\n    {}\n", finding.reason, finding.action));
    if (is_new) explanations.push_back(entry->first);
    entry->second += heading_of(finding);
  }
  std::string text;
  for (const std::string& explanation : explanations) text += headings[explanation] + explanation;
  return text;
}

nlohmann::json findings_json(std::span<const Finding> findings) {
  nlohmann::json list = nlohmann::json::array();
  for (const Finding& finding : findings) {
    nlohmann::json& one = list.emplace_back();
    one["severity"] = severity_name(finding.severity);
    one["kind"] = text_or_null(finding.kind);
    one["namespace"] = text_or_null(finding.ns);
    one["name"] = text_or_null(finding.name);
    one["path"] = text_or_null(finding.path);
    one["file"] = text_or_null(finding.file);
    one["line"] = finding.file.empty() ? nlohmann::json() : nlohmann::json(finding.line);
    one["reason"] = finding.reason;
    one["action"] = finding.action;
  }
  return list;
}

int exit_status(std::span<const Finding> findings) {
  static constexpr std::array kStatuses = {1, 3, 2, 0};
  Severity worst = Severity::kNote;
  for (const Finding& finding : findings) worst = std::min(worst, finding.severity);
  return kStatuses.at(static_cast<std::size_t>(worst));
}

}  // namespace penstock::importer
