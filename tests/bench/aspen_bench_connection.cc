#include "tests/bench/aspen_bench_connection.h"

#include <netdb.h>
#include <netinet/tcp.h>
#include <nghttp2/nghttp2.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <map>
#include <utility>

#include "node/base/assert.h"

namespace aspen::bench {
namespace {

constexpr std::size_t frame_head_bytes = 5;  // of a gRPC message
constexpr std::int32_t window_bytes = 64 * 1024 * 1024;
constexpr std::size_t large_response_bytes = 64 * 1024;
constexpr std::uint64_t alarm_event = UINT64_MAX;  // other events carry the index of a connection

struct Call {
  Caller* caller = nullptr;
  CallKind kind = CallKind::unary;
  bool cancelled = false;
  std::string request;
  std::size_t sent = 0;
  std::string answer;
  CallEnd end;
};

nghttp2_nv field(std::string_view name, std::string_view value) {
  const auto bytes = [](std::string_view text) {
    return reinterpret_cast<std::uint8_t*>(const_cast<char*>(text.data()));
  };
  return {bytes(name), bytes(value), name.size(), value.size(),
          NGHTTP2_NV_FLAG_NO_COPY_NAME | NGHTTP2_NV_FLAG_NO_COPY_VALUE};
}

std::string framed(std::string_view message) {
  std::string text(frame_head_bytes, '\0');
  for (std::size_t i = 0; i < 4; ++i) {
    text[4 - i] = static_cast<char>(message.size() >> (8 * i) & 0xff);
  }
  return text.append(message);
}

// The size of the first message in `data`, with its prefix; 0 if the prefix is incomplete.
std::size_t frame_bytes(std::string_view data) {
  if (data.size() < frame_head_bytes) return 0;
  std::size_t size = 0;
  for (const char byte : data.substr(1, 4)) size = size << 8 | static_cast<std::uint8_t>(byte);
  return frame_head_bytes + size;
}

// Delivers the complete messages of a stream. False if the caller cancels it.
bool deliver_messages(Call& call) {
  std::string_view rest = call.answer;
  for (std::size_t size = 0; (size = frame_bytes(rest)) != 0 && size <= rest.size();) {
    if (!call.caller->on_message(rest.substr(0, size).substr(frame_head_bytes))) return false;
    rest.remove_prefix(size);
  }
  call.answer.erase(0, call.answer.size() - rest.size());
  return true;
}

int connected_socket(const std::string& endpoint) {
  const std::size_t colon = endpoint.rfind(':');
  if (colon == std::string::npos) return -1;
  std::string host = endpoint.substr(0, colon);
  if (host.size() > 2 && host.front() == '[') host = host.substr(1, host.size() - 2);
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (::getaddrinfo(host.c_str(), endpoint.c_str() + colon + 1, &hints, &found) != 0) return -1;
  int fd = -1;
  for (const addrinfo* at = found; at != nullptr && fd < 0; at = at->ai_next) {
    fd = ::socket(at->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0 || ::connect(fd, at->ai_addr, at->ai_addrlen) == 0) continue;
    ::close(fd);
    fd = -1;
  }
  ::freeaddrinfo(found);
  const int on = 1;
  if (fd >= 0) ::setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  return fd;
}

}  // namespace

struct LoadConnection::Session {
  int fd = -1;
  std::string authority;
  nghttp2_session* http2 = nullptr;
  std::string unsent;
  std::string spare;  // reused for large responses, which would otherwise cost page faults
  std::map<Call*, std::unique_ptr<Call>> open;  // those who wait
  bool lost = false;

  ~Session() {
    nghttp2_session_del(http2);
    if (fd >= 0) ::close(fd);
  }

  static int on_header(nghttp2_session* http2, const nghttp2_frame* frame, const std::uint8_t* name,
                       std::size_t name_bytes, const std::uint8_t* value, std::size_t value_bytes,
                       std::uint8_t, void*) {
    auto* call =
        static_cast<Call*>(nghttp2_session_get_stream_user_data(http2, frame->hd.stream_id));
    if (call == nullptr) return 0;
    const std::string_view field_name(reinterpret_cast<const char*>(name), name_bytes);
    const std::string text(reinterpret_cast<const char*>(value), value_bytes);
    if (field_name == "grpc-status") call->end.status = std::atoi(text.c_str());
    if (field_name == "grpc-message") call->end.text = text;
    return 0;
  }

