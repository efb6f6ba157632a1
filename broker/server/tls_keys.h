// Keys and certificates as their files have them now. Connections keep those that they began with.
//
// Threads: refresh() blocks, and is called by one at a time; the rest by any.
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "kafka/tls/context.h"

namespace penstock::server {

class TlsKeys {
 public:
  struct Uses {
    std::optional<kafka::TlsContext::PeerCertificate> server;  // What clients must show; nullopt: none come.
    bool is_client = false;
  };
  struct Current {
    std::shared_ptr<const kafka::TlsContext> server;
    std::shared_ptr<const kafka::TlsContext> client;
    std::string digest;  // SHA-256 of the key store followed by the trust store, in hex.
  };

  // `whose` is for the log. ERRORS: kInvalidArgument naming the config.
  static base::Result<std::unique_ptr<TlsKeys>> make(std::string whose, const base::Properties& properties,
                                                     Uses uses);

  // ERRORS: naming the config and the file; what was in use then stays in use.
  base::Result<> refresh(base::Disk& disk);
  // Empty until refresh() has succeeded.
  Current current() const;
  bool checks_host() const { return !config_.host_check().empty(); }

 private:
  std::string whose_;
  kafka::SslConfig config_;
  Uses uses_;
  std::optional<kafka::TlsContext::Files> files_;
  mutable std::mutex mutex_;
  Current current_;
};

// Mutual TLS between the nodes of a cluster, from penstock.nodes.tls.dir: tls.crt, tls.key, ca.crt and phase.
// Nodes whose phases are neighbours understand each other, so a running cluster can go from one end to the
// other.
class NodeTls {
 public:
  enum class Phase { kPlain, kAccept, kDial, kRequire };

  explicit NodeTls(std::string directory);

  // ERRORS: as TlsKeys::refresh(); the phase then stays too.
  base::Result<> refresh(base::Disk& disk);
  Phase phase() const { return phase_; }
  std::string_view phase_name() const;
  const TlsKeys& keys() const { return *keys_; }

 private:
  const std::string directory_;
  std::unique_ptr<TlsKeys> keys_;
  std::atomic<Phase> phase_ = Phase::kPlain;
};

}  // namespace penstock::server
