#include "node/cli/core/progress_bar.h"

#include <gtest/gtest.h>

#include <sstream>

namespace aspen::cli {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class ProgressBarTest : public ::testing::Test {
 protected:
  std::string drawn(const backup::Measure& measure, Duration now) {
    terminal_.str("");
    bar_.show(measure, now);
    const std::string text = terminal_.str();
    return text.substr(text.find('K') + 1);
  }

  static constexpr std::uint64_t mib = 1U << 20U;
  std::ostringstream terminal_;
  std::size_t columns_ = 80;
  ProgressBar bar_{terminal_, [this] { return columns_; }};
};

TEST_F(ProgressBarTest, ShowsRateAndTimeLeft) {
  EXPECT_EQ(drawn({"saving", 0, 400 * mib}, seconds(5)),
            "saving [--------------------] 0% of 400.0 MiB");
  EXPECT_EQ(drawn({"saving", mib, 400 * mib}, milliseconds(5050)), "");
  EXPECT_EQ(drawn({"saving", 100 * mib, 400 * mib}, seconds(55)),
            "saving [#####---------------] 25% of 400.0 MiB, 2.0 MiB/s, 2m30s left");
  EXPECT_TRUE(drawn({"saving", 400 * mib, 400 * mib}, seconds(55)).ends_with("finishing"));
}

TEST_F(ProgressBarTest, EachStageHasItsOwnRate) {
  constexpr auto keys = backup::Measure::Unit::keys;
  drawn({"comparing", 0, 0, keys}, seconds(0));
  EXPECT_EQ(drawn({"copying", 10, 0, keys}, seconds(100)), "copying 10 keys");
  EXPECT_EQ(drawn({"copying", 30, 0, keys}, seconds(102)), "copying 30 keys, 10 keys/s");
}

TEST_F(ProgressBarTest, NeverFillsTheLastColumn) {
  for (columns_ = 2; columns_ < 100; ++columns_) {
    EXPECT_LT(drawn({"saving", columns_ * mib, 50 * mib}, seconds(columns_)).size(), columns_);
  }
}

}  // namespace
}  // namespace aspen::cli