  static int on_data(nghttp2_session* http2, std::uint8_t, std::int32_t stream,
                     const std::uint8_t* data, std::size_t size, void* self) {
    auto* call = static_cast<Call*>(nghttp2_session_get_stream_user_data(http2, stream));
    if (call == nullptr || call->cancelled) return 0;
    const std::string_view chunk(reinterpret_cast<const char*>(data), size);
    if (call->kind == CallKind::unary && call->answer.empty() &&
        frame_bytes(chunk) > large_response_bytes) {
      call->answer.swap(static_cast<Session*>(self)->spare);
      call->answer.clear();
      call->answer.reserve(frame_bytes(chunk));
    }
    call->answer.append(chunk);
    if (call->kind == CallKind::unary || deliver_messages(*call)) return 0;
    call->cancelled = true;
    call->end.status = 0;
    return nghttp2_submit_rst_stream(http2, NGHTTP2_FLAG_NONE, stream, NGHTTP2_CANCEL);
  }

  static int on_close(nghttp2_session* http2, std::int32_t stream, std::uint32_t, void* self) {
    auto* call = static_cast<Call*>(nghttp2_session_get_stream_user_data(http2, stream));
    if (call != nullptr) static_cast<Session*>(self)->finish(call);
    return 0;
  }

  static ssize_t on_send(nghttp2_session*, std::int32_t, std::uint8_t* out, std::size_t size,
                         std::uint32_t* flags, nghttp2_data_source* source, void*) {
    Call& call = *static_cast<Call*>(source->ptr);
    const std::size_t bytes = std::min(size, call.request.size() - call.sent);
    std::memcpy(out, call.request.data() + call.sent, bytes);
    call.sent += bytes;
    if (call.sent == call.request.size()) *flags |= NGHTTP2_DATA_FLAG_EOF;
    if (call.kind == CallKind::stream) *flags |= NGHTTP2_DATA_FLAG_NO_END_STREAM;
    return static_cast<ssize_t>(bytes);
  }

  void finish(Call* call) {
    const auto owned = open.extract(call);
    ASPEN_ASSERT(!owned.empty());
    if (call->answer.size() >= frame_head_bytes) {
      call->end.message = std::string_view(call->answer).substr(frame_head_bytes);
    }
    call->caller->on_answer(call->end);
    if (call->answer.capacity() > spare.capacity()) spare.swap(call->answer);
  }

  // Who hears of it may call again, and hears the same.
  void lose() {
    lost = true;
    while (!open.empty()) {
      Call* const call = open.begin()->first;
      call->end = {CallEnd::connection_lost, "the connection was lost", {}};
      finish(call);
    }
  }

  bool start() {
    nghttp2_session_callbacks* callbacks = nullptr;
    if (nghttp2_session_callbacks_new(&callbacks) != 0) return false;
    nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_close);
    const int made = nghttp2_session_client_new(&http2, callbacks, this);
    nghttp2_session_callbacks_del(callbacks);
    const std::array<nghttp2_settings_entry, 2> settings{
        {{NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, window_bytes}, {NGHTTP2_SETTINGS_ENABLE_PUSH, 0}}};
    return made == 0 &&
           nghttp2_submit_settings(http2, NGHTTP2_FLAG_NONE, settings.data(), settings.size()) ==
               0 &&
           nghttp2_session_set_local_window_size(http2, NGHTTP2_FLAG_NONE, 0, window_bytes) == 0;
  }
};

LoadConnection::LoadConnection(std::unique_ptr<Session> session) : session_(std::move(session)) {}
LoadConnection::~LoadConnection() = default;

tl::expected<std::unique_ptr<LoadConnection>, std::string> LoadConnection::open(
    const std::string& endpoint) {
  auto session = std::make_unique<Session>();
  session->fd = connected_socket(endpoint);
  session->authority = endpoint;
  if (session->fd < 0 || !session->start()) return tl::unexpected("cannot connect to " + endpoint);
  auto connection = std::make_unique<LoadConnection>(std::move(session));
  connection->flush();
  return connection;
}

int LoadConnection::descriptor() const noexcept {
  return session_->fd;
}

bool LoadConnection::has_unsent() const noexcept {
  return !session_->unsent.empty();
}

bool LoadConnection::lost() const noexcept {
  return session_->lost;
}

void LoadConnection::call(const char* path, std::string_view request, Caller& caller,
                          CallKind kind) {
  Session& session = *session_;
  auto call = std::make_unique<Call>();
  call->caller = &caller;
  call->kind = kind;
  call->request = framed(request);
  static const char* const variable = std::getenv("ASPEN_TOKEN");
  const std::string_view token = variable == nullptr ? "" : variable;
  const std::array<nghttp2_nv, 8> head{field(":method", "POST"),
                                       field(":scheme", "http"),
                                       field(":path", path),
                                       field(":authority", session.authority),
                                       field("te", "trailers"),
                                       field("content-type", "application/grpc"),
                                       field("user-agent", "aspen-bench"),
                                       field("token", token)};
  nghttp2_data_provider body{};
  body.source.ptr = call.get();
  body.read_callback = Session::on_send;
  const std::int32_t stream =
      session.lost
          ? -1
          : nghttp2_submit_request(session.http2, nullptr, head.data(),
                                   head.size() - (token.empty() ? 1 : 0), &body, call.get());
  if (stream < 0) {
    caller.on_answer({CallEnd::connection_lost, "the connection was lost", {}});
    return;
  }
  Call* const key = call.get();
  session.open.emplace(key, std::move(call));
}

