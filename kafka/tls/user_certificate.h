// Recognizes the certificates that the operator issues for KafkaUsers. Only those can be revoked.
//
// Every release gives them the same form: a serial number of 127 bits, a subject with only a common name, and
// five extensions in a fixed order. See docs/adr/0049-revocation.md.
//
// Threads: pure functions.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

struct x509_st;

namespace penstock::kafka {

inline constexpr int kUserCertificateSerialBits = 127;
// A certificate is valid from this long before it was issued.
inline constexpr std::int64_t kUserCertificateBackdatingSeconds = 3600;

struct UserCertificate {
  std::string subject;
  std::int64_t issued_s = 0;  // This counts seconds since the Unix epoch.
};

// Returns nothing for null, and for a certificate of another form. It does not verify the signature.
std::optional<UserCertificate> as_user_certificate(const x509_st* certificate);

// Returns true if the certificate is revoked.
using RevocationCheck = std::function<bool(const UserCertificate&)>;

}  // namespace penstock::kafka
