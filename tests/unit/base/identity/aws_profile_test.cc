#include "base/identity/aws_profile.h"

#include <fstream>

#include <gtest/gtest.h>

#include "tests/support/temp_dir.h"

namespace penstock::identity::aws_profile_test {
namespace {

class AwsProfile : public ::testing::Test {
 protected:
  AwsProfile() { std::filesystem::create_directory(home_.path() + "/.aws"); }

  void write(const std::string& name, const std::string& text) {
    std::ofstream(home_.path() + "/.aws/" + name) << text;
  }
  // Returns the variables that the profile has added.
  base::Result<base::Properties> added(base::Properties environment) {
    environment["HOME"] = home_.path();
    base::PosixDisk disk;
    TRY_ASSIGN(base::Properties all, with_aws_profile(environment, disk));
    std::erase_if(all, [&](const auto& variable) {
      return variable.second == (environment.contains(variable.first) ? environment[variable.first] : "");
    });
    return all;
  }

  testing::TempDir home_;
};

TEST_F(AwsProfile, CombinesBothFiles) {
  write("credentials",
        "[default]\naws_access_key_id=other\n\n[shop] # comment\r\n  AWS_Access_Key_ID = id\r\n"
        "  aws_secret_access_key = a/b=\r\n");
  write("config",
        "; comment\n[profile  shop]\ns3 =\n  region = nested\nregion = eu-west-1\nservices = own\n"
        "aws_session_token = of-another-key\nca_bundle = /ca\n"
        "[services own]\ns3 =\n  endpoint_url = http://s3.test\nsts =\n  endpoint_url = http://sts.test\n");
  EXPECT_EQ(added({{"AWS_PROFILE", "shop"}, {"AWS_SESSION_TOKEN", "stale"}}).value(),
            (base::Properties{{"AWS_ACCESS_KEY_ID", "id"},
                              {"AWS_SECRET_ACCESS_KEY", "a/b="},
                              {"AWS_SESSION_TOKEN", ""},
                              {"AWS_REGION", "eu-west-1"},
                              {"AWS_CA_BUNDLE", "/ca"},
                              {"AWS_ENDPOINT_URL_S3", "http://s3.test"},
                              {"AWS_ENDPOINT_URL_STS", "http://sts.test"}}));
  EXPECT_EQ(added({{"AWS_PROFILE", "shop"},
                   {"AWS_ACCESS_KEY_ID", "own"},
                   {"AWS_DEFAULT_REGION", "us-east-2"},
                   {"AWS_ENDPOINT_URL", "http://own.test"}})
                .value(),
            (base::Properties{{"AWS_CA_BUNDLE", "/ca"}}));
}

TEST_F(AwsProfile, TheDefaultAlsoAppliesToCredentialsFromTheEnvironment) {
  EXPECT_TRUE(added({}).value().empty());
  write("other", "[default]\nrole_arn = r\nweb_identity_token_file = /t\n");
  EXPECT_EQ(added({{"AWS_CONFIG_FILE", "~/.aws/other"}}).value(),
            (base::Properties{{"AWS_ROLE_ARN", "r"}, {"AWS_WEB_IDENTITY_TOKEN_FILE", "/t"}}));
  write("config", "[default]\nendpoint_url = http://s3.test\n");
  for (const char* name :
       {"AWS_ACCESS_KEY_ID", "AWS_WEB_IDENTITY_TOKEN_FILE", "AWS_CONTAINER_CREDENTIALS_FULL_URI"})
    EXPECT_EQ(added({{name, "x"}}).value(), (base::Properties{{"AWS_ENDPOINT_URL", "http://s3.test"}}))
        << name;
  EXPECT_TRUE(added({{"AWS_IGNORE_CONFIGURED_ENDPOINT_URLS", "True"}}).value().empty());
  write("config", "invalid");
  for (const char* name :
       {"AWS_ACCESS_KEY_ID", "AWS_WEB_IDENTITY_TOKEN_FILE", "AWS_CONTAINER_CREDENTIALS_FULL_URI"})
    EXPECT_TRUE(added({{name, "x"}}).value().empty()) << name;
}

TEST_F(AwsProfile, NeverFallsBackToAnotherIdentity) {
  write("credentials", "[default]\naws_access_key_id = id\naws_secret_access_key = canary\n");
  for (const auto& [text, message] :
       {std::pair("[shop]\n", "is neither in"),
        {"[profile shop]\nsso_session = s\n", "export-credentials --profile shop"},
        {"[profile shop]\ncredential_process = canary\n", "export-credentials"},
        {"[profile shop]\nrole_arn = r\naws_access_key_id = a\naws_secret_access_key = canary\n",
         "another role"},
        {"[profile shop]\naws_secret_access_key = canary\n", "must have both"},
        {"[profile shop]\ncredential_process = p\naws_access_key_id = a\naws_secret_access_key = canary\n",
         "a process"},
        {"[profile shop]\nservices = absent\n", "[services absent]"},
        {"[profile shop]\ncanary\n", "line 2 of"}}) {
    write("config", text);
    const auto variables = added({{"AWS_PROFILE", "shop"}});
    ASSERT_FALSE(variables) << text;
    EXPECT_TRUE(variables.error().what().contains(message)) << variables.error().what();
    EXPECT_FALSE(variables.error().what().contains("canary"));
  }
}

}  // namespace
}  // namespace penstock::identity::aws_profile_test
