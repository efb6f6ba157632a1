// Facts from what others have written down: a broker's metrics, and the objects of Kubernetes.
//
// Threads: pure functions.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "operator/doctor/rules/facts.h"
#include "operator/kube/object/object.h"

namespace penstock::diagnosis {

// `text`: Prometheus' text format, asked for at `asked_ms` and there at `answered_ms`. Lines that are not
// understood are left out; of each list the first 100 entries are kept.
Gauges read_gauges(std::string_view text, std::int64_t asked_ms, std::int64_t answered_ms);

// Notes in the groups that `facts` has how long their oldest unread records have waited.
void read_lag_ages(std::string_view text, Facts& facts);

// `pods` and `topics` may have those of other clusters among them.
ResourceFacts read_resources(const kube::Json& cluster, const std::vector<const kube::Json*>& pods,
                             const std::vector<const kube::Json*>& dependents);

// Notes the principal of a KafkaUser of the cluster, so that advice about its quotas can name the resource.
void read_user(const kube::Json& user, ResourceFacts& facts);

// When a node stops reporting, Kubernetes marks its pods as not ready. The rest of their status stays as the
// kubelet last wrote it, so their containers still appear to be running and ready.
bool is_on_down_node(const kube::Json& pod);

// Replaces what read_resources() has inferred about a node with what its Node object says.
void read_node(const kube::Json& object, ResourceFacts::Node& node);

}  // namespace penstock::diagnosis
