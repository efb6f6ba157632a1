// ACLs, credentials and quotas: their bounds and their snapshots. tests/integration/security compares the
// rest with Kafka.
#include <cmath>

#include "tests/unit/broker/controller/controller_fixture.h"

namespace penstock::metadata::access_test {

namespace {

class Access : public ControllerFixture {
 protected:
  template <typename Request>
  auto ask(const Request& request) {
    auto decision = controller_.decide(request, at());
    apply(decision.records);
    return std::move(decision.response);
  }
  ErrorCode create_acls(int count, const std::string& prefix, const std::string& host = "*") {
    kafka::CreateAclsRequest request;
    for (int i = 0; i < count; ++i)
      request.creations.push_back({2, prefix + std::to_string(i), 3, "User:a", host, 3, 3});
    return static_cast<ErrorCode>(ask(request).results.at(0).error_code);
  }
  ErrorCode delete_acls(std::size_t filters, std::optional<std::string> host) {
    kafka::DeleteAclsRequest request;
    request.filters.resize(filters, {1, std::nullopt, 1, std::nullopt, std::move(host), 1, 1});
    return static_cast<ErrorCode>(ask(request).filter_results.at(0).error_code);
  }
  ErrorCode set_quota(double value) {
    kafka::AlterClientQuotasRequest request;
    request.entries.push_back({{{"user", std::nullopt}}, {{"request_percentage", value, false}}});
    return static_cast<ErrorCode>(ask(request).entries.at(0).error_code);
  }
};

TEST_F(Access, WhatIsTooMuchForOneRequestIsNotDoneAtAll) {
  EXPECT_EQ(create_acls(10'001, "a"), ErrorCode::kPolicyViolation);
  EXPECT_EQ(create_acls(300, std::string(30'000, 'a')), ErrorCode::kPolicyViolation);
  EXPECT_EQ(create_acls(10'000, "a"), ErrorCode::kNone);
  EXPECT_EQ(create_acls(1, "a", "10.0.0.0/8"), ErrorCode::kNone);
  EXPECT_EQ(delete_acls(1, std::nullopt), ErrorCode::kInvalidRequest);
  EXPECT_EQ(delete_acls(1000, "10.0.0.0/8"), ErrorCode::kPolicyViolation);
  EXPECT_EQ(delete_acls(2, "*"), ErrorCode::kNone);
  EXPECT_EQ(controller_.image().acls().size(), 1U);
}

TEST_F(Access, RangesWaitForTheLevelAtWhichAllNodesKnowThem) {
  apply({kafka::FeatureLevelRecord{std::string(kMetadataVersion), kAddressRangesLevel - 1}});
  EXPECT_EQ(create_acls(1, "a", "10.0.0.0/8"), ErrorCode::kUnsupportedVersion);
}

TEST_F(Access, TwoPhaseCommitWaitsForTheLevelOfKafka41) {
  kafka::CreateAclsRequest request;
  request.creations.push_back({5, "id", 3, "User:a", "*", 15, 3});
  for (const auto& [level, error] : {std::pair(25, ErrorCode::kUnsupportedVersion), {26, ErrorCode::kNone}}) {
    apply({kafka::FeatureLevelRecord{std::string(kMetadataVersion), static_cast<std::int16_t>(level)}});
    EXPECT_EQ(ask(request).results.at(0).error_code, to_wire(error));
  }
}

TEST_F(Access, QuotasAreNumbersAndStayTheSameUntilOneChanges) {
  EXPECT_EQ(set_quota(1), ErrorCode::kNone);
  const auto before = controller_.image().quotas();
  EXPECT_EQ(set_quota(NAN), ErrorCode::kInvalidRequest);
  EXPECT_EQ(set_quota(INFINITY), ErrorCode::kInvalidRequest);
  EXPECT_EQ(set_quota(1), ErrorCode::kNone);
  EXPECT_EQ(controller_.image().quotas(), before);
  set_quota(2);
  EXPECT_NE(controller_.image().quotas()->entries(), before->entries());
}

TEST_F(Access, ComesBackFromASnapshot) {
  constexpr auto kMechanism = kafka::ScramMechanism::kSha512;
  const base::Bytes salt{1, 2};
  const base::Bytes salted{3, 4};
  create_acls(3, "a");
  set_quota(1.5);
  ask(kafka::AlterUserScramCredentialsRequest{.upsertions = {{"a", 2, 4096, salt, salted}}});
  ImageBuilder loaded;
  ASSERT_TRUE(ImageBuilder::take_apart(controller_.image(),
                                       [&](const Record& record) { return loaded.replay(record); }));
  EXPECT_EQ(loaded.image().quotas()->entries(), controller_.image().quotas()->entries());
  ASSERT_NE(loaded.image().find_scram("a", kMechanism), nullptr);
  EXPECT_EQ(*loaded.image().find_scram("a", kMechanism),
            kafka::make_credential(kMechanism, salted, salt, 4096));
  EXPECT_EQ(loaded.image().acls().size(), 3U);
  controller_.image().acls().find({}, [&](const security::AclTable::Entry& entry) {
    EXPECT_TRUE(loaded.image().acls().contains(entry.acl));
    EXPECT_TRUE(loaded.replay(kafka::RemoveAccessControlEntryRecord{entry.id}));
  });
  EXPECT_EQ(loaded.image().acls().size(), 0U);
}

}  // namespace

}  // namespace penstock::metadata::access_test
