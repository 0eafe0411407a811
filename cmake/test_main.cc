// The main of every GoogleTest program. Exit status: 0 passed, 1 failed, 77 skipped: every test
// that ran lacked something it needs, and said what.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdio>

namespace {

// For tests/summary: with GTEST_BRIEF, GoogleTest only counts them.
class SkipPrinter final : public testing::EmptyTestEventListener {
  void OnTestEnd(const testing::TestInfo& test) override {
    if (test.result()->Skipped())
      std::printf("[case skipped] %s.%s\n", test.test_suite_name(), test.name());
  }
};

}  // namespace

int main(int argc, char** argv) {
  testing::InitGoogleMock(&argc, argv);
  testing::UnitTest::GetInstance()->listeners().Append(new SkipPrinter);
  if (RUN_ALL_TESTS() != 0) return 1;
  const testing::UnitTest& tests = *testing::UnitTest::GetInstance();
  const bool skipped = tests.successful_test_count() == 0 && tests.skipped_test_count() > 0;
  return skipped ? 77 : 0;
}
