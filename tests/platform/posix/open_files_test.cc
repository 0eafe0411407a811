#include "node/platform/posix/open_files.h"

#include <gtest/gtest.h>
#include <sys/resource.h>

namespace aspen::platform::posix {
namespace {

TEST(OpenFiles, WhatClientsMayHaveLeavesTheRestItsFiles) {
  for (const std::uint64_t limit : {256U, 1024U, 20'000U, 1U << 30U}) {
    const OpenFiles shares = share_open_files(limit);
    EXPECT_GT(shares.clients_end, 80) << limit;
    EXPECT_GE(shares.links_end, shares.clients_end + 32) << limit;
    EXPECT_LE(static_cast<std::uint64_t>(shares.links_end) + shares.tables + open_files_own, limit);
    EXPECT_GE(shares.tables, 64U) << limit;
  }
}

TEST(OpenFiles, TheLimitIsRaisedAsFarAsItMayBe) {
  rlimit before{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &before), 0);
  const rlimit low{100, before.rlim_max};
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &low), 0);
  EXPECT_EQ(raise_open_files_limit(), before.rlim_max);
  rlimit after{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &after), 0);
  EXPECT_EQ(after.rlim_cur, before.rlim_max);
}

}  // namespace
}  // namespace aspen::platform::posix
