#include "broker/security/login/mechanisms.h"

#include <gtest/gtest.h>

#include "base/base64.h"
#include "broker/security/login/scram_passwords.h"
#include "kafka/sasl/login.h"

namespace penstock::security::mechanisms_test {
namespace {

using enum SaslStep::Outcome;
using namespace std::string_literals;
constexpr auto kSha = kafka::ScramMechanism::kSha512;

struct ScramTest : ::testing::Test {
  // The server's two steps.
  std::pair<SaslStep, SaslStep> log_in(const std::string& user, const std::string& password) {
    kafka::SaslClient client({"SCRAM-SHA-512", user, {password}}, "ours");
    SaslExchange server = scram_exchange(kSha, users, "theirs");
    const SaslStep first = server(client.first());
    const SaslStep last = server(*client.next(first.answer).value());
    EXPECT_EQ(client.next(last.answer).has_value(), last.outcome == kDone);
    return {first, last};
  }
  // With a proof that is right for whatever the last message says.
  SaslStep::Outcome end_with(const std::string& last) {
    SaslExchange server = scram_exchange(kSha, users, "theirs");
    const std::string said = "n=a=2Cb,r=ours," + server("n,,n=a=2Cb,r=ours").answer + "," + last;
    return server(last + ",p=" + base::encode_base64(base::as_text(kafka::scram_proof(kSha, salted, said))))
        .outcome;
  }

  const base::Bytes salt = base::Bytes(25, 's');
  const base::Bytes salted = kafka::salt_password(kSha, "right", salt, 4096);
  const ScramUsers users{
      [this](const std::string& user, kafka::ScramMechanism) {
        return user == "a,b" ? std::optional(kafka::make_credential(kSha, salted, salt, 4096)) : std::nullopt;
      },
      "secret"};
};

TEST_F(ScramTest, AWrongNameLooksLikeAWrongPassword) {
  EXPECT_EQ(log_in("a,b", "right").second.outcome, kDone);
  const auto password = log_in("a,b", "wrong");
  const auto name = log_in("nobody", "right");
  EXPECT_EQ(password.second.outcome, kRefused);
  EXPECT_EQ(name.second.answer, password.second.answer);
  EXPECT_EQ(name.first.answer.size(), password.first.answer.size());
  EXPECT_EQ(name.first.answer, log_in("nobody", "again").first.answer);
  EXPECT_NE(name.first.answer, log_in("another", "again").first.answer);
}

TEST_F(ScramTest, TheNonceAndTheHeaderMustComeBack) {
  EXPECT_EQ(end_with("c=biws,r=ourstheirs"), kDone);
  EXPECT_EQ(end_with("c=biws,r=oursourstheirs"), kDone);
  EXPECT_EQ(end_with("c=biws,r=ours"), kRefused);
  EXPECT_EQ(end_with("c=eSws,r=ourstheirs"), kRefused);
}

TEST_F(ScramTest, OddFirstMessagesAreRefused) {
  for (const char* first : {"", "n,,", "n,,n=,r=x", "n,,n=a,r=", "p=x,,n=a,r=x", "n,a=root,n=a,r=x",
                            "n,,n=a=,r=x", "n,,n=a,r=x,tokenauth=true"})
    EXPECT_EQ(scram_exchange(kSha, users, "theirs")(first).outcome, kRefused) << first;
}

TEST(Plain, OnlyItsOwnPasswordLetsAUserIn) {
  const base::Properties options = {{"user_a", "right"}, {"user_b", ""}};
  for (const std::string& good : {"\0a\0right"s, "a\0a\0right"s})
    EXPECT_EQ(plain_exchange(options)(good).outcome, kDone);
  for (const std::string& bad :
       {""s, "\0a\0righ"s, "\0a\0right\0"s, "b\0a\0right"s, "\0b\0"s, "\0c\0"s, "\0c\0right"s})
    EXPECT_EQ(plain_exchange(options)(bad).outcome, kRefused) << bad;
}

TEST_F(ScramTest, PlainCachesOnlyAcceptedPasswordsOfCurrentCredentials) {
  ScramUsers current = users;
  ScramPasswords passwords(current);
  base::Properties options;
  // Returns the outcome, and whether a key was derived.
  const auto attempt = [&](const std::string& message) {
    const SaslExchange server = plain_exchange(options, passwords);
    const SaslStep first = server(message);
    if (!first.slow_work) return std::pair(first.outcome, false);
    first.slow_work();
    return std::pair(server(message).outcome, true);
  };
  const std::string right = "\0a,b\0right"s;
  EXPECT_EQ(attempt(right), std::pair(kDone, true));
  EXPECT_EQ(attempt(right), std::pair(kDone, false));
  EXPECT_EQ(attempt("admin" + right).first, kRefused);
  EXPECT_EQ(attempt("\0a,b\0wrong"s), std::pair(kRefused, true));
  EXPECT_EQ(attempt("\0unknown\0right"s), std::pair(kRefused, true));
  EXPECT_EQ(attempt("\0a,b"s), std::pair(kRefused, false));
  options["user_a,b"] = "jaas";
  EXPECT_EQ(attempt(right).first, kRefused);
  EXPECT_EQ(attempt("\0a,b\0jaas"s).first, kDone);
  options.clear();
  const ScramPasswords::Attempt pending = passwords.begin("a,b", "right");
  current.find = [this](const std::string&, kafka::ScramMechanism) {
    return std::optional(
        kafka::make_credential(kSha, kafka::salt_password(kSha, "new", salt, 4096), salt, 4096));
  };
  EXPECT_FALSE(passwords.finish(pending));
  EXPECT_EQ(attempt(right).first, kRefused);
}

TEST_F(ScramTest, AFullPasswordCacheStaysFull) {
  constexpr auto kFirst = kafka::ScramMechanism::kSha512;
  constexpr int kCapacity = 10'000;
  const kafka::ScramCredential credential{.salt = salt, .iterations = 4096};
  ScramUsers all = users;
  all.find = [&](const std::string&, kafka::ScramMechanism mechanism) {
    return mechanism == kFirst ? std::optional(credential) : std::nullopt;
  };
  ScramPasswords passwords(all);
  for (int i = 0; i <= 2 * kCapacity; ++i)
    ASSERT_TRUE(passwords.finish({"a", std::to_string(i), {{kFirst, credential}}, kFirst}));
  int cached = 0;
  for (int i = 0; i <= 2 * kCapacity; ++i) cached += passwords.begin("a", std::to_string(i)).match ? 1 : 0;
  EXPECT_EQ(cached, kCapacity);
}

}  // namespace
}  // namespace penstock::security::mechanisms_test
