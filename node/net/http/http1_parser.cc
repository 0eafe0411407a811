#include "node/net/http/http1_parser.h"

#include <boost/asio/buffer.hpp>
#include <boost/beast/http/basic_parser.hpp>
#include <boost/beast/http/status.hpp>
#include <limits>
#include <utility>

#include "node/base/assert.h"
#include "node/base/text.h"

namespace aspen::net::http {

namespace beast = boost::beast::http;
using boost::beast::string_view;
using boost::system::error_code;

namespace {

std::string_view std_view(string_view text) {
  return {text.data(), text.size()};
}

}  // namespace

struct Http1Parser::Parser final : beast::basic_parser<true> {
  void on_request_impl(beast::verb, string_view method, string_view target, int minor,
                       error_code&) override {
    head.add(":method", std_view(method));
    head.add(":path", std_view(target));
    version = minor;
  }
  void on_response_impl(int, string_view, int, error_code&) override {}
  void on_field_impl(beast::field, string_view name, string_view value, error_code&) override {
    head.add(lower_case({name.data(), name.size()}), std_view(value));
  }
  void on_header_impl(error_code&) override {}
  void on_body_init_impl(const boost::optional<std::uint64_t>&, error_code&) override {}
  std::size_t on_body_impl(string_view part, error_code&) override { return take(part); }
  void on_chunk_header_impl(std::uint64_t, string_view, error_code&) override {}
  std::size_t on_chunk_body_impl(std::uint64_t, string_view part, error_code&) override {
    return take(part);
  }
  void on_finish_impl(error_code&) override {}

  std::size_t take(string_view part) {
    body.append(part.data(), part.size());
    return part.size();
  }

  Headers head;
  std::string body;
  int version = 0;  // 10 or 11
};

Http1Parser::Http1Parser() : parser_(std::make_unique<Parser>()) {
  parser_->header_limit(static_cast<std::uint32_t>(headers_bytes_max));
  parser_->body_limit(std::numeric_limits<std::uint64_t>::max());  // its owner bounds it
}

Http1Parser::~Http1Parser() = default;
Http1Parser::Http1Parser(Http1Parser&&) noexcept = default;
Http1Parser& Http1Parser::operator=(Http1Parser&&) noexcept = default;

Http1Parser::State Http1Parser::read(std::string& bytes) {
  ASPEN_ASSERT(!parser_->is_done());
  // A chunk's size line with what must follow it. Beast aborts when it is asked again about a last
  // chunk of which it has seen less.
  constexpr std::size_t chunk_bytes_min = 5;
  if (awaits_more_ && state() == State::in_body && bytes.size() < chunk_bytes_min) return state();
  error_code error;
  std::size_t used = 1;
  std::size_t read = 0;
  while (!error && used > 0 && read < bytes.size() && !parser_->is_done()) {
    used = parser_->put(boost::asio::const_buffer(bytes.data() + read, bytes.size() - read), error);
    read += used;
  }
  bytes.erase(0, read);
  awaits_more_ = error == beast::error::need_more;
  if (error && !awaits_more_) {
    const bool large = error == beast::error::header_limit;
    refusal_ = {large ? 431 : 400, large ? "request headers exceed 16 KiB" : error.message()};
    return State::refused;
  }
  return state();
}

Http1Parser::State Http1Parser::state() const {
  if (parser_->is_done()) return State::whole;
  return parser_->is_header_done() ? State::in_body : State::in_head;
}

Headers Http1Parser::take_headers() {
  ASPEN_ASSERT(parser_->is_header_done());
  return std::exchange(parser_->head, {});
}

std::string Http1Parser::take_body() {
  return std::exchange(parser_->body, {});
}

bool Http1Parser::expects_continue() const {
  ASPEN_ASSERT(parser_->is_header_done());
  const std::string_view expected = parser_->head.find("expect").value_or("");
  return lower_case({expected.data(), expected.size()}) == "100-continue";
}

bool Http1Parser::keeps_alive() const {
  return parser_->keep_alive();
}

bool Http1Parser::supports_chunks() const {
  constexpr int http_1_1 = 11;
  return parser_->version >= http_1_1;
}

std::string reason_phrase(int status) {
  const auto phrase = beast::obsolete_reason(beast::int_to_status(static_cast<unsigned>(status)));
  return std::string(phrase.data(), phrase.size());
}

}  // namespace aspen::net::http
