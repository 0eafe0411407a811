#include <gtest/gtest.h>

#include <string>
#include <type_traits>
#include <vector>

#include "node/base/error.h"

namespace aspen {
namespace {

TEST(ErrorText, ThatOfAConstantIsNotCopied) {
  static constexpr Error constant{Code::not_found, "constant"};
  const Result<void> result = tl::unexpected(constant);
  EXPECT_EQ(result.error().what, constant.what);
}

TEST(ErrorText, OutlivesItsSourceHoweverTheErrorIsMade) {
  struct Holder {
    const char* source;
    Error error = {Code::not_found, source};
  };
  std::string text(100, 'x');
  const Error constant{Code::not_found, text.c_str()};
  const std::vector<Error> errors{constant,
                                  {.code = Code::not_found, .what = text.c_str()},
                                  Holder{text.c_str()}.error,
                                  fail(Code::not_found, text).value(),
                                  fail(Code::not_found, text.data()).value()};
  text.assign(100, 'y');
  for (const Error& each : errors) EXPECT_EQ(each.what, std::string(100, 'x'));
}

TEST(ErrorText, SurvivesAssignmentsOfResults) {
  Result<void> plain = fail(Code::not_found, std::string("first"));
  Result<std::string> valued = "value";
  valued = tl::unexpected(plain.error());
  plain = {};
  plain = fail(Code::overloaded, std::string("second"));
  plain = Result<void>(fail(Code::unavailable, plain.error().what, 7));
  EXPECT_STREQ(valued.error().what, "first");
  EXPECT_EQ(plain.error(), (Error{Code::unavailable, "second", 7}));
}

TEST(ErrorText, AResultWithoutValueMovesWithoutExceptions) {
  static_assert(std::is_nothrow_move_constructible_v<Result<void>>);
  std::vector<Result<void>> results(1);
  for (int i = 1; i < 20; ++i) results.emplace_back(fail(Code::corrupt, std::to_string(i)));
  EXPECT_TRUE(results.front());
  results.erase(results.begin());
  EXPECT_STREQ(results.front().error().what, "1");
}

}  // namespace
}  // namespace aspen
