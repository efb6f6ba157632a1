// What is made for a KafkaCluster stays its own, whatever people do to labels and owner references.
//
// Its owner tells whose an object is (check_owner() of deps.h); labels are put back. Threads: one reactor.
#pragma once

#include "operator/controller/deps.h"

namespace penstock::reconcile {

// The controller among the object's owners; null when there is none.
const Json& controller_of(const Json& object);

// To be called before `live` gets the owner of `desired`, if it has none. Whoever deletes a KafkaCluster may
// let the rest stay, and our view may be from before: what then got its owner back would go with it.
// ERRORS: kConflict when the KafkaCluster is gone, or on its way out.
aio::Task<base::Result<>> check_owner_is_there(Deps& deps, const Json& desired, const Json& live);

// An object that is made once, and then changed only as it was seen: as it is, or made as `wanted` when there
// is none. Labels and an owner that it has lost are put back. ERRORS: as of apply_if_needed().
aio::Task<base::Result<Json>> find_or_make(Deps& deps, kube::Kind kind, Json wanted);

// As apply_if_needed(), for a kind that is not watched; gives the object as it is.
// ERRORS: also kNotFound when the API server does not have the kind.
aio::Task<base::Result<Json>> apply_unwatched(Deps& deps, kube::Kind kind, Json desired);

// ERRORS: kConflict when the KafkaCluster is another by now, asks for something else, or goes.
aio::Task<base::Result<>> check_is_as_asked(Deps& deps, const Json& cluster);

// Puts back the labels of the cluster's StatefulSets that somebody has taken off: without them a set is out
// of sight, or taken for another one. To be called before anything of them is read.
aio::Task<> keep_sets_in_sight(Deps& deps, kube::ObjectMeta cluster);

}  // namespace penstock::reconcile
