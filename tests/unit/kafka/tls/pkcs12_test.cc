#include <openssl/pkcs12.h>

#include <string>

#include <gtest/gtest.h>

#include "kafka/tls/key_store.h"
#include "kafka/tls/password_encryption.h"

namespace penstock::kafka::pkcs12_test {
namespace {

constexpr const char* kPassword = "secret";
constexpr int kPartsWithinBudget = kStoreIterationsMax / kPasswordIterationsMax;

// Builds stores whose parts are encrypted with one iteration, whatever count they declare.
class Pkcs12Budget : public ::testing::Test {
 protected:
  ~Pkcs12Budget() override { sk_PKCS7_pop_free(safes_, PKCS7_free); }

  void add_encrypted_safes(int count, int declared_iterations) {
    STACK_OF(PKCS12_SAFEBAG)* bags = sk_PKCS12_SAFEBAG_new_null();
    for (int i = 0; i < count; ++i) {
      PKCS7* safe = PKCS12_pack_p7encdata(NID_aes_256_cbc, kPassword, -1, nullptr, 0, 1, bags);
      if (declared_iterations != 1) {
        X509_ALGOR*& algorithm = safe->d.encrypted->enc_data->algorithm;
        X509_ALGOR_free(algorithm);
        algorithm = PKCS5_pbe2_set(EVP_aes_256_cbc(), declared_iterations, nullptr, 0);
      }
      sk_PKCS7_push(safes_, safe);
    }
    sk_PKCS12_SAFEBAG_free(bags);
  }

  void add_keys(int count) {
    const PrivateKey key(EVP_PKEY_Q_keygen(nullptr, nullptr, "ED25519"));
    STACK_OF(PKCS12_SAFEBAG)* bags = nullptr;
    for (int i = 0; i < count; ++i) PKCS12_add_key(&bags, key.get(), 0, 1, NID_aes_256_cbc, kPassword);
    PKCS12_add_safe(&safes_, bags, -1, 0, nullptr);
    sk_PKCS12_SAFEBAG_pop_free(bags, PKCS12_SAFEBAG_free);
  }

  std::string error(const StorePasswords& passwords) const {
    const std::unique_ptr<PKCS12, FreeWith<PKCS12_free>> file(PKCS12_add_safes(safes_, 0));
    PKCS12_set_mac(file.get(), kPassword, -1, nullptr, 0, 1, nullptr);
    base::Bytes bytes(static_cast<std::size_t>(i2d_PKCS12(file.get(), nullptr)));
    unsigned char* to = bytes.data();
    i2d_PKCS12(file.get(), &to);
    const auto store = parse_pkcs12(bytes, passwords);
    return store ? "(no error)" : store.error().what();
  }

  const std::string exhausted_ = "the store needs more than 30000000 password iterations in total";
  STACK_OF(PKCS7) * safes_ = sk_PKCS7_new_null();
};

TEST_F(Pkcs12Budget, AllowsHundredsOfEntries) {
  add_encrypted_safes(500, 1);
  add_keys(kStoreKeysMax);
  EXPECT_EQ(error({kPassword, kPassword}), "(no error)");
}

TEST_F(Pkcs12Budget, CoversAllSafesEvenWithoutAPassword) {
  add_encrypted_safes(kPartsWithinBudget + 1, kPasswordIterationsMax);
  EXPECT_EQ(error({kPassword, kPassword}), exhausted_);
  EXPECT_EQ(error({}), exhausted_);
}

TEST_F(Pkcs12Budget, CoversKeysAndTheMac) {
  add_keys(1);
  add_encrypted_safes(kPartsWithinBudget, kPasswordIterationsMax);
  EXPECT_EQ(error({std::nullopt, kPassword}), exhausted_);
  EXPECT_EQ(error({kPassword, std::nullopt}), exhausted_);
}

TEST(PasswordIterations, OfScryptAreTheProductOfItsParameters) {
  const auto iterations = [](std::uint64_t parallelism) {
    const std::unique_ptr<X509_ALGOR, FreeWith<X509_ALGOR_free>> algorithm(
        PKCS5_pbe2_set_scrypt(EVP_aes_256_cbc(), nullptr, 0, nullptr, 16384, 8, parallelism));
    return checked_iterations_of(algorithm.get());
  };
  EXPECT_EQ(iterations(1).value_or(0), 16384 * 8);
  EXPECT_FALSE(iterations(100));
}

}  // namespace
}  // namespace penstock::kafka::pkcs12_test
