#include "kafka/config/providers.h"

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include <gtest/gtest.h>

namespace penstock::kafka::providers_test {
namespace {

namespace fs = std::filesystem;

struct ConfigProviders : ::testing::Test {
  void SetUp() override {
    root = (fs::temp_directory_path() / "penstock-test-XXXXXX").string();
    ASSERT_NE(::mkdtemp(root.data()), nullptr);
    fs::create_directory(root + "/open");
    fs::create_directory(root + "/open-not");
    std::ofstream(root + "/open/a") << "key=canary\nwith\\:colon=${env:PROVIDED}\n";
    std::ofstream(root + "/open-not/a") << "key=canary\n";
    fs::create_symlink(root + "/open-not/a", root + "/open/link");
    ::setenv("PROVIDED", "canary", 1);
  }
  void TearDown() override { fs::remove_all(root); }

  // Returns the value of the config "x", or the error.
  std::string resolve(const std::string& value, base::Properties properties = {}) {
    const std::string package = "org.apache.kafka.common.config.provider.";
    properties.insert({{"x", value},
                       {"config.providers", "file, dir,env"},
                       {"config.providers.file.class", package + "FileConfigProvider"},
                       {"config.providers.dir.class", package + "DirectoryConfigProvider"},
                       {"config.providers.env.class", package + "EnvVarConfigProvider"}});
    const auto resolved = resolve_config_providers(properties);
    if (!resolved) return resolved.error().what();
    warnings = resolved->warnings;
    EXPECT_FALSE(properties.contains("config.providers.env.class"));
    return properties.at("x");
  }

  void expect_unresolved(const std::string& value, const base::Properties& properties = {}) {
    EXPECT_EQ(resolve(value, properties), value);
    ASSERT_EQ(warnings.size(), 1U) << value;
    EXPECT_FALSE(warnings[0].contains("canary"));
  }

  std::string root;
  std::vector<std::string> warnings;
};

TEST_F(ConfigProviders, KeepABoundedNumberOfWarnings) {
  std::string variables;
  std::string names;
  for (int i = 0; i < 100; ++i) {
    variables += "${env:NOT_PROVIDED}";
    names += "unknown,";
  }
  EXPECT_EQ(resolve(variables + "${env:PROVIDED}"), variables + "canary");
  EXPECT_EQ(warnings.size(), kProviderWarningsMax);
  EXPECT_EQ(resolve("", {{"config.providers", names}}), "");
  EXPECT_EQ(warnings.size(), kProviderWarningsMax);
}

TEST_F(ConfigProviders, ReplaceEachVariableOnce) {
  EXPECT_EQ(resolve("<${file:" + root + "/open/a:key}|${env:PROVIDED}|${env::PROVIDED}>"),
            "<canary|canary|canary>");
  EXPECT_EQ(resolve("${dir:" + root + "/open-not:a}"), "key=canary\n");
  EXPECT_EQ(resolve("${file:" + root + "/open/a:with:colon}"), "${env:PROVIDED}");
  EXPECT_EQ(resolve("${PROVIDED} ${vault:a:b} ${env:PROVIDED"), "${PROVIDED} ${vault:a:b} ${env:PROVIDED");
  EXPECT_EQ(resolve("${env:PROVIDED}", {{"config.providers", "file"}}), "${env:PROVIDED}");
  EXPECT_TRUE(warnings.empty());
}

TEST_F(ConfigProviders, KeepAVariableWithoutAValueAndWarn) {
  expect_unresolved("${env:NOT_PROVIDED}");
  expect_unresolved("${file:" + root + "/open/a:other}");
  expect_unresolved("${dir:" + root + "/absent:a}");
  expect_unresolved("${dir:" + root + ":open}");
  expect_unresolved("${dir:" + root + ":open/a}");
}

TEST_F(ConfigProviders, ReadNothingOutsideTheirAllowlists) {
  const base::Properties limits = {{"config.providers.file.param.allowed.paths", root + "/open/"},
                                   {"config.providers.dir.param.allowed.paths", root + "/open"},
                                   {"config.providers.env.param.allowlist.pattern", "PROVIDE"}};
  EXPECT_EQ(resolve("${file:" + root + "/open/a:key}", limits), "canary");
  for (const char* path : {"/open-not/a", "/open/../open-not/a", "/open/link"})
    expect_unresolved("${file:" + root + path + ":key}", limits);
  expect_unresolved("${dir:" + root + "/open-not:a}", limits);
  expect_unresolved("${dir:" + root + "/open:link}", limits);
  expect_unresolved("${env:PROVIDED}", limits);
  EXPECT_EQ(resolve("${env:PROVIDED}", {{"config.providers.env.param.allowlist.pattern", "^PRO.*"}}),
            "canary");
}

TEST_F(ConfigProviders, ErrorsNameTheConfigAndTheCause) {
  std::ofstream(root + "/full") << std::string(kProviderFileBytesMax, 'x');
  std::ofstream(root + "/large") << std::string(kProviderFileBytesMax + 1, 'x');
  std::string many;
  for (int i = 0; i < 17; ++i) many += "${dir:" + root + ":full}";
  const std::vector<std::pair<std::string, std::string>> cases = {
      {resolve("${file:" + root + "/absent:key}"), root + "/absent"},
      {resolve("${file:" + root + ":key}"), "config x: " + root + " is not a regular file"},
      {resolve("${dir:" + root + ":large}"), "exceeds the limit of 1048576"},
      {resolve(many), "config x: config providers supply more than"},
      {resolve("${env:path:PROVIDED}"), "config x: EnvVarConfigProvider does not take a path"},
      {resolve("", {{"config.providers.env.class", "com.example.Vault"}}),
       "com.example.Vault is not supported"},
      {resolve("", {{"config.providers.env.param.allowlist.pattern", "("}}), "not a valid RE2 pattern"},
      {resolve("", {{"config.providers.dir.param.allowed.paths", "open"}}), "'open' is not an absolute path"},
      {resolve("", {{"config.providers.dir.param.allowed.paths", ","}}), "'' is not an absolute path"},
      {resolve("", {{"config.providers.dir.param.allowed.paths", root + "/absent"}}), "No such file"}};
  for (const auto& [error, expected] : cases)
    EXPECT_TRUE(error.starts_with("config ") && error.contains(expected)) << error.substr(0, 200);
}

TEST(UnresolvedVariable, NeverBecomesAPassword) {
  base::Properties properties = {
      {"config.providers", "env"},
      {"config.providers.env.class", "org.apache.kafka.common.config.provider.EnvVarConfigProvider"},
      {"listener.name.a.plain.sasl.jaas.config",
       "Module required user_admin=\"${env:PENSTOCK_TEST_UNSET}\";"}};
  const auto resolved = resolve_config_providers(properties);
  ASSERT_FALSE(resolved);
  EXPECT_TRUE(resolved.error().what().contains("PENSTOCK_TEST_UNSET is not set"));
}

}  // namespace
}  // namespace penstock::kafka::providers_test
