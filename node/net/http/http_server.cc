#include "node/net/http/http_server.h"

#include <poll.h>
#include <sys/eventfd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <map>
#include <thread>
#include <utility>

#include "node/base/assert.h"
#include "node/net/http/http_connection.h"
#include "node/net/http/page_maker.h"
#include "node/net/tcp/acceptor.h"
#include "node/port/thread_name.h"

namespace aspen::net {

using Time = HttpConnection::Time;

class HttpServer::Loop {
 public:
  Loop(std::vector<tcp::Acceptor> acceptors, tcp::File event, PageSources sources)
      : acceptors_(std::move(acceptors)),
        event_(std::move(event)),
        sources_(std::move(sources)),
        maker_(sources_, [this] { wake(); }),
        thread_([this] { run(); }) {}
  ~Loop() {
    stopping_ = true;
    wake();
    thread_.join();
  }
  Loop(const Loop&) = delete;
  Loop& operator=(const Loop&) = delete;

  std::vector<std::uint16_t> ports;

 private:
  void wake() noexcept {
    const std::uint64_t one = 1;
    // Full means that a wake is pending already.
    static_cast<void>(!::write(event_.get(), &one, sizeof(one)));
  }
  void run();
  [[nodiscard]] int wait_ms(Time now) const;
  void accept(tcp::Acceptor& acceptor, Time now);
  void serve(std::uint64_t number, Time now);
  void collect(Time now);
  void end_overdue(Time now);

  std::vector<tcp::Acceptor> acceptors_;
  tcp::File event_;
  PageSources sources_;
  std::map<std::uint64_t, HttpConnection> connections_;  // by age
  std::uint64_t next_number_ = 0;
  std::vector<pollfd> polled_;
  std::atomic<bool> stopping_{false};
  PageMaker maker_;
  std::thread thread_;  // last: it uses the others
};

// Up to the earliest deadline; without connections there is none.
int HttpServer::Loop::wait_ms(Time now) const {
  if (connections_.empty()) return -1;
  Time earliest = Time::max();
  for (const auto& [number, connection] : connections_) {
    earliest = std::min(earliest, connection.deadline());
  }
  const auto wait = std::chrono::ceil<std::chrono::milliseconds>(earliest - now);
  return static_cast<int>(std::max<std::int64_t>(wait.count(), 0));
}

void HttpServer::Loop::run() {
  name_this_thread("http");
  std::vector<std::uint64_t> numbers;
  while (!stopping_) {
    polled_.clear();
    numbers.clear();
    polled_.push_back({event_.get(), POLLIN, 0});
    for (const tcp::Acceptor& acceptor : acceptors_) {
      polled_.push_back({acceptor.file(), POLLIN, 0});
    }
    for (const auto& [number, connection] : connections_) {
      polled_.push_back({connection.file(), connection.events(), 0});
      numbers.push_back(number);
    }
    const int told =
        ::poll(polled_.data(), polled_.size(), wait_ms(std::chrono::steady_clock::now()));
    ASPEN_ASSERT(told >= 0 || errno == EINTR || errno == ENOMEM);
    if (told < 0) continue;
    const Time now = std::chrono::steady_clock::now();
    if (polled_[0].revents != 0) collect(now);
    const std::size_t first = 1 + acceptors_.size();
    for (std::size_t i = first; i < polled_.size(); ++i) {
      if (polled_[i].revents != 0) serve(numbers[i - first], now);
    }
    end_overdue(now);
    for (std::size_t i = 1; i < first; ++i) {
      if (polled_[i].revents != 0) accept(acceptors_[i - 1], now);
    }
  }
}

// Whoever connects and says nothing gives way to newer ones: a real request is answered in
// milliseconds.
void HttpServer::Loop::accept(tcp::Acceptor& acceptor, Time now) {
  for (std::size_t i = 0; i < http_connections_max; ++i) {
    std::optional<tcp::Connection> accepted = acceptor.next();
    if (!accepted) return;
    if (connections_.size() >= http_connections_max) {
      connections_.erase(connections_.begin());
    }
    const std::uint64_t number = next_number_++;
    connections_.emplace(number, HttpConnection(std::move(accepted->file), now));
    // The request has come with the connection as a rule.
    serve(number, now);
  }
}

void HttpServer::Loop::serve(std::uint64_t number, Time now) {
  HttpConnection& connection = connections_.at(number);
  const bool was_reading = connection.state() == HttpConnection::State::reading;
  connection.on_ready(now);
  if (connection.state() == HttpConnection::State::over) {
    connections_.erase(number);
    return;
  }
  if (!was_reading || connection.state() != HttpConnection::State::waiting) return;
  const HttpRequest request = connection.request();
  if (takes_long(request.path)) return maker_.ask(number, request);
  connection.answer(page(request, sources_), now);
}

void HttpServer::Loop::collect(Time now) {
  std::uint64_t wakes = 0;
  static_cast<void>(!::read(event_.get(), &wakes, sizeof(wakes)));
  for (const PageMaker::Made& made : maker_.collect()) {
    const auto found = connections_.find(made.connection);
    // Its client may have left.
    if (found != connections_.end()) found->second.answer(made.response, now);
  }
}

void HttpServer::Loop::end_overdue(Time now) {
  for (auto& [number, connection] : connections_) {
    if (now >= connection.deadline()) connection.on_deadline(now);
  }
  std::erase_if(connections_, [](const auto& entry) {
    return entry.second.state() == HttpConnection::State::over;
  });
}

Result<std::unique_ptr<HttpServer>> HttpServer::start(const std::vector<std::string>& listen,
                                                      PageSources sources,
                                                      tcp::Admission* admission) {
  if (listen.empty()) {
    return fail(Code::invalid_argument, "an HTTP listen address is required, as host:port");
  }
  std::vector<tcp::Acceptor> acceptors;
  std::vector<std::uint16_t> ports;
  for (const std::string& address : listen) {
    const Result<tcp::HostPort> parts = tcp::split_address(address);
    if (!parts) return tl::unexpected(parts.error());
    Result<std::vector<tcp::Acceptor>> opened = tcp::listen_at(*parts, admission);
    if (!opened) return tl::unexpected(opened.error());
    ports.push_back(opened->front().port());
    std::ranges::move(*opened, std::back_inserter(acceptors));
  }
  tcp::File event(::eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC));
  if (!event.open()) {
    return fail(Code::unavailable, "http: eventfd", static_cast<std::uint64_t>(errno));
  }
  auto loop = std::make_unique<Loop>(std::move(acceptors), std::move(event), std::move(sources));
  loop->ports = std::move(ports);
  return std::unique_ptr<HttpServer>(new HttpServer(std::move(loop)));
}

HttpServer::HttpServer(std::unique_ptr<Loop> loop) : loop_(std::move(loop)) {}

HttpServer::~HttpServer() = default;

const std::vector<std::uint16_t>& HttpServer::listening_ports() const {
  return loop_->ports;
}

}  // namespace aspen::net
