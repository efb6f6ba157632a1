// Findings describe the settings that an import does not carry over, or carries with a different meaning.
//
// A finding about a dropped setting does not quote its value, which may be a credential.
// Threads: values and pure functions.
#pragma once

#include <cstdint>
#include <span>
#include <string>

#include <nlohmann/json_fwd.hpp>

namespace penstock::importer {

enum class Severity : std::uint8_t {
  kError,     // The input cannot be translated, so the import returns no resources.
  kSecurity,  // Authentication, authorization, encryption or network exposure needs a review.
  kWarning,   // Clients or operators would notice the difference.
  kNote,      // The setting is obsolete, or the difference applies to every migration.
};

struct Finding {
  Severity severity = Severity::kNote;
  // These identify the input resource. The name is empty if the finding applies to all resources of the kind.
  std::string kind{};
  std::string ns{};
  std::string name{};
  std::string path{};  // An example is "spec.kafka.listeners[1].tls". It is empty for the whole resource.
  std::string file{};  // This is empty for a resource from a live cluster.
  int line = 0;
  std::string reason{};
  std::string action{};
};

// Lists the findings for a terminal. Findings with the same reason and action share one paragraph.
std::string findings_text(std::span<const Finding> findings);
nlohmann::json findings_json(std::span<const Finding> findings);

// Returns 1 for an error, else 3 for a security finding, else 2 for a warning, else 0.
int exit_status(std::span<const Finding> findings);

}  // namespace penstock::importer
