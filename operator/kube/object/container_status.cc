#include "operator/kube/object/container_status.h"

#include <nlohmann/json.hpp>

#include "operator/kube/object/rfc3339.h"

namespace penstock::kube {
namespace {

// The kubelet resets its backoff after a container has run for this long.
constexpr std::int64_t kBackoffResetMs = 10 * 60'000;

}  // namespace

const Json* crash_loop_termination(const Json& status) {
  const Json& previous = object_at(status, "/lastState/terminated");
  if (text_at(status, "/state/waiting/reason") == "CrashLoopBackOff") return &previous;
  // After each exit, the kubelet reports `terminated` for a while before it reports CrashLoopBackOff again.
  const Json& current = object_at(status, "/state/terminated");
  const auto started_ms = parse_rfc3339(text_at(current, "/startedAt"));
  const auto finished_ms = parse_rfc3339(text_at(current, "/finishedAt"));
  const bool was_short = started_ms && finished_ms && *finished_ms - *started_ms < kBackoffResetMs;
  return was_short && number_at(current, "/exitCode", 0) != 0 && !previous.empty() ? &current : nullptr;
}

}  // namespace penstock::kube
