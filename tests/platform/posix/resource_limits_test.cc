#include "node/platform/posix/resource_limits.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>

namespace aspen::platform::posix {
namespace {

class MemoryLimit : public testing::Test {
 protected:
  MemoryLimit() : root_(testing::TempDir() + "aspen-root-" + std::to_string(::getpid()) + "/") {}
  ~MemoryLimit() override { std::filesystem::remove_all(root_); }
  void put(const std::string& path, const std::string& text) {
    std::filesystem::create_directories(std::filesystem::path(root_ + path).parent_path());
    std::ofstream(root_ + path) << text;
  }
  std::string root_;
};

TEST_F(MemoryLimit, TheCgroupsLimitCounts) {
  put("sys/fs/cgroup/memory.max", "536870912\n");
  EXPECT_EQ(memory_limit_bytes(root_), 512U << 20U);
}

TEST_F(MemoryLimit, TheThrottlingLimitCountsIfItIsLower) {
  put("sys/fs/cgroup/memory.max", "536870912\n");
  put("sys/fs/cgroup/memory.high", "402653184\n");
  EXPECT_EQ(memory_limit_bytes(root_), 384U << 20U);
  put("sys/fs/cgroup/memory.high", "max\n");
  EXPECT_EQ(memory_limit_bytes(root_), 512U << 20U);
}

TEST_F(MemoryLimit, TheThrottlingLimitNeverRaisesTheDefault) {
  const std::uint64_t half = memory_limit_bytes(root_);
  put("sys/fs/cgroup/memory.high", std::to_string(half / 10 * 18) + "\n");
  EXPECT_EQ(memory_limit_bytes(root_), half);
  put("sys/fs/cgroup/memory.high", "402653184\n");
  EXPECT_EQ(memory_limit_bytes(root_), 384U << 20U);
}

TEST_F(MemoryLimit, TheOlderCgroupVersionCountsToo) {
  put("sys/fs/cgroup/memory/memory.limit_in_bytes", "268435456\n");
  EXPECT_EQ(memory_limit_bytes(root_), 256U << 20U);
}

TEST_F(MemoryLimit, TheSmallestLimitOnTheWayUpCounts) {
  put("proc/self/cgroup", "0::/kubepods.slice/pod7.slice/aspen\n");
  put("sys/fs/cgroup/kubepods.slice/memory.max", "805306368\n");
  put("sys/fs/cgroup/kubepods.slice/pod7.slice/memory.max", "402653184\n");
  put("sys/fs/cgroup/kubepods.slice/pod7.slice/aspen/memory.max", "max\n");
  EXPECT_EQ(memory_limit_bytes(root_), 384U << 20U);
  put("sys/fs/cgroup/kubepods.slice/pod7.slice/aspen/memory.max", "268435456\n");
  EXPECT_EQ(memory_limit_bytes(root_), 256U << 20U);
}

TEST_F(MemoryLimit, TheOlderVersionsGroupCountsToo) {
  put("proc/self/cgroup", "12:cpuset:/other\n4:hugetlb,memory:/docker/7\n0::/\n");
  put("sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712\n");
  put("sys/fs/cgroup/memory/docker/7/memory.limit_in_bytes", "268435456\n");
  EXPECT_EQ(memory_limit_bytes(root_), 256U << 20U);
}

// A container's own view of its groups: the path is of the host, its root is the container's.
TEST_F(MemoryLimit, AGroupOutOfSightLeavesTheRoot) {
  put("proc/self/cgroup", "0::/../../aspen\nnonsense\n");
  put("sys/fs/cgroup/memory.max", "536870912\n");
  EXPECT_EQ(memory_limit_bytes(root_), 512U << 20U);
}

TEST_F(MemoryLimit, WithoutALimitItIsHalfOfTheMachine) {
  const std::uint64_t half = memory_limit_bytes(root_);
  EXPECT_GT(half, 0U);
  put("sys/fs/cgroup/memory.max", "max\n");
  put("sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712\n");
  EXPECT_EQ(memory_limit_bytes(root_), half);
}

using CpuLimit = MemoryLimit;

TEST_F(CpuLimit, AQuotaIsRoundedUpAndNeverExceedsTheMachine) {
  const std::size_t machine = cpu_limit(root_);
  EXPECT_GE(machine, 1U);
  put("proc/self/cgroup", "0::/pod/aspen\n");
  put("sys/fs/cgroup/pod/aspen/cpu.max", "max 100000\n");
  EXPECT_EQ(cpu_limit(root_), machine);
  put("sys/fs/cgroup/pod/cpu.max", "150000 100000\n");
  EXPECT_EQ(cpu_limit(root_), std::min<std::size_t>(machine, 2));
  put("sys/fs/cgroup/pod/cpu.max", "25000 100000\n");
  EXPECT_EQ(cpu_limit(root_), 1U);
}

TEST_F(CpuLimit, TheOlderCgroupVersionCountsToo) {
  const std::size_t machine = cpu_limit(root_);
  put("proc/self/cgroup", "3:cpu,cpuacct:/docker/7\n");
  put("sys/fs/cgroup/cpu/docker/7/cpu.cfs_period_us", "100000\n");
  put("sys/fs/cgroup/cpu/docker/7/cpu.cfs_quota_us", "-1\n");
  EXPECT_EQ(cpu_limit(root_), machine);
  put("sys/fs/cgroup/cpu/docker/7/cpu.cfs_quota_us", "100000\n");
  EXPECT_EQ(cpu_limit(root_), 1U);
}

}  // namespace
}  // namespace aspen::platform::posix
