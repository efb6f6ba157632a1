#include <gtest/gtest.h>

#include "broker/controller/mirror_change.h"

namespace penstock::metadata::topic_owner_test {
namespace {

bool is_allowed(const char* from, const char* to) {
  return !check_mirror_change({{"penstock.read.only", from}}, {{"penstock.read.only", to}}, false);
}

TEST(TopicOwner, NoJobTakesATopicFromAnother) {
  EXPECT_TRUE(is_allowed("", "mirror/a/claim"));
  EXPECT_TRUE(is_allowed("mirror/a/claim", "mirror/a"));
  EXPECT_TRUE(is_allowed("restore/nightly", ""));
  EXPECT_FALSE(is_allowed("restore/nightly", "restore/weekly"));
  EXPECT_FALSE(is_allowed("restore/nightly", "mirror/a/claim"));
  EXPECT_FALSE(is_allowed("mirror/a/claim", "restore/nightly"));
  EXPECT_FALSE(is_allowed("mirror/a/claim", "mirror/b/claim"));
}

}  // namespace
}  // namespace penstock::metadata::topic_owner_test
