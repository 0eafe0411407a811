#include "node/api/rpc/json_status.h"

#include "node/net/http/http1_parser.h"
#include "node/platform/json/json_text.h"

namespace aspen::rpc {
namespace {

std::string code_text(const Status& status) {
  return std::to_string(static_cast<unsigned>(status.code));
}

// The fields that end both kinds of error.
std::string code_and_message(const Status& status) {
  return R"(,"code":)" + code_text(status) + R"(,"message":)" + platform::quote_json(status.text);
}

}  // namespace

int http_status(StatusCode code) noexcept {
  switch (code) {
    case StatusCode::ok:
      return 200;
    case StatusCode::cancelled:
      return 499;
    case StatusCode::invalid_argument:
    case StatusCode::failed_precondition:
    case StatusCode::out_of_range:
      return 400;
    case StatusCode::deadline_exceeded:
      return 504;
    case StatusCode::not_found:
      return 404;
    case StatusCode::already_exists:
    case StatusCode::aborted:
      return 409;
    case StatusCode::permission_denied:
      return 403;
    case StatusCode::unauthenticated:
      return 401;
    case StatusCode::resource_exhausted:
      return 429;
    case StatusCode::unimplemented:
      return 501;
    case StatusCode::unavailable:
      return 503;
    case StatusCode::unknown:
    case StatusCode::internal:
    case StatusCode::data_loss:
      break;
  }
  return 500;
}

std::string error_json(const Status& status) {
  return R"({"error":)" + platform::quote_json(status.text) + code_and_message(status) + "}";
}

std::string stream_error_json(const Status& status) {
  const int http_code = http_status(status.code);
  return R"({"error":{"grpc_code":)" + code_text(status) + R"(,"http_code":)" +
         std::to_string(http_code) + R"(,"http_status":)" +
         platform::quote_json(net::http::reason_phrase(http_code)) + code_and_message(status) +
         "}}\n";
}

}  // namespace aspen::rpc
