// The rules for mirrors.
#include "base/quantity_words.h"
#include "operator/doctor/rules/rules.h"

namespace penstock::diagnosis {
namespace {

// The alert PenstockMirrorBehind has the same limit.
constexpr std::int64_t kMirrorLagMaxMs = 300'000;

void check_mirror(Case& found, const std::string& name, const MirrorMetrics& mirror) {
  const bool fails = mirror.problems > 0 && !mirror.is_paused;
  if (!fails && mirror.lag_ms <= kMirrorLagMaxMs) return;
  const std::string subject = "mirror " + name;
  Finding& finding =
      fails ? found.add("MirrorFails", Severity::kWarning, subject,
                        fmt::format("Mirror {} does not copy everything", name))
            : found.add("MirrorBehind", mirror.is_paused ? Severity::kNote : Severity::kWarning, subject,
                        fmt::format("Mirror {} is {}behind its source", name,
                                    mirror.is_paused ? "paused and " : ""));
  if (fails) finding.evidence.push_back("It reports " + counted(mirror.problems, "problem"));
  finding.evidence.push_back(fmt::format("It is {} behind, and lacked {} at its last contact with the source",
                                         span_text(mirror.lag_ms), counted(mirror.lag_records, "record")));
  if (mirror.partition_limit_bytes_per_second > 0)
    finding.evidence.push_back(
        fmt::format("With its socket.send.buffer.bytes, the source may send only {}/s of each partition. The "
                    "value -1 lifts that limit",
                    base::bytes_text(mirror.partition_limit_bytes_per_second)));
  finding.remedies = {{"Read the lag and the problem of each topic",
                       found.ask("penstock mirror status " + shell_word(name))}};
}

}  // namespace

void check_mirrors(Case& found) {
  MirrorsMetrics mirrors;
  for (const auto& [id, broker] : found.now.brokers)
    if (broker.gauges) mirrors.insert(broker.gauges->mirrors.begin(), broker.gauges->mirrors.end());
  for (const auto& [name, mirror] : mirrors) check_mirror(found, name, mirror);
}

}  // namespace penstock::diagnosis
