// What the TLS connections of one listener, or of one client, have in common: keys, trusted certificates,
// versions and ciphers. No session is ever resumed: a certificate that is no longer trusted counts at once.
//
// Lifetime: immutable; shared by its connections. Threads: any.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/disk.h"
#include "base/error.h"
#include "kafka/tls/ssl_config.h"

struct ssl_ctx_st;
struct ssl_st;

namespace penstock::kafka {

struct KeyEntry;

class TlsContext {
 public:
  // What the other side has to show. A client always wants to see the server's certificate.
  enum class PeerCertificate { kNone, kIfItHasOne, kRequired };
  // The content of the files that the configs name; empty where they name none.
  struct Files {
    base::Bytes keystore;
    base::Bytes truststore;
    base::Bytes key;  // Where it has a file of its own.
    bool operator==(const Files&) const = default;
  };
  // Blocks. ERRORS: those of reading, naming the config.
  static base::Result<Files> read_files(const SslConfig& config, base::Disk& disk);

  // ERRORS of both: kInvalidArgument naming the config and what is wrong with it.
  static base::Result<std::shared_ptr<const TlsContext>> for_server(const SslConfig& config,
                                                                    const Files& files, PeerCertificate peer);
  // Without a trust store it trusts whom this machine trusts.
  static base::Result<std::shared_ptr<const TlsContext>> for_client(const SslConfig& config,
                                                                    const Files& files);

  ~TlsContext();
  TlsContext(const TlsContext&) = delete;
  TlsContext& operator=(const TlsContext&) = delete;

  ssl_ctx_st* get() const { return context_; }
  // Of our own certificate, in ms since 1970; the largest number without one.
  std::int64_t expires_ms() const { return expires_ms_; }
  // Returns one sentence for each list that has entries which are ignored.
  const std::vector<std::string>& warnings() const { return warnings_; }
  // Returns the key that a client presented in its latest handshake, or the preferred key before the first.
  // Returns null without a key store.
  const KeyEntry* presented_key() const;

 private:
  explicit TlsContext(ssl_ctx_st* context);
  static int choose_client_key(ssl_st* connection, void* self);
  base::Result<> use_key(const SslConfig& config, const Files& files);
  base::Result<bool> use_trusted(const SslConfig& config, const Files& files, bool is_server);
  base::Result<> limit(const SslConfig& config);

  ssl_ctx_st* const context_;
  std::int64_t expires_ms_ = INT64_MAX;
  std::vector<KeyEntry> keys_;  // These are in order of preference.
  std::atomic<std::size_t> presented_index_ = 0;
  std::vector<std::string> warnings_;
};

}  // namespace penstock::kafka
