#include "node/net/http/http_connection.h"

#include <poll.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <utility>

#include "node/base/assert.h"

namespace aspen::net {

namespace {

// For the client to close after it has read the answer.
constexpr std::chrono::seconds leaving_time(1);

}  // namespace

HttpConnection::HttpConnection(tcp::File file, Time now)
    : file_(std::move(file)), deadline_(now + http_request_time) {
  ASPEN_ASSERT(file_.open());
}

short HttpConnection::events() const noexcept {
  if (state_ == State::answering) return POLLOUT;
  return state_ == State::waiting ? short{0} : short{POLLIN};
}

void HttpConnection::on_ready(Time now) {
  switch (state_) {
    case State::reading:
      return read(now);
    case State::answering:
      return write(now);
    case State::leaving:
      return discard();
    case State::waiting:  // the client has hung up
      state_ = State::over;
      return;
    case State::over:
      return;
  }
}

void HttpConnection::on_deadline(Time now) {
  const bool amid_request = state_ == State::reading && !reader_.empty();
  if (!amid_request) {
    state_ = State::over;
    return;
  }
  answer({408, "text/plain; charset=utf-8", "timed out reading the request\n"}, now);
}

void HttpConnection::read(Time now) {
  std::array<char, 4096> space;
  const ssize_t bytes = ::recv(file_.get(), space.data(), space.size(), 0);
  if (bytes < 0 && (errno == EAGAIN || errno == EINTR)) return;
  if (bytes <= 0) {
    state_ = State::over;
    return;
  }
  const auto read = reader_.take({space.data(), static_cast<std::size_t>(bytes)});
  if (read == RequestReader::State::refused) return answer(reader_.refusal(), now);
  if (read != RequestReader::State::whole) return;
  state_ = State::waiting;
  deadline_ = now + http_answer_time;
}

void HttpConnection::answer(const HttpResponse& response, Time now) {
  ASPEN_ASSERT(state_ == State::waiting || state_ == State::reading);
  const bool head = state_ == State::waiting && reader_.request().method == "HEAD";
  answer_ = response_text(response, head ? BodySent::no : BodySent::yes);
  state_ = State::answering;
  deadline_ = now + http_answer_time;
  write(now);
}

void HttpConnection::write(Time now) {
  ASPEN_ASSERT(sent_bytes_ < answer_.size());
  const ssize_t bytes =
      ::send(file_.get(), answer_.data() + sent_bytes_, answer_.size() - sent_bytes_, MSG_NOSIGNAL);
  if (bytes < 0 && (errno == EAGAIN || errno == EINTR)) return;
  if (bytes < 0) {
    state_ = State::over;
    return;
  }
  sent_bytes_ += static_cast<std::size_t>(bytes);
  if (sent_bytes_ < answer_.size()) return;
  // Closed with bytes unread, such as those of a body, it would take the answer back on its way.
  ::shutdown(file_.get(), SHUT_WR);
  state_ = State::leaving;
  deadline_ = now + leaving_time;
}

void HttpConnection::discard() {
  std::array<char, 4096> space;
  const ssize_t bytes = ::recv(file_.get(), space.data(), space.size(), 0);
  if (bytes == 0 || (bytes < 0 && errno != EAGAIN && errno != EINTR)) state_ = State::over;
}

}  // namespace aspen::net
