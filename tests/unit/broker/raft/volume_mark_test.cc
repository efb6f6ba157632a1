#include "broker/raft/volume_mark.h"

#include <gtest/gtest.h>

#include "tests/support/sim_disk.h"

namespace penstock::raft::volume_mark_test {
namespace {

TEST(VolumeMark, KnowsACopyByTheNameOfItsFile) {
  testing::SimDisk disk;
  ASSERT_TRUE(disk.create_directories("/log"));
  std::string name = "1:aa";
  const Identify identify = [&name](const std::string&) { return name; };
  EXPECT_FALSE(*is_copy(disk, "/log", {}));
  EXPECT_FALSE(*is_copy(disk, "/log", identify)) << "the first start marks it";
  EXPECT_FALSE(*is_copy(disk, "/log", identify));
  name = "1:bb";
  EXPECT_TRUE(*is_copy(disk, "/log", identify));
  EXPECT_TRUE(*is_copy(disk, "/log", identify)) << "it is one until it is marked";
  ASSERT_TRUE(mark_volume(disk, "/log", identify));
  EXPECT_FALSE(*is_copy(disk, "/log", identify));
  name.clear();
  EXPECT_FALSE(*is_copy(disk, "/log", identify)) << "a file system without names says nothing";
}

}  // namespace
}  // namespace penstock::raft::volume_mark_test
