// Mutual TLS between the nodes of a cluster, from penstock.nodes.tls.dir: tls.crt, tls.key, ca.crt and phase.
// Nodes whose phases are neighbours understand each other, so a running cluster can go from one end to the
// other.
//
// Threads: refresh() blocks, and is called by one at a time; the rest by any.
#pragma once

#include <atomic>
#include <memory>
#include <string>

#include "kafka/tls/serving/keys.h"

namespace penstock::server {

class NodeTls {
 public:
  enum class Phase { kPlain, kAccept, kDial, kRequire };

  explicit NodeTls(std::string directory);

  // ERRORS: as TlsKeys::refresh(); the phase then stays too.
  base::Result<> refresh(base::Disk& disk);
  Phase phase() const { return phase_; }
  std::string_view phase_name() const;
  const kafka::TlsKeys& keys() const { return *keys_; }

 private:
  const std::string directory_;
  std::unique_ptr<kafka::TlsKeys> keys_;
  std::atomic<Phase> phase_ = Phase::kPlain;
};

}  // namespace penstock::server
