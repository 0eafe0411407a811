#include "node/net/http2/server_loop.h"

#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>

#include "node/base/assert.h"
#include "node/port/thread_name.h"

namespace aspen::net::http2 {
namespace {

constexpr std::size_t read_bytes = 128 * 1024;
constexpr int events_per_turn_max = 256;
// After the drain, until the last clients have read that their calls were cancelled.
constexpr Duration last_words_time = std::chrono::milliseconds(250);
constexpr Duration look_interval_min = std::chrono::milliseconds(10);

tl::unexpected<Error> out_of_files() {
  return fail(Code::unavailable, "http2: out of file descriptors",
              static_cast<std::uint64_t>(errno));
}

}  // namespace

Result<std::unique_ptr<ServerLoop>> ServerLoop::start(const Parts& parts) {
  tcp::File epoll(::epoll_create1(EPOLL_CLOEXEC));
  if (!epoll.open()) return out_of_files();
  tcp::File event(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
  if (!event.open()) return out_of_files();
  // Told of each time that it is written to; nobody needs to read it.
  epoll_event told{EPOLLIN | EPOLLET, {.ptr = nullptr}};
  const int added = ::epoll_ctl(epoll.get(), EPOLL_CTL_ADD, event.get(), &told);
  ASPEN_ASSERT(added == 0);
  return std::unique_ptr<ServerLoop>(new ServerLoop(parts, std::move(epoll), std::move(event)));
}

ServerLoop::ServerLoop(const Parts& parts, tcp::File epoll, tcp::File event)
    : parts_(parts),
      epoll_(std::move(epoll)),
      event_(std::move(event)),
      calls_{*this, parts.held_bytes_max},
      house_{parts.methods, calls_, parts.log},
      now_(parts.clock.now()),
      space_(read_bytes),
      thread_([this] { run(); }) {}

ServerLoop::~ServerLoop() {
  stop(Duration::zero());
}

// ---- any thread

template <class Put>
void ServerLoop::put(const Put& put) {
  bool wake = false;
  {
    const std::lock_guard lock(mutex_);
    put(mail_);
    wake = std::exchange(asleep_, false);
  }
  if (!wake) return;
  const std::uint64_t one = 1;
  const ssize_t written = ::write(event_.get(), &one, sizeof(one));
  ASPEN_ASSERT(written == sizeof(one));
}

void ServerLoop::post(Deed deed) {
  put([deed](Mail& mail) { mail.deeds.push_back(deed); });
}

void ServerLoop::serve(tcp::File connection, Wire wire) {
  put([&connection, wire](Mail& mail) { mail.newcomers.push_back({std::move(connection), wire}); });
}

void ServerLoop::dismiss_all(Duration after) {
  const Instant at = parts_.clock.now() + after;
  put([at](Mail& mail) { mail.dismiss_at = at; });
}

void ServerLoop::stop(Duration drain) {
  if (!thread_.joinable()) return;
  const Instant end = parts_.clock.now() + drain;
  put([end](Mail& mail) { mail.stop_at = end; });
  thread_.join();
}

// ---- the thread

void ServerLoop::run() {
  name_this_thread("clients");
  while (!done()) {
    wait_and_read();
    take_mail();
    write_all();
    look_at_time();
  }
}

bool ServerLoop::done() const noexcept {
  return stop_at_ && connections_.empty() && calls_.open == 0;
}

void ServerLoop::wait_and_read() {
  std::array<epoll_event, events_per_turn_max> events;
  const int told = ::epoll_wait(epoll_.get(), events.data(), events_per_turn_max, sleep_ms());
  ASPEN_ASSERT(told >= 0 || errno == EINTR);
  now_ = parts_.clock.now();
  {
    const std::lock_guard lock(mutex_);
    asleep_ = false;
  }
  for (int i = 0; i < told; ++i) {
    auto* connection = static_cast<Connection*>(events[static_cast<std::size_t>(i)].data.ptr);
    if (connection == nullptr) continue;
    if ((events[static_cast<std::size_t>(i)].events & EPOLLOUT) != 0) {
      connection->wait();
    } else {
      connection->on_readable(space_, now_);
      settle(*connection);
    }
  }
}

// How long to sleep at most; from here on who brings something wakes the thread.
int ServerLoop::sleep_ms() {
  constexpr std::int64_t ms = 1'000'000;
  constexpr std::int64_t longest_ms = 3'600'000;
  if (!house_.waiting.empty()) return 0;
  std::int64_t left_ms = -1;
  Instant first = times_.empty() ? Instant::never() : times_.begin()->first;
  if (dismiss_at_) first = std::min(first, *dismiss_at_);
  if (stop_at_) first = std::min(first, cancelled_ ? *stop_at_ + last_words_time : *stop_at_);
  if (first != Instant::never()) {
    left_ms = std::clamp<std::int64_t>(((first - now_).count() + ms - 1) / ms, 0, longest_ms);
  }
  const std::lock_guard lock(mutex_);
  if (!mail_.empty() || (mail_.stop_at && !stop_at_)) return 0;
  asleep_ = true;
  return static_cast<int>(left_ms);
}

void ServerLoop::take_mail() {
  std::optional<Instant> stop_at;
  {
    const std::lock_guard lock(mutex_);
    std::swap(mail_.deeds, taken_.deeds);
    std::swap(mail_.newcomers, taken_.newcomers);
    if (mail_.dismiss_at) dismiss_at_ = std::exchange(mail_.dismiss_at, std::nullopt);
    stop_at = mail_.stop_at;
  }
  for (Newcomer& newcomer : taken_.newcomers) welcome(std::move(newcomer));
  for (const Deed& deed : taken_.deeds) deed.call->perform(deed.kind);
  taken_.newcomers.clear();
  taken_.deeds.clear();
  if (!stop_at || stop_at_) return;
  stop_at_ = stop_at;
  dismiss_all();
}

void ServerLoop::welcome(Newcomer&& newcomer) {
  if (stop_at_) return;
  tls::SslPtr ssl;
  if (newcomer.wire == Wire::as_port && parts_.tls != nullptr) ssl = parts_.tls->accept();
  auto made = std::make_unique<Connection>(std::move(newcomer.file), std::move(ssl), house_, now_);
  Connection* connection = made.get();
  connection->notes.events = connection->events();
  epoll_event told{connection->notes.events, {.ptr = connection}};
  // Without memory for it in the system the client is turned away.
  if (::epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, connection->file(), &told) != 0) return;
  connections_.emplace(connection, std::move(made));
  settle(*connection);
}

void ServerLoop::write_all() {
  std::swap(house_.waiting, writing_);
  for (Connection* connection : writing_) {
    connection->flush(now_);
    settle(*connection);
  }
  writing_.clear();
}

// What was done may have changed what the connection waits for, and until when.
void ServerLoop::settle(Connection& connection) {
  if (connection.over()) {
    // Seen to when nobody refers to it any more.
    times_.erase({connection.notes.due, &connection});
    connection.notes.due = Instant{0};
    times_.insert({connection.notes.due, &connection});
    return;
  }
  if (connection.events() != connection.notes.events) {
    connection.notes.events = connection.events();
    epoll_event told{connection.notes.events, {.ptr = &connection}};
    const int changed = ::epoll_ctl(epoll_.get(), EPOLL_CTL_MOD, connection.file(), &told);
    ASPEN_ASSERT(changed == 0);
  }
  // A later time is found out when the earlier one comes.
  const Instant due = std::max(connection.due(), now_ + look_interval_min);
  if (due >= connection.notes.due) return;
  times_.erase({connection.notes.due, &connection});
  connection.notes.due = due;
  times_.insert({due, &connection});
}

void ServerLoop::look_at_time() {
  while (!times_.empty() && times_.begin()->first <= now_) {
    Connection* connection = times_.begin()->second;
    times_.erase(times_.begin());
    connection->notes.due = Instant::never();
    if (!connection->over()) connection->on_time(now_);
    if (!connection->over()) {
      settle(*connection);
      continue;
    }
    std::erase(house_.waiting, connection);
    connections_.erase(connection);
  }
  if (dismiss_at_ && now_ >= *dismiss_at_) {
    dismiss_at_.reset();
    dismiss_all();
  }
  if (!stop_at_ || now_ < *stop_at_) return;
  if (!std::exchange(cancelled_, true)) {
    for (const auto& [connection, _] : connections_) connection->cancel_all();
  } else if (now_ >= *stop_at_ + last_words_time) {
    house_.waiting.clear();
    times_.clear();
    connections_.clear();
  }
}

void ServerLoop::dismiss_all() {
  for (const auto& [connection, _] : connections_) {
    if (!stop_at_ && !connection->speaks()) continue;  // it has just come
    connection->go_away();
    settle(*connection);
  }
}

}  // namespace aspen::net::http2
