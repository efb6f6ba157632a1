// Keys and certificates as Secrets hold them, under the names that Kubernetes and cert-manager use.
//
// Threads: pure functions.
#pragma once

#include <map>
#include <string>

#include "operator/kube/object/object.h"
#include "operator/pki/x509.h"

namespace penstock::pki {

inline constexpr const char* kCertificateEntry = "tls.crt";
inline constexpr const char* kKeyEntry = "tls.key";
inline constexpr const char* kTrustedEntry = "ca.crt";

struct Authority {
  KeyPair signer;
  std::string trusted;  // The signer's certificate, with the one before or after it while they overlap.
};

// Decoded.
using Entries = std::map<std::string, std::string>;
Entries entries_of(const kube::Json& secret);
// Decoded; empty when there is none.
std::string entry_of(const kube::Json& secret, const std::string& name);
KeyPair pair_of(const kube::Json& secret);
// ERRORS: kInvalidArgument naming the Secret.
base::Result<Authority> read_authority(const kube::Json& secret);

}  // namespace penstock::pki
