// The levels of the operator's log while it runs: as an annotation of its Lease says
// (docs/operations/logging.md).
//
// So Kubernetes decides who may change them, no port takes orders, and all replicas follow, with no right and
// no call beyond those of the election.
// Threads: one at a time.
#pragma once

#include <string>

#include "base/log.h"

namespace penstock::server {

inline constexpr const char* kLogLevelAnnotation = "penstock.dev/log-level";

class LogLevels {
 public:
  // `usual` holds for what the annotation does not name.
  explicit LogLevels(base::LogLevel usual) : usual_(usual) {}

  // "debug", "reconcile=debug", "warn,kube=debug"; empty for none. One that is wrong changes nothing. Either
  // is told in the log, once.
  void follow(const std::string& annotation);

 private:
  const base::LogLevel usual_;
  std::string seen_;
};

}  // namespace penstock::server
