#include "broker/backup/store_config.h"

#include <gtest/gtest.h>

namespace penstock::backup::store_config_test {

base::Result<std::optional<objects::StoreSettings>> settings_of(const base::Properties& own,
                                                                bool has_shared_store = true) {
  base::Properties properties = {{"penstock.object.store.prefix", "main"},
                                 {"penstock.object.store.region", "shared-region"}};
  if (has_shared_store) properties["penstock.object.store.directory"] = "/tiered";
  for (const auto& [name, value] : own) properties["penstock.backup.object.store." + name] = value;
  objects::StoreConfig shared;
  BackupStoreConfig config;
  TRY(shared.load(properties));
  TRY(config.load(properties));
  return config.settings(shared, {});
}

TEST(BackupStoreConfig, SharesOnlyThePrefix) {
  EXPECT_FALSE(settings_of({}).value());
  const auto settings = settings_of({{"bucket", "backups"},
                                     {"endpoint", "https://s3.test"},
                                     {"access.key.id", "id"},
                                     {"secret.access.key", "secret"}})
                            .value();
  ASSERT_TRUE(settings);
  EXPECT_EQ(settings->prefix, "main/");
  const auto& bucket = std::get<objects::S3Settings>(settings->backend);
  EXPECT_EQ(bucket.bucket, "backups");
  EXPECT_EQ(bucket.region, "us-east-1");
  EXPECT_EQ(std::get<identity::AccessKey>(bucket.credentials).secret.text, "secret");
}

TEST(BackupStoreConfig, NamesItsOwnConfigsInErrors) {
  for (const auto& [own, name] : {std::pair<base::Properties, std::string>({{"region", "r"}}, "bucket"),
                                  {{{"directory", "relative"}}, "directory"},
                                  {{{"attempts", "0"}}, "attempts"}}) {
    const std::string message = settings_of(own).error().what();
    EXPECT_TRUE(message.contains("penstock.backup.object.store." + name)) << message;
    EXPECT_FALSE(message.contains("penstock.object.store.")) << message;
  }
  EXPECT_TRUE(settings_of({{"directory", "/backups"}}, false)
                  .error()
                  .what()
                  .contains("needs penstock.object.store.bucket"));
}

TEST(BackupStoreConfig, HidesTheSecretKey) {
  constexpr const char* kName = "penstock.backup.object.store.secret.access.key";
  BackupStoreConfig config;
  ASSERT_TRUE(config.load({{kName, "secret"}}));
  EXPECT_EQ(config.find(kName)->type(), base::ConfigType::kPassword);
  EXPECT_EQ(config.find(kName)->value_text(), "");
}

}  // namespace penstock::backup::store_config_test
