#include "node/net/http/server.h"

#include <sys/epoll.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <iterator>
#include <list>
#include <mutex>
#include <optional>
#include <set>
#include <thread>
#include <utility>

#include "node/base/assert.h"
#include "node/net/http/connection.h"
#include "node/net/http/listen_address.h"
#include "node/net/http/tls_acceptor.h"
#include "node/net/tcp/acceptor.h"
#include "node/net/tcp/event_loop.h"
#include "node/port/thread_name.h"

namespace aspen::net::http {
namespace {

constexpr std::size_t read_buffer_bytes = 128 * 1024;
constexpr int accepts_per_turn_max = 64;
// After the grace period, for the last clients to read that their requests were cancelled.
constexpr Duration cancel_time = std::chrono::milliseconds(250);
constexpr Duration timer_interval_min = std::chrono::milliseconds(10);
constexpr Duration sleep_max = std::chrono::hours(1);

Result<std::vector<tcp::Acceptor>> acceptors_at(const ListenAddress& address,
                                                tcp::Admission* admission) {
  if (!address.unix_socket) {
    return tcp::split_address(address.place).and_then([admission](const tcp::HostPort& at) {
      return tcp::listen_at(at, admission);
    });
  }
  Result<tcp::Acceptor> acceptor =
      tcp::listen_at_path(address.place, admission, tcp::SocketUsers::by_umask);
  if (!acceptor) return tl::unexpected(acceptor.error());
  std::vector<tcp::Acceptor> one;
  one.push_back(std::move(*acceptor));
  return one;
}

struct ListenerTls {
  TlsAcceptor* acceptor = nullptr;  // null: plaintext
  bool optional = false;
};

}  // namespace

// Constant once the threads run.
struct Server::Common {
  std::optional<RejectionLog> log;
  std::vector<std::unique_ptr<Loop>> loops;  // the first has the listeners
  std::unique_ptr<TlsAcceptor> tls;          // it posts to the loops, so it ends before them
};

class Server::Loop final : public Executor {
 public:
  Loop(std::unique_ptr<tcp::EventLoop> events, Common& common, const Options& options,
       const Ports& ports)
      : events_(std::move(events)),
        common_(common),
        clock_(ports.clock),
        memory_(ports.memory),
        control_socket_(options.control_socket),
        state_{ports.router, *this, options.mode, options.held_bytes_max} {
    if (common.log) shared_.log = &*common.log;
    shared_.control_socket = control_socket_;
    shared_.keepalive = options.keepalive;
    if (!common.loops.empty()) state_.held_bytes = common.loops.front()->state_.held_bytes;
  }

  // Before start().
  [[nodiscard]] bool listen(tcp::Acceptor acceptor, ListenerTls with_tls) {
    acceptor.detect_dead_clients();
    const Listener& listener = listeners_.emplace_back(*this, std::move(acceptor), with_tls);
    return events_->watch(listener.acceptor.file(), EPOLLIN, listener.key);
  }
  void start() {
    shared_.tls = common_.tls.get();
    thread_ = std::thread([this] { run(); });
  }

  void post(std::function<void()> task) override;
  void drain_connections(Duration delay) {
    post([this, at = clock_.now() + delay] { drain_at_ = at; });
  }
  void close_revoked() {
    post([this] {
      for (Client& client : clients_) {
        client.end_if_revoked();
        update(client);
      }
    });
  }
  // Of the first loop. It tells the others, behind the last connection that it gave them.
  void stop_all(Duration grace) {
    if (!thread_.joinable()) return;
    post([this, at = clock_.now() + grace] {
      listeners_.clear();
      if (!control_socket_.empty()) ::unlink(control_socket_.c_str());
      for (const auto& loop : common_.loops) loop->post([&to = *loop, at] { to.begin_stop(at); });
    });
  }
  void join() {
    if (!thread_.joinable()) return;
    thread_.join();
    while (waking_ > 0) std::this_thread::yield();
  }

