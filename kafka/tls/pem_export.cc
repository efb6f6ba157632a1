#include "kafka/tls/pem_export.h"

#include <openssl/pem.h>
#include <openssl/ssl.h>

#include "kafka/tls/key_material.h"

namespace penstock::kafka {
namespace {

std::string pem_of(const EVP_PKEY* key, const X509* first, const STACK_OF(X509) * rest) {
  const std::unique_ptr<BIO, FreeWith<BIO_free>> out(BIO_new(BIO_s_mem()));
  if (key != nullptr) PEM_write_bio_PrivateKey(out.get(), key, nullptr, nullptr, 0, nullptr, nullptr);
  if (first != nullptr) PEM_write_bio_X509(out.get(), first);
  for (int i = 0; i < sk_X509_num(rest); ++i) PEM_write_bio_X509(out.get(), sk_X509_value(rest, i));
  std::string text(BIO_ctrl_pending(out.get()), '\0');
  BIO_read(out.get(), text.data(), static_cast<int>(text.size()));
  return text;
}

}  // namespace

base::Secret own_pem(const TlsContext& context) {
  STACK_OF(X509)* chain = nullptr;
  SSL_CTX_get0_chain_certs(context.get(), &chain);
  return {pem_of(SSL_CTX_get0_privatekey(context.get()), SSL_CTX_get0_certificate(context.get()), chain)};
}

std::string trusted_pem(const TlsContext& context) {
  STACK_OF(X509)* all = X509_STORE_get1_all_certs(SSL_CTX_get_cert_store(context.get()));
  std::string text = pem_of(nullptr, nullptr, all);
  sk_X509_pop_free(all, X509_free);
  return text;
}

}  // namespace penstock::kafka
