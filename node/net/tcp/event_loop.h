// epoll as the Poller of one worker, for all transports that it serves: it tells sources of their
// files, of names that were resolved, of a time that has come, and of what they asked to be called
// for. Sources are called from wait() alone, at most events_per_wait_max of them for their files.
//
// Owner: a TcpTransport or an HTTP server; it outlives its sources, which are used on the thread
// that calls wait(). wake() is for any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "node/base/error.h"
#include "node/base/time.h"
#include "node/net/tcp/address.h"
#include "node/net/tcp/file.h"
#include "node/net/tcp/resolver.h"
#include "node/port/poller.h"

namespace aspen::net::tcp {

inline constexpr int events_per_wait_max = 128;

// What is told of something: only what it asked for.
class Source {
 public:
  virtual ~Source() = default;
  // Of the file that watch() was given; EPOLL*.
  virtual void on_events(std::uint32_t) {}
  // Of resolve(); none: the name is not known.
  virtual void on_resolved(std::vector<SocketAddress>) {}
  // Asked for by call_later().
  virtual void on_later() {}
  // The time of set_alarm() has come.
  virtual void on_alarm() {}
};

class EventLoop final : public Poller {
 public:
  // Possible errors: unavailable (out of files; detail: errno).
  [[nodiscard]] static Result<std::unique_ptr<EventLoop>> create();
  ~EventLoop() override;
  EventLoop(const EventLoop&) = delete;
  EventLoop& operator=(const EventLoop&) = delete;

  // Gives the key of a source. Nothing is told to it any more after remove().
  [[nodiscard]] std::uint64_t add(Source& source);
  void remove(std::uint64_t key) noexcept;

  // Events as for epoll_ctl(). False with errno set. A file is forgotten when it is closed.
  [[nodiscard]] bool watch(int fd, std::uint32_t events, std::uint64_t key) noexcept;
  // Other events than before.
  [[nodiscard]] bool rewatch(int fd, std::uint32_t events, std::uint64_t key) noexcept;
  // In this wait(), if it is called from one, or in the next, which does not sleep then.
  void call_later(std::uint64_t key);
  // One a source: it takes the place of the last. Instant::never(): none.
  void set_alarm(std::uint64_t key, Instant at) noexcept;
  // Possible errors: overloaded.
  [[nodiscard]] Result<void> resolve(std::uint64_t key, const HostPort& address);
  // The clock of the alarms, CLOCK_MONOTONIC: epoll sleeps by the machine's time as well.
  [[nodiscard]] static Instant now() noexcept;

  void wait(Duration longest) override;
  void wake() noexcept override;

 private:
  // A source's place; its number and generation are what epoll, resolver and the list of calls
  // keep, so that a source that is gone is never called.
  struct Place {
    Source* source = nullptr;
    std::uint32_t generation = 0;
    Instant alarm = Instant::never();
  };

  EventLoop(int epoll, int event);
  [[nodiscard]] Source* find(std::uint64_t key) noexcept;
  [[nodiscard]] bool control(int operation, int fd, std::uint32_t events,
                             std::uint64_t key) noexcept;
  [[nodiscard]] Duration until_alarm(Duration longest) const noexcept;
  void wait_events(Duration longest) noexcept;
  void serve_resolver();
  void ring_alarms();
  void serve_later();

  File epoll_;
  File event_;
  std::vector<Place> places_;
  std::vector<std::uint32_t> free_places_;
  std::size_t alarms_ = 0;  // that are set
  std::vector<std::uint64_t> later_;
  std::vector<std::uint64_t> calling_;
  Resolver resolver_;  // destroyed first, because its threads write to event_
};

}  // namespace aspen::net::tcp