 private:
  struct Source : tcp::Source {
    explicit Source(Loop& owner) : loop(owner), key(owner.events_->add(*this)) {}
    ~Source() override { loop.events_->remove(key); }
    Source(const Source&) = delete;
    Source& operator=(const Source&) = delete;
    Loop& loop;
    const std::uint64_t key;
  };
  struct Listener final : Source {
    Listener(Loop& owner, tcp::Acceptor socket, ListenerTls with_tls)
        : Source(owner), acceptor(std::move(socket)), tls(with_tls) {}
    void on_events(std::uint32_t) override { loop.accept(*this); }
    tcp::Acceptor acceptor;
    const ListenerTls tls;
  };
  struct Client final : Source, Connection {
    Client(Loop& owner, tcp::File socket, tls::SslPtr ssl)
        : Source(owner), Connection(std::move(socket), std::move(ssl), owner.shared_, owner.now_) {}
    void on_events(std::uint32_t ready) override { loop.serve(*this, ready); }
    std::list<Client>::iterator position;
    std::uint32_t watched = events();
    Instant timer = Instant::never();
  };

  void run();
  [[nodiscard]] Duration prepare_to_sleep();
  void wake_up();
  void accept(Listener& listener);
  void adopt(tcp::File socket, ListenerTls tls);
  void serve(Client& client, std::uint32_t ready);
  void run_tasks();
  void flush();
  void flush_bulk();
  void run_timers();
  void charge_memory();
  void update(Client& client);
  void set_timer(Client& client, Instant at);
  void close(Client& client);
  void send_goaway();
  void begin_stop(Instant cancel_at);

  const std::unique_ptr<tcp::EventLoop> events_;
  const Common& common_;
  const Clock& clock_;
  MemoryBudget* const memory_;
  const std::string control_socket_;
  std::atomic<std::size_t> connections_{0};  // with those on their way here

  std::mutex mutex_;  // guards the next two
  std::vector<std::function<void()>> posted_;
  bool asleep_ = false;  // a post() has to wake the thread
  std::atomic<int> waking_{
      0};  // posts that still use the event loop, though their task may have run

