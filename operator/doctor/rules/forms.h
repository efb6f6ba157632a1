// A report as people, scripts and Kubernetes read it.
//
// Threads: pure functions.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "operator/doctor/rules/finding.h"

namespace penstock::diagnosis {

std::string report_text(const Report& report);

// {clusterId, verdict: healthy|warning|critical|unknown, state: [], brokers, topics, groups, leftOut,
//  findings: [{number, reason, severity, subject, summary, evidence: [], remedies: [{what, command}],
//  causes: [number]}], unseen: [{what, why}]}
nlohmann::json report_json(const Report& report);

// Returns 0 for a healthy cluster, 1 if its health is unknown, 2 for a critical finding, and 3 for warnings.
int exit_status(const Report& report);

// The condition of a KafkaCluster that has the findings.
inline constexpr const char* kNeedsAttention = "NeedsAttention";

// A line for each of the first findings, with its first command and without evidence, which changes.
std::string condition_message(const std::vector<Finding>& findings);
// And back; lines of another form are left out.
std::vector<Finding> read_condition_message(std::string_view message);

}  // namespace penstock::diagnosis
