#include "operator/kube/api_error.h"

#include <optional>
#include <utility>

#include "node/base/assert.h"
#include "operator/kube/fields.h"

namespace aspen::kube {
namespace {

ApiErrorKind kind_of_server_failure(KubeMethod method, const KubeReply& reply) {
  // A server that asks to come back later has refused before it began.
  if (method == KubeMethod::get || (reply.status == 503 && reply.retry_after > Duration{0})) {
    return ApiErrorKind::unavailable;
  }
  return ApiErrorKind::unknown_outcome;
}

ApiErrorKind kind_of(KubeMethod method, const KubeReply& reply, const std::string& reason) {
  switch (reply.status) {
    case 400:
    case 405:
    case 406:
    case 413:
    case 415:
    case 422:
      return ApiErrorKind::invalid;
    case 401:
      return ApiErrorKind::unauthenticated;
    case 403:
      return ApiErrorKind::forbidden;
    case 404:
      return ApiErrorKind::not_found;
    case 409:
      return reason == "AlreadyExists" ? ApiErrorKind::already_exists : ApiErrorKind::conflict;
    case 410:
      return ApiErrorKind::gone;
    case 429:
      return ApiErrorKind::throttled;
    default:
      return reply.status >= 500 ? kind_of_server_failure(method, reply) : ApiErrorKind::unexpected;
  }
}

ApiErrorKind kind_of(KubeMethod method, Code code) {
  const bool changes = method != KubeMethod::get;
  switch (code) {
    case Code::cancelled:
    case Code::shutting_down:
      return changes ? ApiErrorKind::unknown_outcome : ApiErrorKind::cancelled;
    case Code::unauthenticated:
      return ApiErrorKind::unauthenticated;
    case Code::unavailable:
    case Code::deadline_before_send:
      return ApiErrorKind::unavailable;
    case Code::timed_out:
    case Code::connection_lost:
      return changes ? ApiErrorKind::unknown_outcome : ApiErrorKind::unavailable;
    case Code::invalid_argument:
      return ApiErrorKind::invalid;
    // An answer that was too large to take.
    case Code::overloaded:
      return changes ? ApiErrorKind::unknown_outcome : ApiErrorKind::unexpected;
    case Code::ok:
    case Code::not_leader:
    case Code::no_leader:
    case Code::no_space:
    case Code::wrong_cluster:
    case Code::wrong_incarnation:
    case Code::uninitialised:
    case Code::already_initialised:
    case Code::unsupported:
    case Code::overwritten:
    case Code::leader_lost:
    case Code::not_found:
    case Code::already_exists:
    case Code::failed_precondition:
    case Code::compacted:
    case Code::future_revision:
    case Code::permission_denied:
    case Code::io_error:
    case Code::corrupt:
      break;
  }
  return changes ? ApiErrorKind::unknown_outcome : ApiErrorKind::unexpected;
}

// Why a PodDisruptionBudget refuses an eviction; nothing if none does.
std::optional<std::string> refusal_of_budget(const Json& status) {
  for (const Json& cause : list_field(status, {"details", "causes"})) {
    if (text_field(cause, {"reason"}) == "DisruptionBudget") return text_field(cause, {"message"});
  }
  return std::nullopt;
}

}  // namespace

const char* to_string(ApiErrorKind kind) {
  switch (kind) {
    case ApiErrorKind::not_found:
      return "not_found";
    case ApiErrorKind::already_exists:
      return "already_exists";
    case ApiErrorKind::conflict:
      return "conflict";
    case ApiErrorKind::gone:
      return "gone";
    case ApiErrorKind::throttled:
      return "throttled";
    case ApiErrorKind::over_budget:
      return "over_budget";
    case ApiErrorKind::forbidden:
      return "forbidden";
    case ApiErrorKind::unauthenticated:
      return "unauthenticated";
    case ApiErrorKind::invalid:
      return "invalid";
    case ApiErrorKind::unavailable:
      return "unavailable";
    case ApiErrorKind::cancelled:
      return "cancelled";
    case ApiErrorKind::unknown_outcome:
      return "unknown_outcome";
    case ApiErrorKind::unexpected:
      return "unexpected";
  }
  ASPEN_UNREACHABLE();
}

std::string to_string(const ApiError& error) {
  std::string text = to_string(error.kind);
  if (error.status != 0) {
    text += " (" + std::to_string(error.status);
    if (!error.reason.empty()) text += " " + error.reason;
    text += ")";
  }
  if (!error.message.empty()) text += ": " + error.message;
  return text;
}

ApiError error_of(KubeMethod method, const Error& error) {
  ApiError out;
  out.kind = kind_of(method, error.code);
  out.message = std::string(to_string(error.code)) + ": " + error.what;
  return out;
}

ApiError error_of(KubeMethod method, const KubeReply& reply) {
  ASPEN_ASSERT(reply.status < 200 || reply.status > 299);
  ApiError out;
  out.status = reply.status;
  out.retry_after = reply.retry_after;
  if (const auto status = parse_json(reply.body); status && status->is_object()) {
    out.reason = text_field(*status, {"reason"});
    out.message = text_field(*status, {"message"});
    const auto seconds = number_field(*status, {"details", "retryAfterSeconds"});
    if (seconds && *seconds > 0 && *seconds < 3600 && out.retry_after == Duration{0}) {
      out.retry_after = std::chrono::seconds(*seconds);
    }
    if (auto refusal = refusal_of_budget(*status)) {
      out.kind = ApiErrorKind::over_budget;
      if (!refusal->empty()) out.message = *std::move(refusal);
    }
  } else {
    out.message = reply.body.substr(0, 200);
  }
  if (out.kind != ApiErrorKind::over_budget) out.kind = kind_of(method, reply, out.reason);
  return out;
}

ApiError error_of_status(std::string_view object) {
  KubeReply reply;
  reply.status = 500;
  if (const auto status = parse_json(object)) {
    const auto code = number_field(*status, {"code"});
    if (code && *code >= 300 && *code <= 599) reply.status = static_cast<int>(*code);
  }
  reply.body = object;
  return error_of(KubeMethod::get, reply);
}

}  // namespace aspen::kube
