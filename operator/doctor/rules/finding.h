// What a diagnosis says: findings with their evidence and remedies, and what it could not look at.
//
// Threads: values.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "base/limit_delay.h"
#include "operator/doctor/rules/cluster_state.h"

namespace penstock::diagnosis {

enum class Severity {
  kNote,      // Worth knowing; it may well be meant so.
  kWarning,   // Somebody should act: a reserve is gone, or some clients suffer.
  kCritical,  // Records cannot be written or read.
};

struct Remedy {
  std::string what;
  std::string command;  // One line for a shell.
};

struct Finding {
  std::string reason;  // CamelCase, for programs; docs/troubleshooting/doctor.md has them all.
  Severity severity = Severity::kWarning;
  std::string subject;  // "broker 2", "group billing", "cluster".
  // It stays the same while the trouble does: figures that move are in the evidence.
  std::string summary;
  std::vector<std::string> evidence{};
  std::vector<Remedy> remedies{};      // The best first.
  std::vector<std::size_t> causes{};   // Places of findings before this one.
  std::optional<base::Limit> limit{};  // It is set if the finding is about a limit.
};

struct Unseen {
  std::string what;
  std::string why;
};

struct Report {
  std::string cluster_id;
  bool is_blind = false;    // Neither a broker nor the operator has told anything.
  bool is_reached = false;  // A broker has.
  std::size_t brokers = 0;
  std::size_t topics = 0;
  std::size_t groups = 0;
  std::vector<Finding> findings;  // The cause of the worst first, each cause followed by what comes of it.
  std::size_t left_out = 0;       // Of one reason only the first few are told.
  std::vector<Unseen> unseen;
  Verdict verdict{};                 // The level also covers the findings.
  bool has_too_many_topics = false;  // See Facts::has_too_many_topics.
};

}  // namespace penstock::diagnosis