  // The thread's own. Timers are kept here, not in the event loop, which scans all of its alarms.
  ServerState state_;
  Connection::Shared shared_{state_};
  Instant now_ = clock_.now();
  bool awake_ = false;  // wake_up() has run in this turn
  std::list<Listener> listeners_;
  std::list<Client> clients_;  // oldest first
  std::set<std::pair<Instant, Client*>> timers_;
  std::vector<char> buffer_ = std::vector<char>(read_buffer_bytes);
  std::vector<std::function<void()>> running_;
  std::vector<Connection*> flushing_;
  Instant drain_at_ = Instant::never();
  Instant cancel_at_ = Instant::never();
  Instant close_at_ = Instant::never();
  std::size_t charged_bytes_ = 0;  // to `memory_`
  bool stopping_ = false;
  std::thread thread_;
};

void Server::Loop::post(std::function<void()> task) {
  {
    const std::lock_guard lock(mutex_);
    posted_.push_back(std::move(task));
    if (!std::exchange(asleep_, false)) return;
    ++waking_;
  }
  // Outside of the lock, which is the first thing that the thread needs.
  events_->wake();
  --waking_;
}

void Server::Loop::run() {
  name_this_thread(state_.mode == Mode::api ? "clients" : "http");
  while (!stopping_ || !clients_.empty() || holds() > 0) {
    events_->wait(prepare_to_sleep());
    wake_up();
    run_tasks();
    flush();
    flush_bulk();
    run_timers();
    charge_memory();
  }
}

// Once in a turn and in steps, because all threads share that budget.
void Server::Loop::charge_memory() {
  constexpr std::size_t step_bytes = 64 * 1024;
  const std::size_t due = state_.own_bytes - state_.own_bytes % step_bytes;
  if (memory_ == nullptr || due == charged_bytes_) return;
  const std::size_t before = std::exchange(charged_bytes_, due);
  due > before ? memory_->charge(due - before) : memory_->give_back(before - due);
}

// How long to sleep at most.
Duration Server::Loop::prepare_to_sleep() {
  awake_ = false;
  if (!shared_.to_flush.empty() || !shared_.bulk.empty()) return Duration::zero();
  Instant first = std::min({now_ + sleep_max, drain_at_, cancel_at_, close_at_});
  if (!timers_.empty()) first = std::min(first, timers_.begin()->first);
  const std::lock_guard lock(mutex_);
  asleep_ = posted_.empty();
  return asleep_ ? std::max(first - now_, Duration::zero()) : Duration::zero();
}

// Before the first event of a turn, so that what is posted meanwhile costs no system call.
void Server::Loop::wake_up() {
  if (std::exchange(awake_, true)) return;
  now_ = clock_.now();
  const std::lock_guard lock(mutex_);
  asleep_ = false;
}

void Server::Loop::accept(Listener& listener) {
  wake_up();
  for (int i = 0; i < accepts_per_turn_max; ++i) {
    std::optional<tcp::Connection> accepted = listener.acceptor.next();
    if (!accepted) return;
    const auto load = [](const auto& loop) { return loop->connections_.load(); };
    Loop& to = **std::ranges::min_element(common_.loops, {}, load);
    ++to.connections_;
    if (&to == this) {
      adopt(std::move(accepted->file), listener.tls);
      continue;
    }
    to.post([&to, socket = std::make_shared<tcp::File>(std::move(accepted->file)),
             tls = listener.tls] { to.adopt(std::move(*socket), tls); });
  }
}

void Server::Loop::adopt(tcp::File socket, ListenerTls tls) {
  const bool probes = state_.mode == Mode::probes;
  // A real probe is answered within milliseconds, so the oldest connection is an idle one.
  if (probes && clients_.size() >= probe_connections_max) close(clients_.front());
  Client& client = clients_.emplace_back(*this, std::move(socket),
                                         tls.acceptor ? tls.acceptor->accept() : nullptr);
  if (tls.optional) client.allow_plaintext();
  client.position = std::prev(clients_.end());
  if (!events_->watch(client.file(), client.watched, client.key)) {
    close(client);  // the kernel is out of memory
  } else if (probes) {
    // Its request has usually arrived. It is answered before a flood can push it out.
    serve(client, EPOLLIN);
    flush();
  } else {
    update(client);
  }
}

void Server::Loop::serve(Client& client, std::uint32_t ready) {
  wake_up();
  if ((ready & EPOLLOUT) != 0) return client.request_flush();
  client.on_readable(buffer_, now_);
  update(client);
}

void Server::Loop::run_tasks() {
  {
    const std::lock_guard lock(mutex_);
    std::swap(posted_, running_);
  }
  for (const std::function<void()>& task : running_) task();
  running_.clear();
}

void Server::Loop::flush() {
  std::swap(shared_.to_flush, flushing_);
  for (Connection* connection : flushing_) {
    connection->flush(now_);
    update(static_cast<Client&>(*connection));
  }
  flushing_.clear();
}

// Round robin, for as long as the rest of the turn took: a small request waits for one large write,
// not for one of each connection, and large responses keep half of a busy thread.
void Server::Loop::flush_bulk() {
  if (shared_.bulk.empty()) return;
  const Instant begun = clock_.now();
  const Instant until = begun + (begun - now_);
  for (std::size_t left = shared_.bulk.size(); left > 0; --left) {
    Connection* const connection = shared_.bulk.front();
    shared_.bulk.pop_front();
    connection->flush(now_);
    update(static_cast<Client&>(*connection));
    if (clock_.now() >= until) return;
  }
}

// Follows what the connection waits for, and until when.
void Server::Loop::update(Client& client) {
  // It is closed by run_timers(), where nothing on the stack refers to it.
  if (client.over()) return set_timer(client, Instant{0});
  if (client.events() != client.watched) {
    client.watched = client.events();
    const bool changed = events_->rewatch(client.file(), client.watched, client.key);
    ASPEN_ASSERT(changed);
  }
  // A timer is never postponed: the later time is found when the earlier one comes.
  const Instant due = std::max(client.due(), now_ + timer_interval_min);
  if (due < client.timer) set_timer(client, due);
}

void Server::Loop::set_timer(Client& client, Instant at) {
  timers_.erase({client.timer, &client});
  client.timer = at;
  if (at != Instant::never()) timers_.insert({at, &client});
}

void Server::Loop::close(Client& client) {
  set_timer(client, Instant::never());
  std::erase(shared_.to_flush, &client);
  std::erase(shared_.bulk, &client);
  clients_.erase(client.position);
  --connections_;
}

void Server::Loop::run_timers() {
  while (!timers_.empty() && timers_.begin()->first <= now_) {
    Client& client = *timers_.begin()->second;
    set_timer(client, Instant::never());
    if (!client.over()) client.on_time(now_);
    client.over() ? close(client) : update(client);
  }
  if (now_ >= drain_at_) send_goaway();
  if (now_ >= cancel_at_) {
    close_at_ = std::exchange(cancel_at_, Instant::never()) + cancel_time;
    for (Client& client : clients_) client.cancel_requests();
  } else if (now_ >= close_at_) {
    close_at_ = Instant::never();
    while (!clients_.empty()) close(clients_.front());
  }
}

void Server::Loop::send_goaway() {
  drain_at_ = Instant::never();
  for (Client& client : clients_) {
    if (!stopping_ && !client.has_session()) continue;  // it has just connected
    client.go_away();
    update(client);
  }
}

void Server::Loop::begin_stop(Instant cancel_at) {
  stopping_ = true;
  cancel_at_ = cancel_at;
  send_goaway();
}

Result<std::unique_ptr<Server>> Server::open(const Options& options, const Ports& ports) {
  if (options.listen.empty()) {
    return fail(Code::invalid_argument, "a listen address (host:port) is required");
  }
  ASPEN_ASSERT(options.threads > 0);
  std::unique_ptr<Server> server(new Server());
  Common& common = *server->common_;
  if (ports.log != nullptr) common.log.emplace(*ports.log, "http2");
  while (common.loops.size() < options.threads) {
    Result<std::unique_ptr<tcp::EventLoop>> events = tcp::EventLoop::create();
    if (!events) return tl::unexpected(events.error());
    common.loops.push_back(std::make_unique<Loop>(std::move(*events), common, options, ports));
  }
  Loop& loop = *common.loops.front();
  if (ports.certificates != nullptr) {
    Result<std::unique_ptr<TlsAcceptor>> tls =
        TlsAcceptor::make(*ports.certificates, ports.log, options.certificate_optional, [&common] {
          for (const auto& each : common.loops) each->close_revoked();
        });
    if (!tls) return tl::unexpected(tls.error());
    common.tls = std::move(*tls);
  }
  for (std::size_t i = 0; i < options.listen.size(); ++i) {
    const ListenAddress address = listen_address_of(options.listen[i]);
    auto acceptors = acceptors_at(address, ports.admission);
    if (!acceptors) return fail(Code::unavailable, acceptors.error().what, i);
    server->ports_.push_back(address.unix_socket ? 0 : acceptors->front().port());
    const bool tls = !address.plaintext || address.also_tls;
    for (tcp::Acceptor& acceptor : *acceptors) {
      if (loop.listen(std::move(acceptor), {tls ? common.tls.get() : nullptr, address.also_tls}))
        continue;
      return fail(Code::unavailable, "listen: cannot poll the socket", i);
    }
  }
  if (!options.control_socket.empty()) {
    Result<tcp::Acceptor> control = tcp::listen_at_path(options.control_socket, nullptr);
    if (!control || !loop.listen(std::move(*control), {})) {
      return fail(Code::unavailable, "cannot create the control socket", options.listen.size());
    }
  }
  return server;
}

Server::Server() : common_(std::make_unique<Common>()) {}

Server::~Server() {
  stop(Duration::zero());
}

void Server::start() {
  for (const auto& loop : common_->loops) loop->start();
}

void Server::drain_connections(Duration delay) {
  for (const auto& loop : common_->loops) loop->drain_connections(delay);
}

void Server::stop(Duration grace) {
  if (!common_->loops.empty()) common_->loops.front()->stop_all(grace);
  for (const auto& loop : common_->loops) loop->join();
}

}  // namespace aspen::net::http
