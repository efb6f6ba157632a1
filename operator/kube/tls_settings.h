// Configures OpenSSL to verify an API server as kubectl does.
//
// This header is plain C++20, because the HTTP library's adapter includes it.
// Threads: any.
#pragma once

#include <mutex>
#include <string>

struct ssl_ctx_st;

namespace penstock::kube {

struct TlsSettings {
  std::string ca_pem;  // If set, only these certificates are trusted. They need not be root CAs.
  std::string client_certificate;
  std::string client_key;
  std::string server_name;  // If set, it replaces the host in SNI and in verification.
  bool skip_verify = false;
};

// Holds the reason why the latest connection attempt failed, which the HTTP library does not report.
class ConnectFailure {
 public:
  void set(std::string reason) {
    const std::lock_guard lock(mutex_);
    reason_ = std::move(reason);
  }
  std::string get() const {
    const std::lock_guard lock(mutex_);
    return reason_;
  }

 private:
  mutable std::mutex mutex_;
  std::string reason_;
};

// Lifetime: `failure` must outlive the handshakes of the context.
void configure_tls(ssl_ctx_st* context, const TlsSettings& settings, const std::string& host,
                   ConnectFailure& failure);

}  // namespace penstock::kube
