// The main of every GoogleTest program. Exit status: 0 passed, 1 failed, 77 skipped: every test
// that ran lacked something it needs, and said what.
// Arguments name source files: then only their tests run.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdio>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace {

// For tests/summary: with GTEST_BRIEF, GoogleTest only counts them.
class SkipPrinter final : public testing::EmptyTestEventListener {
  void OnTestEnd(const testing::TestInfo& test) override {
    if (test.result()->Skipped())
      std::printf("[case skipped] %s.%s\n", test.test_suite_name(), test.name());
  }
};

// Narrows the filter. False if that would lose a test: the sources have none, or one of them has
// the name of a test in another source.
bool select_sources(std::span<char*> sources) {
  const testing::UnitTest& tests = *testing::UnitTest::GetInstance();
  std::string excluded = ":";
  std::vector<std::string> selected;
  for (int i = 0; i < tests.total_test_suite_count(); ++i) {
    const testing::TestSuite& suite = *tests.GetTestSuite(i);
    for (int j = 0; j < suite.total_test_count(); ++j) {
      const testing::TestInfo& test = *suite.GetTestInfo(j);
      const std::string name = std::string(suite.name()) + "." + test.name() + ":";
      const auto defines = [&test](const char* source) {
        return std::string_view(test.file()).ends_with(source);
      };
      std::ranges::any_of(sources, defines) ? selected.push_back(name) : void(excluded += name);
    }
  }
  const std::string filter = GTEST_FLAG_GET(filter);
  GTEST_FLAG_SET(filter, filter + (filter.find('-') == std::string::npos ? "-" : "") + excluded);
  return !selected.empty() && std::ranges::none_of(selected, [&excluded](const std::string& name) {
    return excluded.find(":" + name) != std::string::npos;
  });
}

}  // namespace

int main(int argc, char** argv) {
  testing::InitGoogleMock(&argc, argv);
  if (argc > 1 && !select_sources({argv + 1, argv + argc})) {
    std::puts("the sources have no test, or share the name of one with another source");
    return 1;
  }
  testing::UnitTest::GetInstance()->listeners().Append(new SkipPrinter);
  if (RUN_ALL_TESTS() != 0) return 1;
  const testing::UnitTest& tests = *testing::UnitTest::GetInstance();
  const bool skipped = tests.successful_test_count() == 0 && tests.skipped_test_count() > 0;
  return skipped ? 77 : 0;
}
