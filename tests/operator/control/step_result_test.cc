#include "operator/control/step_result.h"

#include <gtest/gtest.h>

namespace aspen::control {
namespace {

ApiError error_of_kind(ApiErrorKind kind) {
  return ApiError{kind, 0, {}, "said", Duration{0}};
}

TEST(StepResult, AnObjectThatChangedIsLookedAtAgain) {
  for (const ApiErrorKind kind : {ApiErrorKind::conflict, ApiErrorKind::already_exists}) {
    const Obstacle obstacle = Obstacle::of(resources::secrets, "c-ca", error_of_kind(kind)).value();
    EXPECT_EQ(obstacle.kind, Obstacle::Kind::outdated);
    EXPECT_EQ(obstacle.why, "");
  }
}

TEST(StepResult, AnythingElseSaysWhichObjectItIsAbout) {
  const Obstacle obstacle =
      Obstacle::of(resources::secrets, "c-ca", error_of_kind(ApiErrorKind::forbidden)).value();
  EXPECT_EQ(obstacle.kind, Obstacle::Kind::refused);
  EXPECT_EQ(obstacle.why, "Secret c-ca: forbidden: said");
}

TEST(StepResult, AnObjectThatIsGoneIsRemoved) {
  const auto end = [](ApiErrorKind kind) {
    return end_of_removal(tl::unexpected<ApiError>(error_of_kind(kind)));
  };
  EXPECT_TRUE(end_of_removal({}));
  EXPECT_TRUE(end(ApiErrorKind::not_found));
  EXPECT_EQ(end(ApiErrorKind::conflict).error().kind, Obstacle::Kind::outdated);
  EXPECT_EQ(end(ApiErrorKind::over_budget).error().kind, Obstacle::Kind::budget);
  EXPECT_EQ(end(ApiErrorKind::over_budget).error().why, "said");
  EXPECT_EQ(end(ApiErrorKind::forbidden).error().kind, Obstacle::Kind::failed);
}

}  // namespace
}  // namespace aspen::control
