#include "operator/kube/tls_settings.h"

#include <memory>

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include "operator/kube/url.h"

namespace penstock::kube {
namespace {

std::unique_ptr<BIO, decltype(&BIO_free)> pem_source(const std::string& pem) {
  return {BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())), BIO_free};
}

void trust_only(SSL_CTX* context, const std::string& pem) {
  X509_STORE* store = X509_STORE_new();
  SSL_CTX_set_cert_store(context, store);
  const auto source = pem_source(pem);
  while (X509* certificate = PEM_read_bio_X509(source.get(), nullptr, nullptr, nullptr)) {
    X509_STORE_add_cert(store, certificate);
    X509_free(certificate);
  }
}

// The pair was checked when it was loaded (check_client_certificate).
void use_client_certificate(SSL_CTX* context, const TlsSettings& settings) {
  const auto source = pem_source(settings.client_certificate);
  bool is_leaf = true;
  while (X509* certificate = PEM_read_bio_X509(source.get(), nullptr, nullptr, nullptr)) {
    if (is_leaf) {
      SSL_CTX_use_certificate(context, certificate);
    } else {
      SSL_CTX_add1_chain_cert(context, certificate);
    }
    is_leaf = false;
    X509_free(certificate);
  }
  EVP_PKEY* key = PEM_read_bio_PrivateKey(pem_source(settings.client_key).get(), nullptr, nullptr, nullptr);
  if (key != nullptr) SSL_CTX_use_PrivateKey(context, key);
  EVP_PKEY_free(key);
}

// This replaces the HTTP library's check, which compares the certificate with the Host header.
int verify_server(X509_STORE_CTX* store, void* failure) {
  X509_STORE_CTX_set_verify_cb(store, [](int is_valid, X509_STORE_CTX*) { return is_valid; });
  const bool is_valid = X509_verify_cert(store) == 1;
  const std::string cause = X509_verify_cert_error_string(X509_STORE_CTX_get_error(store));
  static_cast<ConnectFailure*>(failure)->set(
      is_valid ? "" : "certificate verification failed in the SSL handshake: " + cause);
  return is_valid ? 1 : 0;
}

// The HTTP library exposes the context but not every connection, so SNI is set when a handshake starts.
void send_server_name(const SSL* connection, int event, int) {
  if ((event & SSL_CB_HANDSHAKE_START) == 0) return;
  SSL* ssl = const_cast<SSL*>(connection);
  if (const char* name = X509_VERIFY_PARAM_get0_host(SSL_get0_param(ssl), 0))
    SSL_ctrl(ssl, SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name, const_cast<char*>(name));
}

}  // namespace

void configure_tls(SSL_CTX* context, const TlsSettings& settings, const std::string& host,
                   ConnectFailure& failure) {
  SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION);
  if (!settings.ca_pem.empty()) trust_only(context, settings.ca_pem);
  if (!settings.client_certificate.empty()) use_client_certificate(context, settings);
  // Reading a PEM bundle always ends with an error, which must not be attributed to a later call.
  ERR_clear_error();

  std::string name = settings.server_name.empty() ? host : settings.server_name;
  if (name.size() > 1 && name.ends_with('.')) name.pop_back();
  X509_VERIFY_PARAM* parameters = SSL_CTX_get0_param(context);
  X509_VERIFY_PARAM_set_flags(parameters, X509_V_FLAG_PARTIAL_CHAIN);
  X509_VERIFY_PARAM_set_hostflags(parameters, X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS);
  const std::string address = ip_address_bytes(name);
  const int is_set = address.empty() ? X509_VERIFY_PARAM_set1_host(parameters, name.data(), name.size())
                                     : X509_VERIFY_PARAM_set1_ip(
                                           parameters, reinterpret_cast<const unsigned char*>(address.data()),
                                           address.size());
  SSL_CTX_set_info_callback(context, send_server_name);
  SSL_CTX_set_verify(context, settings.skip_verify ? SSL_VERIFY_NONE : SSL_VERIFY_PEER, nullptr);
  if (settings.skip_verify) return;
  // Without a name to compare, any certificate of the CA would pass.
  const auto reject = +[](X509_STORE_CTX*, void*) { return 0; };
  SSL_CTX_set_cert_verify_callback(context, is_set == 1 ? verify_server : reject, &failure);
}

}  // namespace penstock::kube
