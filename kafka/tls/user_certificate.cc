#include "kafka/tls/user_certificate.h"

#include <openssl/bn.h>
#include <openssl/x509v3.h>

#include <array>
#include <ctime>

#include "kafka/tls/distinguished_name.h"
#include "kafka/tls/key_material.h"

namespace penstock::kafka {
namespace {

bool has_user_extensions(const X509* certificate) {
  constexpr std::array kExtensions = {NID_subject_key_identifier, NID_authority_key_identifier,
                                      NID_basic_constraints, NID_key_usage, NID_ext_key_usage};
  if (X509_get_ext_count(certificate) != std::ssize(kExtensions)) return false;
  int position = 0;
  for (const int extension : kExtensions) {
    if (X509_get_ext_by_NID(certificate, extension, -1) != position++) return false;
  }
  return true;
}

}  // namespace

std::optional<UserCertificate> as_user_certificate(const X509* certificate) {
  if (certificate == nullptr || !has_user_extensions(certificate)) return std::nullopt;
  const X509_NAME* subject = X509_get_subject_name(certificate);
  if (X509_NAME_entry_count(subject) != 1 || X509_NAME_get_index_by_NID(subject, NID_commonName, -1) != 0)
    return std::nullopt;
  const std::unique_ptr<BIGNUM, FreeWith<BN_free>> serial(
      ASN1_INTEGER_to_BN(X509_get0_serialNumber(certificate), nullptr));
  std::tm not_before{};
  if (!serial || BN_num_bits(serial.get()) != kUserCertificateSerialBits ||
      ASN1_TIME_to_tm(X509_get0_notBefore(certificate), &not_before) != 1)
    return std::nullopt;
  return UserCertificate{.subject = distinguished_name(subject),
                         .issued_s = ::timegm(&not_before) + kUserCertificateBackdatingSeconds};
}

}  // namespace penstock::kafka
