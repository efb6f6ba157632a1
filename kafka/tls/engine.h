// One side of one TLS connection without a socket: bytes that came go in, bytes to be sent come out.
//
// Lifetime: keeps its context. Threads: one at a time.
#pragma once

#include <memory>
#include <span>
#include <string>

#include "base/bytes.h"
#include "base/error.h"
#include "kafka/tls/context.h"
#include "kafka/tls/user_certificate.h"

struct ssl_st;

namespace penstock::kafka {

class TlsEngine {
 public:
  static std::unique_ptr<TlsEngine> accept(std::shared_ptr<const TlsContext> context);
  // `host`, a name or an address, is whom the certificate must be for; empty: whoever it is for. A name is
  // sent along (SNI) also when it is not checked.
  static std::unique_ptr<TlsEngine> connect(std::shared_ptr<const TlsContext> context,
                                            const std::string& host, bool checks_host = true);
  ~TlsEngine();
  TlsEngine(const TlsEngine&) = delete;
  TlsEngine& operator=(const TlsEngine&) = delete;

  // Goes on as far as `input` allows, which is left without what was taken. True when both sides agree. What
  // is in out() must be sent also after an error: it tells the other side why. ERRORS: kPermissionDenied: one
  // side does not accept the other; kCorrupt: it is not TLS.
  // If `is_revoked` rejects the peer's certificate, the peer receives the alert certificate_revoked.
  base::Result<bool> handshake(base::ByteSpan& input, const RevocationCheck& is_revoked = {});

  // The next bytes for us, 0 when there must be more input first, or when is_ended().
  // ERRORS: kCorrupt.
  base::Result<std::size_t> read(base::ByteSpan& input, std::span<std::uint8_t> into);
  // Whether the other side has said that nothing more comes.
  bool is_ended() const;
  // Whether read() would give bytes without more input.
  bool has_pending() const;

  // Adds all of it to out(). ERRORS: kCorrupt, after an earlier error.
  base::Result<> write(base::ByteSpan bytes);
  // Says that nothing more comes from us.
  void end();

  // What is to be sent. The owner takes it away, and may put a block with room in its place.
  base::Bytes& out() { return out_; }

  // The subject of the other side's certificate as Java writes it, empty when it has shown none.
  std::string peer_name() const;
  std::optional<UserCertificate> peer_user_certificate() const;

 private:
  explicit TlsEngine(std::shared_ptr<const TlsContext> context);
  friend struct EngineBio;
  base::Error error_of(int result, std::string_view what) const;

  const std::shared_ptr<const TlsContext> context_;
  ssl_st* const ssl_;
  base::ByteSpan in_;  // During a call.
  base::Bytes out_;
};

}  // namespace penstock::kafka
