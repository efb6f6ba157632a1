#include "kafka/tls/password_encryption.h"

#include <dlfcn.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <openssl/provider.h>
#include <unistd.h>

#include <array>
#include <cstdlib>
#include <optional>

#include <fmt/core.h>

namespace penstock::kafka {

using base::Errc;
using base::fail;

namespace {

constexpr const char* kWrongKeyPassword = "the key password is wrong; check ssl.key.password";

// A relocatable installation carries the modules of its libcrypto in a directory next to that library.
std::string bundled_modules_directory() {
  Dl_info library{};
  if (std::getenv("OPENSSL_MODULES") != nullptr || ::dladdr(OpenSSL_version(OPENSSL_VERSION), &library) == 0)
    return {};
  const std::string path = library.dli_fname;
  const std::string directory = path.substr(0, path.rfind('/') + 1) + "ossl-modules";
  return directory.starts_with('/') && ::access((directory + "/legacy.so").c_str(), R_OK) == 0 ? directory
                                                                                               : "";
}

// Returns null if the legacy provider cannot be loaded. The context lives as long as the process.
OSSL_LIB_CTX* legacy_library_context() {
  static OSSL_LIB_CTX* const context = []() -> OSSL_LIB_CTX* {
    OSSL_LIB_CTX* created = OSSL_LIB_CTX_new();
    if (const std::string directory = bundled_modules_directory(); !directory.empty())
      OSSL_PROVIDER_set_default_search_path(created, directory.c_str());
    if (OSSL_PROVIDER_load(created, "legacy") != nullptr && OSSL_PROVIDER_load(created, "default") != nullptr)
      return created;
    OSSL_LIB_CTX_free(created);
    ERR_clear_error();
    return nullptr;
  }();
  return context;
}

std::unexpected<base::Error> unavailable_cipher(std::string_view name) {
  if (legacy_library_context() != nullptr)
    return fail(Errc::kUnsupported, fmt::format("it is encrypted with {}, which is not supported", name));
  return fail(Errc::kUnsupported,
              fmt::format("it is encrypted with {}, and OpenSSL's legacy provider cannot be loaded; install "
                          "legacy.so, set OPENSSL_MODULES to its directory, or encrypt the file with AES",
                          name));
}

void free_openssl_memory(void* memory) { OPENSSL_free(memory); }

int copy_password(char* to, int size, int, void* from) {
  const auto& password = *static_cast<const std::string*>(from);
  if (std::ssize(password) > size) return -1;
  return static_cast<int>(password.copy(to, password.size()));
}

template <typename T, auto free_it>
std::unique_ptr<T, FreeWith<free_it>> parameters_of(const X509_ALGOR* algorithm, const ASN1_ITEM* type) {
  return std::unique_ptr<T, FreeWith<free_it>>(
      static_cast<T*>(ASN1_TYPE_unpack_sequence(type, algorithm->parameter)));
}

std::unexpected<base::Error> invalid_iterations() {
  return fail(Errc::kInvalidArgument,
              fmt::format("the password iteration count is not between 1 and {}", kPasswordIterationsMax));
}

base::Result<std::int64_t> scrypt_iterations(const X509_ALGOR* function) {
  const auto kdf = parameters_of<SCRYPT_PARAMS, SCRYPT_PARAMS_free>(function, ASN1_ITEM_rptr(SCRYPT_PARAMS));
  if (!kdf) return 1;
  std::int64_t product = 1;
  for (const ASN1_INTEGER* parameter : {kdf->costParameter, kdf->blockSize, kdf->parallelizationParameter}) {
    TRY_ASSIGN(const std::int64_t factor, checked_iterations(parameter));
    product *= factor;
    if (product > kPasswordIterationsMax) return invalid_iterations();
  }
  return product;
}

std::string encryption_name(const X509_ALGOR* algorithm) {
  std::array<char, 80> name{};
  const auto pbes2 = parameters_of<PBE2PARAM, PBE2PARAM_free>(algorithm, ASN1_ITEM_rptr(PBE2PARAM));
  OBJ_obj2txt(name.data(), name.size(), (pbes2 ? pbes2->encryption : algorithm)->algorithm, 0);
  ERR_clear_error();
  return name.data();
}

// Setting up the cipher fails only if an algorithm is unavailable or its parameters are invalid, never
// because of the password. Returns null in that case.
std::unique_ptr<EVP_CIPHER_CTX, FreeWith<EVP_CIPHER_CTX_free>> password_cipher(const X509_ALGOR* algorithm,
                                                                               const char* password,
                                                                               OSSL_LIB_CTX* library) {
  std::unique_ptr<EVP_CIPHER_CTX, FreeWith<EVP_CIPHER_CTX_free>> cipher(EVP_CIPHER_CTX_new());
  if (EVP_PBE_CipherInit_ex(algorithm->algorithm, password, -1, algorithm->parameter, cipher.get(), 0,
                            library, nullptr) != 1) {
    cipher.reset();
  }
  ERR_clear_error();
  return cipher;
}

std::optional<base::Bytes> run_cipher(EVP_CIPHER_CTX* cipher, const ASN1_OCTET_STRING& data) {
  base::Bytes plain(static_cast<std::size_t>(data.length) + EVP_MAX_BLOCK_LENGTH);
  int size = 0;
  int last_size = 0;
  const bool is_done = EVP_CipherUpdate(cipher, plain.data(), &size, data.data, data.length) == 1 &&
                       EVP_CipherFinal_ex(cipher, plain.data() + size, &last_size) == 1;
  ERR_clear_error();
  if (!is_done) return std::nullopt;
  plain.resize(static_cast<std::size_t>(size) + static_cast<std::size_t>(last_size));
  return plain;
}

}  // namespace

base::Result<std::int64_t> checked_iterations(const ASN1_INTEGER* iterations) {
  std::int64_t count = 0;
  if (iterations == nullptr) return 1;
  if (ASN1_INTEGER_get_int64(&count, iterations) == 1 && count > 0 && count <= kPasswordIterationsMax)
    return count;
  return invalid_iterations();
}

// OpenSSL limits the memory of scrypt itself, and rejects parameters that it cannot decode.
base::Result<std::int64_t> checked_iterations_of(const X509_ALGOR* algorithm) {
  if (OBJ_obj2nid(algorithm->algorithm) != NID_pbes2) {
    const auto scheme = parameters_of<PBEPARAM, PBEPARAM_free>(algorithm, ASN1_ITEM_rptr(PBEPARAM));
    return checked_iterations(scheme ? scheme->iter : nullptr);
  }
  const auto scheme = parameters_of<PBE2PARAM, PBE2PARAM_free>(algorithm, ASN1_ITEM_rptr(PBE2PARAM));
  if (!scheme) return 1;
  if (OBJ_obj2nid(scheme->keyfunc->algorithm) == NID_id_scrypt) return scrypt_iterations(scheme->keyfunc);
  const auto kdf = parameters_of<PBKDF2PARAM, PBKDF2PARAM_free>(scheme->keyfunc, ASN1_ITEM_rptr(PBKDF2PARAM));
  return checked_iterations(kdf ? kdf->iter : nullptr);
}

base::Result<base::Bytes> decrypt_with_password(const X509_ALGOR* algorithm, const ASN1_OCTET_STRING* data,
                                                const std::string& password,
                                                std::string_view wrong_password) {
  if (data == nullptr) return fail(Errc::kInvalidArgument, "the encrypted content is missing");
  TRY(checked_iterations_of(algorithm));
  OSSL_LIB_CTX* library = nullptr;
  auto cipher = password_cipher(algorithm, password.c_str(), library);
  if (!cipher) {
    library = legacy_library_context();
    if (library != nullptr) cipher = password_cipher(algorithm, password.c_str(), library);
  }
  if (!cipher) return unavailable_cipher(encryption_name(algorithm));
  auto plain = run_cipher(cipher.get(), *data);
  // PKCS12 has two encodings of the empty password.
  if (password.empty() &&
      !(plain && !plain->empty() && plain->front() == (V_ASN1_SEQUENCE | V_ASN1_CONSTRUCTED))) {
    cipher = password_cipher(algorithm, nullptr, library);
    if (cipher) plain = run_cipher(cipher.get(), *data);
  }
  if (!plain) return fail(Errc::kInvalidArgument, std::string(wrong_password));
  return std::move(*plain);
}

base::Result<PrivateKey> decrypt_private_key(const X509_SIG& encrypted, const std::string& password) {
  const X509_ALGOR* algorithm = nullptr;
  const ASN1_OCTET_STRING* data = nullptr;
  X509_SIG_get0(&encrypted, &algorithm, &data);
  TRY_ASSIGN(const base::Bytes plain, decrypt_with_password(algorithm, data, password, kWrongKeyPassword));
  const auto info = from_der<PKCS8_PRIV_KEY_INFO, d2i_PKCS8_PRIV_KEY_INFO, PKCS8_PRIV_KEY_INFO_free>(plain);
  if (!info) return fail(Errc::kInvalidArgument, kWrongKeyPassword);
  return private_key_of(info.get());
}

base::Result<PrivateKey> decrypt_traditional_key(BIO* pem, const std::string& password) {
  char* label = nullptr;
  char* header = nullptr;
  unsigned char* data = nullptr;
  long size = 0;
  const bool is_read = PEM_read_bio(pem, &label, &header, &data, &size) == 1;
  using Memory = std::unique_ptr<void, FreeWith<free_openssl_memory>>;
  const std::array<Memory, 3> owned = {Memory(label), Memory(header), Memory(data)};
  EVP_CIPHER_INFO info{};
  if (!is_read || PEM_get_EVP_CIPHER_INFO(header, &info) != 1 || info.cipher == nullptr)
    return fail(Errc::kInvalidArgument, take_openssl_error());
  const char* name = EVP_CIPHER_get0_name(info.cipher);
  std::unique_ptr<EVP_CIPHER, FreeWith<EVP_CIPHER_free>> cipher(EVP_CIPHER_fetch(nullptr, name, nullptr));
  if (!cipher) cipher.reset(EVP_CIPHER_fetch(legacy_library_context(), name, nullptr));
  info.cipher = cipher.get();
  PrivateKey key;
  if (cipher && PEM_do_header(&info, data, &size, &copy_password, const_cast<std::string*>(&password)) == 1)
    key = from_der<EVP_PKEY, d2i_AutoPrivateKey, EVP_PKEY_free>({data, static_cast<std::size_t>(size)});
  ERR_clear_error();
  if (!cipher) return unavailable_cipher(name);
  if (!key) return fail(Errc::kInvalidArgument, kWrongKeyPassword);
  return key;
}

}  // namespace penstock::kafka
