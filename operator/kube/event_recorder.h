// Events that people see in `kubectl describe` (events.k8s.io/v1). Best effort: nothing is decided
// on them, and nobody waits for them.
//
// The same event again becomes a series: its second occurrence is written at once, later ones with
// the next refresh (30 min) or when it has been quiet for 6 min. One object may have 100 events in
// a burst, then one in 10 s, of normal ones and of warnings each; the rest is logged and counted.
//
// The KubeApi should be another than that of the passes, whose turns events would take.
//
// Owner: the assembly. Thread: record() from any, it never blocks on the network; one other runs
// it. Bounds: limits::events_queued_max waiting, limits::event_series_max remembered.
#pragma once

#include <deque>
#include <map>
#include <mutex>
#include <string>
#include <tuple>

#include "operator/kube/loop_ports.h"
#include "operator/kube/token_bucket.h"

namespace aspen::kube {

enum class EventType : std::uint8_t { normal, warning };

// What an event is about.
struct ObjectReference {
  std::string api_version{};
  std::string kind{};
  NamespacedName name{};
  std::string uid{};
  std::string resource_version{};
  // Of an object as the server gave it.
  [[nodiscard]] static ObjectReference of(const Json& object);
};

struct Event {
  EventType type = EventType::normal;
  std::string reason{};  // CamelCase, past tense for outcomes: MemberAdded
  std::string action{};  // what was done: AddMember
  std::string note{};    // for people; cut at 1024 bytes
  ObjectReference regarding{};
};

class EventRecorder {
 public:
  using Ports = LoopPorts;
  // `instance`: this process, as in the lease.
  EventRecorder(const Ports& ports, std::string instance);
  EventRecorder(const EventRecorder&) = delete;
  EventRecorder& operator=(const EventRecorder&) = delete;

  // Precondition: reason and action are not empty and at most 128 bytes.
  void record(Event event);

  // Until stopped; what is queued then is for flush().
  void run(const std::stop_token& stop);
  // Writes what is queued and due now. What the server refuses is dropped; what does not reach it
  // is kept for the next time, and nothing more is tried. True if all is written.
  bool flush(const std::stop_token& stop);

 private:
  // What makes two events the same one: type, object, reason, action, note.
  using Identity = std::tuple<EventType, std::string, std::string, std::string, std::string>;
  struct Occurrence {
    Event event;
    WallTime at;
    Instant seen;
    NamespacedName name;    // of the event object, should it become one
    bool admitted = false;  // has its share of the burst, however often it is tried
  };
  struct Series {
    NamespacedName name;
    std::int64_t count = 1;
    std::int64_t written = 1;
    WallTime last;
    Instant seen;
    Instant written_at;
  };
  enum class Outcome { written, dropped, unreachable };

  [[nodiscard]] static Identity identity_of(const Event& event);
  Outcome take(Occurrence& occurrence, const std::stop_token& stop);
  Outcome create(Occurrence& occurrence, const std::stop_token& stop);
  Outcome write_series(Series& series, const std::stop_token& stop);
  Outcome outcome_of(const ApiError& error);
  bool refresh(const std::stop_token& stop);
  bool within_burst(const std::string& uid, Instant now);
  [[nodiscard]] Json object_of(const Occurrence& occurrence) const;

  Ports ports_;
  std::string instance_;
  std::mutex mutex_;
  std::deque<Occurrence> queue_;
  // Of the running thread.
  std::map<std::string, std::pair<TokenBucket, Instant>> bursts_;  // by uid and type; last use
  std::map<Identity, Series> series_;
  Counter& written_;
  Counter& dropped_;
};

}  // namespace aspen::kube
