// What a step found that people or tools should know of. Steps only return findings; report.h makes
// conditions and events of them.
//
// Threads: values.
#pragma once

#include <string>
#include <utility>

namespace penstock::reconcile {

// The worse, the further down.
enum class Severity {
  kNote,     // Something happened: an event, and nothing else.
  kWarning,  // The same, as a warning.
  // Something is missing that the resource can do without: the condition Degraded, and a warning when it
  // begins.
  kDegraded,
  kWaiting,  // On its way to what is asked, or waiting for others to be.
  kFailing,  // Something did not answer, or refused; it is tried again.
  kBlocked,  // What is asked cannot be. Somebody has to change something.
};

struct Finding {
  Severity severity = Severity::kNote;
  std::string reason;  // CamelCase, for programs.
  std::string message;
  std::string about{};  // What sets its event apart from others of the same reason: a pod's uid.
};

inline Finding waiting(std::string reason, std::string message) {
  return {Severity::kWaiting, std::move(reason), std::move(message)};
}
inline Finding blocked(std::string reason, std::string message) {
  return {Severity::kBlocked, std::move(reason), std::move(message)};
}
// Of a KafkaCluster: all that is on its way has one reason.
inline Finding progressing(std::string message) { return waiting("Progressing", std::move(message)); }

}  // namespace penstock::reconcile
