#include "node/net/http/request_reader.h"

#include <boost/asio/buffer.hpp>
#include <boost/beast/http/empty_body.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/status.hpp>
#include <utility>

#include "node/base/assert.h"
#include "node/base/limits.h"

namespace aspen::net {

namespace http = boost::beast::http;

struct RequestReader::Parser {
  http::request_parser<http::empty_body> of;
};

RequestReader::RequestReader() : parser_(std::make_unique<Parser>()) {
  parser_->of.header_limit(static_cast<std::uint32_t>(http_request_bytes_max));
}

RequestReader::~RequestReader() = default;
RequestReader::RequestReader(RequestReader&&) noexcept = default;
RequestReader& RequestReader::operator=(RequestReader&&) noexcept = default;

RequestReader::State RequestReader::take(std::string_view bytes) {
  ASPEN_ASSERT(!parser_->of.is_header_done());
  received_ += bytes.size();
  unread_.append(bytes);
  while (!parser_->of.is_header_done()) {
    boost::system::error_code error;
    const std::size_t used = parser_->of.put(boost::asio::buffer(unread_), error);
    unread_.erase(0, used);
    if (parser_->of.is_header_done()) break;
    if (error == http::error::header_limit || received_ > http_request_bytes_max) {
      return refuse(
          431, "the request is longer than " + std::to_string(http_request_bytes_max) + " bytes\n");
    }
    if (error == http::error::need_more || (!error && used == 0)) return State::incomplete;
    if (error) return refuse(400, "this port speaks plain HTTP: " + error.message() + "\n");
  }
  return finish();
}

RequestReader::State RequestReader::finish() {
  const auto& head = parser_->of.get();
  method_ = std::string(head.method_string());
  const std::string target(head.target());
  const std::size_t mark = target.find('?');
  path_ = path_of(target);
  if (mark != std::string::npos) {
    query_ = target.substr(mark + 1, limits::http_query_bytes_max);
  }
  return State::whole;
}

RequestReader::State RequestReader::refuse(int status, std::string why) {
  refusal_ = {status, "text/plain; charset=utf-8", std::move(why)};
  return State::refused;
}

HttpRequest RequestReader::request() const {
  ASPEN_ASSERT(!method_.empty());
  return {method_, path_, query_};
}

std::string response_text(const HttpResponse& response, BodySent body) {
  const auto reason =
      http::obsolete_reason(http::int_to_status(static_cast<unsigned int>(response.status)));
  std::string text = "HTTP/1.1 " + std::to_string(response.status) + " ";
  text.append(reason.data(), reason.size());
  text.append("\r\nContent-Type: ").append(response.content_type);
  text.append("\r\nContent-Length: ").append(std::to_string(response.body.size()));
  text.append("\r\nCache-Control: no-store\r\nConnection: close\r\n\r\n");
  if (body == BodySent::yes) text.append(response.body);
  return text;
}

}  // namespace aspen::net
