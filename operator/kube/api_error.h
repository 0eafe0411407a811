// Why a call to the Kubernetes API did not do what was asked, and what follows from it.
#pragma once

#include <cstdint>
#include <string>
#include <tl/expected.hpp>

#include "node/base/error.h"
#include "node/base/time.h"
#include "operator/port/kube_transport.h"

namespace aspen::kube {

enum class ApiErrorKind : std::uint8_t {
  // ---- certainly without effect
  not_found,
  already_exists,
  conflict,  // another version than asked for, or another owner: look again and compute anew
  gone,      // a resource version or a continuation that the server has forgotten
  throttled,
  over_budget,  // a PodDisruptionBudget allows no eviction now
  forbidden,    // RBAC, or an admission plugin
  unauthenticated,
  invalid,      // the object or the request; `message` says what is accepted
  unavailable,  // not reached, or a read that failed on the way
  cancelled,    // stopped before it was sent
  // ---- unknown: a change that was sent and not answered, or answered with a server's failure
  unknown_outcome,
  // ---- an answer that this API does not give
  unexpected,
};

[[nodiscard]] const char* to_string(ApiErrorKind kind);

struct ApiError {
  ApiErrorKind kind = ApiErrorKind::unexpected;
  int status = 0;       // HTTP's; 0: there was no answer
  std::string reason;   // the Status object's, such as "AlreadyExists"
  std::string message;  // for people
  Duration retry_after{0};
};

template <class T>
using ApiResult = tl::expected<T, ApiError>;

// "conflict (409 Conflict): the object has been modified".
[[nodiscard]] std::string to_string(const ApiError& error);

// A method other than get changes something: what is unknown about it differs.
[[nodiscard]] ApiError error_of(KubeMethod method, const Error& error);
// Precondition: the reply's status is none of 200 to 299.
[[nodiscard]] ApiError error_of(KubeMethod method, const KubeReply& reply);
// A Status object inside a watch's stream, as text; `get`'s conclusions hold.
[[nodiscard]] ApiError error_of_status(std::string_view object);

}  // namespace aspen::kube
