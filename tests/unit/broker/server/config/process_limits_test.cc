#include "broker/server/config/process_limits.h"

#include <filesystem>
#include <fstream>
#include <string>

#include <gtest/gtest.h>

#include "tests/support/temp_dir.h"

namespace penstock::server::process_limits_test {
namespace {

constexpr const char* kV2Mount =
    "24 1 8:1 / / rw,relatime shared:1 - ext4 /dev/sda1 rw\n"
    "30 24 0:26 / /sys/fs/cgroup rw,nosuid shared:4 master:2 - cgroup2 cgroup2 rw,nsdelegate\n";

class CgroupLimitsTest : public ::testing::Test {
 protected:
  void write(const std::string& path, const std::string& text) const {
    const std::filesystem::path file = root_.path() + path;
    std::filesystem::create_directories(file.parent_path());
    std::ofstream(file) << text;
  }
  void place_process(const std::string& cgroups, const std::string& mounts) const {
    write("/proc/self/cgroup", cgroups);
    write("/proc/self/mountinfo", mounts);
  }
  CgroupLimits limits() const { return read_cgroup_limits(root_.path()); }
  MemoryLimitReader reader() const { return MemoryLimitReader(root_.path()); }

 private:
  penstock::testing::TempDir root_;
};

TEST_F(CgroupLimitsTest, FollowsAMemoryLimitThatChanges) {
  place_process("0::/pod\n", kV2Mount);
  write("/sys/fs/cgroup/pod/memory.max", "8000\n");
  MemoryLimitReader limit = reader();
  EXPECT_EQ(limit.read(), 8000U);
  write("/sys/fs/cgroup/pod/memory.max", "900\n");
  EXPECT_EQ(limit.read(), 900U);
  write("/sys/fs/cgroup/pod/memory.max", "");
  EXPECT_EQ(limit.read(), 900U) << "a failed read does not lift the limit";
  write("/sys/fs/cgroup/pod/memory.max", "max\n");
  EXPECT_GT(limit.read(), 8000U);
}

TEST_F(CgroupLimitsTest, ReadsTheLimitsOfASystemdService) {
  place_process("0::/system.slice/broker.service\n", kV2Mount);
  write("/sys/fs/cgroup/system.slice/broker.service/cpu.max", "150000 100000\n");
  write("/sys/fs/cgroup/system.slice/broker.service/memory.max", "8000\n");
  write("/sys/fs/cgroup/system.slice/broker.service/memory.high", "max\n");
  write("/sys/fs/cgroup/system.slice/other.service/memory.max", "1000\n");
  EXPECT_EQ(limits().cores, 2U);
  EXPECT_EQ(limits().memory_bytes, 8000U);

  write("/sys/fs/cgroup/system.slice/broker.service/memory.high", "6000\n");
  EXPECT_EQ(limits().memory_bytes, 6000U);
}

TEST_F(CgroupLimitsTest, TakesTheLowestLimitAmongAncestors) {
  place_process("0::/a.slice/b.slice/c:1.service\n", kV2Mount);
  write("/sys/fs/cgroup/a.slice/cpu.max", "10000 100000\n");
  write("/sys/fs/cgroup/a.slice/memory.max", "9000\n");
  write("/sys/fs/cgroup/a.slice/b.slice/cpu.max", "max 100000\n");
  write("/sys/fs/cgroup/a.slice/b.slice/c:1.service/cpu.max", "400000 100000\n");
  write("/sys/fs/cgroup/a.slice/b.slice/c:1.service/memory.max", "7000\n");
  EXPECT_EQ(limits().cores, 1U);
  EXPECT_EQ(limits().memory_bytes, 7000U);
}

TEST_F(CgroupLimitsTest, ReadsV1ControllersBesideAnEmptyV2Hierarchy) {
  place_process("5:cpuset:/\n4:memory:/m.slice/b.service\n3:cpu,cpuacct:/c.slice/b.service\n0::/b.service\n",
                "31 30 0:27 / /sys/fs/cgroup/unified rw - cgroup2 cgroup2 rw\n"
                "32 30 0:28 / /sys/fs/cgroup/cpuset rw - cgroup cgroup rw,cpuset\n"
                "33 30 0:29 / /sys/fs/cgroup/cpu,cpuacct rw - cgroup cgroup rw,cpu,cpuacct\n"
                "34 30 0:30 / /mnt/memory\\040cgroup rw - cgroup cgroup rw,memory\n");
  write("/sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us", "-1\n");
  write("/sys/fs/cgroup/cpu,cpuacct/cpu.cfs_period_us", "100000\n");
  write("/sys/fs/cgroup/cpu,cpuacct/c.slice/b.service/cpu.cfs_quota_us", "300000\n");
  write("/sys/fs/cgroup/cpu,cpuacct/c.slice/b.service/cpu.cfs_period_us", "100000\n");
  write("/mnt/memory cgroup/m.slice/memory.limit_in_bytes", "5000\n");
  write("/mnt/memory cgroup/m.slice/b.service/memory.limit_in_bytes", "9223372036854771712\n");
  EXPECT_EQ(limits().cores, 3U);
  EXPECT_EQ(limits().memory_bytes, 5000U);
}

TEST_F(CgroupLimitsTest, ReadsAContainerWithItsOwnCgroupNamespace) {
  place_process("0::/\n", kV2Mount);
  write("/sys/fs/cgroup/memory.max", "4000\n");
  EXPECT_EQ(limits().memory_bytes, 4000U);
  EXPECT_EQ(limits().cores, std::nullopt);
}

TEST_F(CgroupLimitsTest, FindsItsCgroupBelowAMountedSubtree) {
  place_process("4:memory:/pod\\x2d1/service\n",
                "34 30 0:30 /pod\\134x2d1 /sys/fs/cgroup/memory ro - cgroup cgroup rw,memory\n"
                "35 30 0:30 /pod /mnt/other ro - cgroup cgroup rw,memory\n");
  write("/sys/fs/cgroup/memory/memory.limit_in_bytes", "5000\n");
  write("/sys/fs/cgroup/memory/service/memory.limit_in_bytes", "3000\n");
  write("/mnt/other/memory.limit_in_bytes", "1000\n");
  EXPECT_EQ(limits().memory_bytes, 3000U);
}

TEST_F(CgroupLimitsTest, UsesTheUsualPathsIfProcDescribesNoCgroup) {
  write("/sys/fs/cgroup/cpu.max", "200000 100000\n");
  write("/sys/fs/cgroup/memory/memory.limit_in_bytes", "5000\n");
  EXPECT_EQ(limits().cores, 2U);
  EXPECT_EQ(limits().memory_bytes, 5000U);
}

TEST_F(CgroupLimitsTest, MalformedFilesSetNoLimit) {
  place_process("\nnonsense\n0::/a\n", std::string("\n- -\n1 2 3 \\ \\9 - cgroup2\n") + kV2Mount);
  for (const char* text : {"", "0 0", "-1 100000", "12k 100000", "99999999999999999999999 1"}) {
    write("/sys/fs/cgroup/a/cpu.max", text);
    write("/sys/fs/cgroup/a/memory.max", text);
    EXPECT_EQ(limits().cores, std::nullopt) << text;
    EXPECT_EQ(limits().memory_bytes, std::nullopt) << text;
  }
  write("/sys/fs/cgroup/a/cpu.max", "100000");
  EXPECT_EQ(limits().cores, std::nullopt);
}

TEST(ReactorCount, IsOnePerCoreUpToTheCap) {
  EXPECT_EQ(choose_reactor_count(64, std::nullopt, "8"), 8U);
  EXPECT_EQ(choose_reactor_count(4, std::nullopt, "8"), 4U);
}

TEST(ReactorCount, ACpuQuotaReplacesTheCap) {
  EXPECT_EQ(choose_reactor_count(64, 16, "8"), 16U);
  EXPECT_EQ(choose_reactor_count(64, 2, "8"), 2U);
  EXPECT_EQ(choose_reactor_count(4, 16, ""), 4U);
}

TEST(ReactorCount, IgnoresAMissingOrMalformedCap) {
  for (const char* text : {"", "0", "-1", "8x", "99999999999999999999999"})
    EXPECT_EQ(choose_reactor_count(64, std::nullopt, text), 64U) << text;
}

}  // namespace
}  // namespace penstock::server::process_limits_test
