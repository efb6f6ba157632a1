// What can be told from objects that are there already.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "operator/kube/object/object.h"
#include "operator/resources/desired/desired.h"

namespace penstock::reconcile {

using resources::Json;

// The image of the broker's container in a pod or a pod template, whatever others were put beside it; empty
// when there is none.
std::string broker_image(const Json& pod);

// What the kubelet tells of the broker's container; an empty object when it tells nothing.
const Json& broker_status(const Json& pod);

// What the kubelet tells of the broker's process; null where there is none.
const Json* running_state(const Json& pod);

// How long a client may look for a pod where it was before: a JVM keeps the address of a name for 30 s,
// whatever the DNS says, and a connection to an address that nobody has is given up after 10 s
// (socket.connection.setup.timeout.ms). With the next broker stopped in that time, such a client would have
// no way to the new leaders.
inline constexpr std::int64_t kFormerAddressMs = 35'000;

// When the pod's process started, if clients may not know yet where it is now. On a loopback address it is
// where it was.
std::optional<std::int64_t> moved_at(const Json& pod, std::int64_t wall_ms);

// Whether a volume goes, if only with a former cluster that had its name: Kubernetes may not have come to it
// yet. `cluster_uid` is that of the cluster that has the name now.
bool is_going(const Json& claim, const std::string& cluster_uid);

// Whether a volume goes with all its records as soon as its pod stops: somebody has deleted it, and
// Kubernetes waits for that. `pod` may be none.
bool is_doomed(const Json& claim, const Json& pod);

// The size that each of these volumes has at least, as Kubernetes writes it; empty when there are none. One
// that Kubernetes has not enlarged yet has what it had.
std::string smallest_volume(const std::vector<const Json*>& claims);

}  // namespace penstock::reconcile
