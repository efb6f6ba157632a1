#include "operator/pki/secrets.h"

namespace penstock::pki {

Entries entries_of(const kube::Json& secret) {
  Entries entries = kube::text_map(kube::object_at(secret, "/data"));
  for (auto& [name, value] : entries) value = kube::secret_entry(secret, name);
  return entries;
}

std::string entry_of(const kube::Json& secret, const std::string& name) {
  return kube::secret_entry(secret, name);
}

KeyPair pair_of(const kube::Json& secret) {
  return {entry_of(secret, kCertificateEntry), entry_of(secret, kKeyEntry)};
}

base::Result<Authority> read_authority(const kube::Json& secret) {
  const std::string title = "Secret " + kube::read_meta(secret).key();
  Authority authority{pair_of(secret), ""};
  const auto signer = check_pair(authority.signer);
  if (!signer) return base::fail(signer.error().context(title + " has an invalid tls.crt or tls.key"));
  if (!signer->is_authority)
    return base::fail(base::Errc::kInvalidArgument, title + ": tls.crt is not a CA certificate");
  for (const char* name : {kTrustedEntry, kCertificateEntry}) {
    for (const std::string& one : split(entry_of(secret, name)))
      if (!authority.trusted.contains(one)) authority.trusted += one;
  }
  return authority;
}

}  // namespace penstock::pki
