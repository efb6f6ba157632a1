// Whether a broker counts as ready: when all of its replicas have been in sync once since it started.
//
// What counts the ready ones (a PodDisruptionBudget, a roll by hand) then takes no second broker away while
// the last one still lacks records. What a broker misses later changes nothing: it would come and go with
// every slow disk. Replicas that a reassignment only adds are not missed, nor are those of partitions without
// a leader, from whom nobody could copy.
//
// Readiness is not service: an unready broker is fetched from, leads and is found by metadata.
//
// Threads: one.
#pragma once

#include <string>

#include "base/uuid.h"
#include "broker/metadata/image.h"
#include "kafka/ids.h"

namespace penstock::metadata {

class Readiness {
 public:
  Readiness(kafka::NodeId self, const base::Uuid& incarnation) : self_(self), incarnation_(incarnation) {}

  // What it waits for, for people; empty when it is ready. Looks no further than to the first replica that
  // lags, and next time there first; only where no broker before this one is in service at all others' too.
  std::string why_not(const MetadataImage& image);

 private:
  // "orders-3": one of its replicas; empty when all are in sync.
  std::string find_lag(const MetadataImage& image);

  const kafka::NodeId self_;
  const base::Uuid incarnation_;
  base::Uuid look_from_{};  // The topic that lagged last.
  bool was_in_sync_ = false;
};

}  // namespace penstock::metadata
