// Keys and certificates as their files have them now. Connections keep those that they began with.
//
// Threads: refresh() blocks, and is called by one at a time; the rest by any.
#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "kafka/tls/context.h"

namespace penstock::kafka {

class TlsKeys {
 public:
  struct Uses {
    std::optional<TlsContext::PeerCertificate> server;  // What clients must show; nullopt: none come.
    bool is_client = false;
  };
  struct Current {
    std::shared_ptr<const TlsContext> server;
    std::shared_ptr<const TlsContext> client;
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
  SslConfig config_;
  Uses uses_;
  std::optional<TlsContext::Files> files_;
  mutable std::mutex mutex_;
  Current current_;
};

}  // namespace penstock::kafka
