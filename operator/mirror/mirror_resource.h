// Converts a KafkaMirror to what the brokers store, and their state to its status.
//
// Threads: pure functions.
#pragma once

#include <cstdint>
#include <string>

#include "kafka/mirror/spec.h"
#include "kafka/mirror/state.h"
#include "operator/controller/report.h"

namespace penstock::reconcile {

// Whoever may create a KafkaMirror could otherwise send any Secret's password to a server of their choice.
inline constexpr const char* kMirrorSourceLabel = "penstock.dev/mirror-source";

// `secret` is null if the resource names none. ERRORS: kInvalidArgument and kUnsupported.
base::Result<std::string> mirror_source_of(const Json& resource, const Json& secret);

// Returns the status without conditions.
Json mirror_status_of(const mirror::MirrorState& state, std::int64_t time_ms);
Verdict judge_mirror(const mirror::Spec& spec, const mirror::MirrorState& state);

}  // namespace penstock::reconcile
