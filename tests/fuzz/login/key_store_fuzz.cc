// Key stores in JKS, PKCS12 and PEM. The password of every input in key_stores/ is "secret", and their keys
// protect nothing.
#include "base/assert.h"
#include "kafka/tls/distinguished_name.h"
#include "kafka/tls/key_store.h"
#include "kafka/tls/user_certificate.h"
#include "tests/fuzz/run_input.h"

namespace penstock::testing {

void run_input(base::ByteReader& reader) {
  const base::ByteSpan bytes = reader.rest();
  // Without the store password, a changed input gets past the integrity check.
  if (auto store = kafka::parse_key_store(bytes, {.store = std::nullopt, .key = "secret"})) {
    for (const kafka::KeyEntry& entry : store->keys) BASE_ASSERT(entry.key != nullptr, "an entry has no key");
    for (const kafka::Certificate& certificate : store->trusted) {
      BASE_ASSERT(certificate != nullptr, "a trusted certificate is null");
      // A broker reads these from a client's certificate.
      (void)kafka::distinguished_name(X509_get_subject_name(certificate.get()));
      (void)kafka::as_user_certificate(certificate.get());
    }
    kafka::sort_as_java(store->keys);
  }
  (void)kafka::parse_key_store(bytes, {.store = "wrong", .key = std::nullopt});
  (void)kafka::parse_pem(base::as_text(bytes), "secret");
}

}  // namespace penstock::testing