void LoadConnection::read() {
  std::array<std::uint8_t, 64 * 1024> bytes;
  const ssize_t got = ::recv(session_->fd, bytes.data(), bytes.size(), MSG_DONTWAIT);
  if (got < 0 && (errno == EAGAIN || errno == EINTR)) return;
  const bool fine = got > 0 && nghttp2_session_mem_recv(session_->http2, bytes.data(),
                                                        static_cast<std::size_t>(got)) == got;
  if (!fine) session_->lose();
}

void LoadConnection::flush() {
  Session& session = *session_;
  if (session.lost) return;
  const std::uint8_t* bytes = nullptr;
  for (ssize_t size = 0; (size = nghttp2_session_mem_send(session.http2, &bytes)) > 0;) {
    session.unsent.append(reinterpret_cast<const char*>(bytes), static_cast<std::size_t>(size));
  }
  if (session.unsent.empty()) return;
  const ssize_t sent =
      ::send(session.fd, session.unsent.data(), session.unsent.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
  if (sent < 0 && errno != EAGAIN && errno != EINTR) return session.lose();
  if (sent > 0) session.unsent.erase(0, static_cast<std::size_t>(sent));
}

ConnectionPool::ConnectionPool(std::vector<std::string> endpoints)
    : endpoints_(std::move(endpoints)),
      epoll_(::epoll_create1(EPOLL_CLOEXEC)),
      alarm_(::timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC)) {
  epoll_event event{EPOLLIN, {.u64 = alarm_event}};
  ::epoll_ctl(epoll_, EPOLL_CTL_ADD, alarm_, &event);
}

ConnectionPool::~ConnectionPool() {
  ::close(alarm_);
  ::close(epoll_);
}

tl::expected<void, std::string> ConnectionPool::open(std::size_t count) {
  connections_.resize(count);
  for (std::size_t i = 0; i < count; ++i) {
    if (auto opened = open_one(i); !opened) return opened;
  }
  return {};
}

tl::expected<void, std::string> ConnectionPool::open_one(std::size_t index) {
  auto opened = LoadConnection::open(endpoints_[index % endpoints_.size()]);
  if (!opened) return tl::unexpected(opened.error());
  connections_[index] = std::move(*opened);
  epoll_event event{};
  event.events = EPOLLIN;
  event.data.u64 = index;
  ::epoll_ctl(epoll_, EPOLL_CTL_ADD, connections_[index]->descriptor(), &event);
  return {};
}

LoadConnection& ConnectionPool::of(std::size_t client) {
  const std::size_t index = client % connections_.size();
  // If the server is down, the old connection stays and fails the call.
  if (connections_[index]->lost()) (void)open_one(index);
  return *connections_[index];
}

void ConnectionPool::at(std::chrono::steady_clock::time_point time, std::function<void()> task) {
  timers_.emplace(time, std::move(task));
}

void ConnectionPool::after(Duration delay, std::function<void()> task) {
  at(std::chrono::steady_clock::now() + delay, std::move(task));
}

// Setting a timerfd also clears its readiness, and the time zero disarms it.
void ConnectionPool::set_alarm() {
  const auto time = timers_.empty() ? decltype(alarm_time_){} : timers_.begin()->first;
  if (time == std::exchange(alarm_time_, time)) return;
  const std::int64_t ns = time.time_since_epoch() / std::chrono::nanoseconds(1);
  const itimerspec setting{{}, {ns / 1'000'000'000, ns % 1'000'000'000}};
  ::timerfd_settime(alarm_, TFD_TIMER_ABSTIME, &setting, nullptr);
}

void ConnectionPool::poll() {
  using std::chrono::milliseconds;
  using std::chrono::steady_clock;
  milliseconds timeout(100);
  for (const auto& connection : connections_) {
    connection->flush();
    if (connection->has_unsent()) timeout = milliseconds(1);
  }
  set_alarm();
  std::array<epoll_event, 64> events;
  const int found =
      ::epoll_wait(epoll_, events.data(), events.size(), static_cast<int>(timeout.count()));
  for (int i = 0; i < found; ++i) {
    const std::uint64_t source = events[static_cast<std::size_t>(i)].data.u64;
    if (source != alarm_event) connections_[source]->read();
  }
  while (!timers_.empty() && timers_.begin()->first <= steady_clock::now()) {
    timers_.extract(timers_.begin()).mapped()();
  }
}

}  // namespace aspen::bench
