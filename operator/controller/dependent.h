// What the resources share that stand for something inside a KafkaCluster: topics and users.
//
// Threads: one reactor.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "operator/controller/deps.h"
#include "operator/controller/report.h"
#include "operator/controller/step.h"

namespace penstock::reconcile {

// A resource as we saw it, with our writes to it since.
using Seen = std::shared_ptr<const Json>;

// Unless it is so, or the resource is gone. ERRORS: kConflict when somebody has changed it since.
aio::Task<base::Result<>> set_finalizer(Deps& deps, kube::Kind kind, Seen& object, const char* finalizer,
                                        bool is_needed);
// Unless it is what the resource has. False when the resource is not as we saw it any more.
aio::Task<base::Result<bool>> write_status_as_seen(Deps& deps, kube::Kind kind, Seen& object, Json status);
// Adds the verdict's conditions to `status`, writes it as above, and reports a new reason as an event.
aio::Task<base::Result<>> report_verdict(Deps& deps, kube::Kind kind, Seen object, Json status,
                                         Verdict verdict, std::int64_t wall_ms);

std::optional<Finding> why_unwatched(const Deps& deps, const resources::ClusterRef& cluster);
// Sets `admin`, or stops the pass and says what it waits for.
StepOutcome reach(Deps& deps, const resources::ClusterRef& cluster, std::shared_ptr<TopicAdmin>& admin);
// What a broker call that failed makes of the pass: a refusal is the resource's fault, and stays until it is
// changed; other errors are retried. `field` goes before the broker's words.
base::Result<StepOutcome> refused_or_failed(const resources::ClusterRef& cluster, const base::Error& error,
                                            std::string reason, const std::string& field);

}  // namespace penstock::reconcile
