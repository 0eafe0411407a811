#include "node/api/rpc/json_status.h"

#include <nlohmann/json.hpp>

#include "node/net/http/http1_parser.h"

namespace aspen::rpc {
namespace {

using Json = nlohmann::ordered_json;

std::string text_of(const Json& json) {
  return json.dump(-1, ' ', false, Json::error_handler_t::replace);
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
  const auto code = static_cast<unsigned>(status.code);
  return text_of(Json{{"error", status.text}, {"code", code}, {"message", status.text}});
}

std::string stream_error_json(const Status& status) {
  const auto code = static_cast<unsigned>(status.code);
  const int http_code = http_status(status.code);
  const Json error{{"grpc_code", code},
                   {"http_code", http_code},
                   {"http_status", net::http::reason_phrase(http_code)},
                   {"code", code},
                   {"message", status.text}};
  return text_of(Json{{"error", error}}) + "\n";
}

}  // namespace aspen::rpc
