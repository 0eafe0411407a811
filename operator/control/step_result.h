// How a thing that a pass does has ended: an object that is written, a status, a step of the plan.
// It is done, or there is an obstacle, and its kind says what the pass does next.
#pragma once

#include <cstdint>
#include <string>
#include <tl/expected.hpp>

#include "operator/control/kube.h"

namespace aspen::control {

struct Obstacle {
  enum class Kind : std::uint8_t {
    outdated,  // an object changed since it was seen, or is another one: the next pass looks again
    foreign,   // an object of one of our names is somebody else's
    budget,    // a PodDisruptionBudget does not allow it now
    refused,   // the API server did not accept one object; others may still be written
    failed,    // anything else: it is tried again
  };
  Kind kind = Kind::failed;
  std::string why{};  // for people; empty if outdated

  [[nodiscard]] static tl::unexpected<Obstacle> outdated();
  [[nodiscard]] static tl::unexpected<Obstacle> failed(std::string why);
  // What the server said about this object.
  [[nodiscard]] static tl::unexpected<Obstacle> of(const ApiResource& resource,
                                                   const std::string& name, const ApiError& error);
};

template <class T = void>
using StepResult = tl::expected<T, Obstacle>;

// Collects the results of independent writes in `all`. False: the next writes have to wait.
[[nodiscard]] bool goes_on(StepResult<>& all, const StepResult<>& result);

// Of a removal or an eviction. An object that is gone already is removed.
[[nodiscard]] StepResult<> end_of_removal(const ApiResult<void>& removed);

}  // namespace aspen::control
