#include "node/net/tcp/event_loop.h"

#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <ctime>
#include <utility>

#include "node/base/assert.h"

namespace aspen::net::tcp {

namespace {

// No place has this number.
constexpr std::uint64_t wake_key = UINT64_MAX;

int to_milliseconds(Duration longest) {
  const auto ms = std::chrono::ceil<std::chrono::milliseconds>(longest).count();
  return ms > INT_MAX ? INT_MAX : static_cast<int>(ms);
}

}  // namespace

Result<std::unique_ptr<EventLoop>> EventLoop::create() {
  const int epoll = ::epoll_create1(EPOLL_CLOEXEC);
  if (epoll < 0) {
    return fail(Code::unavailable, "network: epoll", static_cast<std::uint64_t>(errno));
  }
  const int event = ::eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
  if (event < 0) {
    const auto error = static_cast<std::uint64_t>(errno);
    ::close(epoll);
    return fail(Code::unavailable, "network: eventfd", error);
  }
  std::unique_ptr<EventLoop> loop(new EventLoop(epoll, event));
  if (!loop->watch(event, EPOLLIN | EPOLLET, wake_key)) {
    return fail(Code::unavailable, "network: epoll", static_cast<std::uint64_t>(errno));
  }
  return loop;
}

EventLoop::EventLoop(int epoll, int event)
    : epoll_(epoll), event_(event), resolver_([this] { wake(); }) {}

EventLoop::~EventLoop() {
  ASPEN_ASSERT(free_places_.size() == places_.size());
}

std::uint64_t EventLoop::add(Source& source) {
  std::uint32_t number = static_cast<std::uint32_t>(places_.size());
  if (free_places_.empty()) {
    places_.emplace_back();
  } else {
    number = free_places_.back();
    free_places_.pop_back();
  }
  ASPEN_ASSERT(places_[number].source == nullptr);
  places_[number].source = &source;
  return std::uint64_t{places_[number].generation} << 32 | number;
}

void EventLoop::remove(std::uint64_t key) noexcept {
  ASPEN_ASSERT(find(key) != nullptr);
  set_alarm(key, Instant::never());
  Place& place = places_[static_cast<std::uint32_t>(key)];
  place.source = nullptr;
  ++place.generation;
  free_places_.push_back(static_cast<std::uint32_t>(key));
}

Source* EventLoop::find(std::uint64_t key) noexcept {
  const auto number = static_cast<std::uint32_t>(key);
  if (number >= places_.size()) return nullptr;
  const Place& place = places_[number];
  return place.generation == key >> 32 ? place.source : nullptr;
}

bool EventLoop::control(int operation, int fd, std::uint32_t events, std::uint64_t key) noexcept {
  epoll_event event{};
  event.events = events;
  event.data.u64 = key;
  return ::epoll_ctl(epoll_.get(), operation, fd, &event) == 0;
}

bool EventLoop::watch(int fd, std::uint32_t events, std::uint64_t key) noexcept {
  return control(EPOLL_CTL_ADD, fd, events, key);
}

bool EventLoop::rewatch(int fd, std::uint32_t events, std::uint64_t key) noexcept {
  return control(EPOLL_CTL_MOD, fd, events, key);
}

void EventLoop::call_later(std::uint64_t key) {
  later_.push_back(key);
}

void EventLoop::set_alarm(std::uint64_t key, Instant at) noexcept {
  ASPEN_ASSERT(find(key) != nullptr);
  Instant& alarm = places_[static_cast<std::uint32_t>(key)].alarm;
  if (alarm != Instant::never()) --alarms_;
  if (at != Instant::never()) ++alarms_;
  alarm = at;
}

Result<void> EventLoop::resolve(std::uint64_t key, const HostPort& address) {
  return resolver_.start(key, address);
}

Instant EventLoop::now() noexcept {
  timespec time{};
  ::clock_gettime(CLOCK_MONOTONIC, &time);
  return Instant{std::int64_t{time.tv_sec} * 1'000'000'000 + time.tv_nsec};
}

void EventLoop::wake() noexcept {
  const std::uint64_t one = 1;
  static_cast<void>(!::write(event_.get(), &one, sizeof(one)));
}

void EventLoop::wait_events(Duration longest) noexcept {
  ASPEN_ASSERT(longest >= Duration::zero());
  std::array<epoll_event, events_per_wait_max> events;
  int count = 0;
  const timespec precise{.tv_sec = 0, .tv_nsec = longest.count()};
  const bool short_wait = longest > Duration::zero() && longest < std::chrono::milliseconds(10);
  count = short_wait
              ? ::epoll_pwait2(epoll_.get(), events.data(), events_per_wait_max, &precise, nullptr)
              : ::epoll_wait(epoll_.get(), events.data(), events_per_wait_max,
                             to_milliseconds(longest));
  if (count < 0 && errno == ENOSYS) {
    count =
        ::epoll_wait(epoll_.get(), events.data(), events_per_wait_max, to_milliseconds(longest));
  }
  for (int i = 0; i < count; ++i) {
    const epoll_event& event = events[static_cast<std::size_t>(i)];
    if (event.data.u64 == wake_key) {
      // Edge-triggered: every write is reported, so the counter need not be read.
      serve_resolver();
    } else if (Source* source = find(event.data.u64)) {
      source->on_events(event.events);
    }
  }
}

void EventLoop::serve_resolver() {
  for (Resolved& resolved : resolver_.collect()) {
    if (Source* source = find(resolved.key)) source->on_resolved(std::move(resolved.addresses));
  }
}

// A node has few sources: looking at all of them is cheaper than keeping them in order.
Duration EventLoop::until_alarm(Duration longest) const noexcept {
  Instant first = Instant::never();
  for (const Place& place : places_) first = std::min(first, place.alarm);
  if (first == Instant::never()) return longest;
  return std::clamp(first - now(), Duration::zero(), longest);
}

void EventLoop::ring_alarms() {
  const Instant at = now();
  // A source may add or remove others.
  for (std::size_t i = 0; i < places_.size(); ++i) {
    if (places_[i].alarm > at) continue;
    ASPEN_ASSERT(places_[i].source != nullptr);
    places_[i].alarm = Instant::never();
    --alarms_;
    places_[i].source->on_alarm();
  }
}

void EventLoop::serve_later() {
  // What is called may ask to be called again; that is for the next wait.
  calling_.clear();
  std::swap(calling_, later_);
  for (const std::uint64_t key : calling_) {
    if (Source* source = find(key)) source->on_later();
  }
}

void EventLoop::wait(Duration longest) {
  if (!later_.empty()) longest = Duration::zero();
  wait_events(alarms_ == 0 ? longest : until_alarm(longest));
  if (alarms_ > 0) ring_alarms();
  serve_later();
}

}  // namespace aspen::net::tcp
