#include "operator/control/step_result.h"

#include <utility>

#include "node/base/assert.h"

namespace aspen::control {

tl::unexpected<Obstacle> Obstacle::outdated() {
  return tl::unexpected<Obstacle>(Obstacle{Kind::outdated, {}});
}

tl::unexpected<Obstacle> Obstacle::failed(std::string why) {
  ASPEN_ASSERT(!why.empty());
  return tl::unexpected<Obstacle>(Obstacle{Kind::failed, std::move(why)});
}

tl::unexpected<Obstacle> Obstacle::of(const ApiResource& resource, const std::string& name,
                                      const ApiError& error) {
  if (error.kind == ApiErrorKind::conflict || error.kind == ApiErrorKind::already_exists) {
    return outdated();
  }
  return tl::unexpected(
      Obstacle{Kind::refused, std::string(resource.kind) + " " + name + ": " + to_string(error)});
}

bool goes_on(StepResult<>& all, const StepResult<>& result) {
  const bool stops = !result && result.error().kind != Obstacle::Kind::refused;
  if (all || stops) all = result;
  return !stops;
}

StepResult<> end_of_removal(const ApiResult<void>& removed) {
  if (removed || removed.error().kind == ApiErrorKind::not_found) return {};
  const ApiError& error = removed.error();
  // Another one of that name, or changed since it was seen.
  if (error.kind == ApiErrorKind::conflict) return Obstacle::outdated();
  if (error.kind != ApiErrorKind::over_budget) return Obstacle::failed(to_string(error));
  const std::string why = error.message.empty() ? to_string(error) : error.message;
  return tl::unexpected<Obstacle>(Obstacle{Obstacle::Kind::budget, why});
}

}  // namespace aspen::control
