// Builds the PKCS12 stores of a KafkaUser's Secret, under the keys that Strimzi uses.
//
// Threads: any. Passwords and salts come from OpenSSL's random source. Source: RFC 7292.
#pragma once

#include <string>

#include "base/error.h"
#include "operator/pki/secrets.h"

namespace penstock::pki {

// Returns user.p12 and user.password if `wanted` has tls.key, and ca.p12 and ca.password if it has ca.crt,
// each with a hidden digest. A store in `live` is kept while it is intact and has the same contents, because
// every encoding differs. Its password is always kept. `alias` names the private key. ERRORS:
// kInvalidArgument naming the store.
base::Result<Entries> key_stores_for(Entries wanted, Entries live, const std::string& alias);

}  // namespace penstock::pki
