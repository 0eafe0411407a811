// Keeps one scope of a Store like the server's, by LIST and then WATCH: bookmarks, a relist when
// the server forgot the version (what was removed meanwhile is noticed), waits that the server asks
// for, connections that say nothing any more, back-off with jitter.
//
// Owner: whoever runs it. Thread: one runs it, and the sink is called from it; status() is for any.
#pragma once

#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "node/base/backoff.h"
#include "operator/kube/loop_ports.h"
#include "operator/kube/store.h"

namespace aspen::kube {

struct InformerStatus {
  bool listed = false;
  // What went wrong last and has not gone right since: forbidden means that RBAC is missing.
  std::optional<ApiError> error;
  Instant failing_since{};
};

class Informer {
 public:
  using Ports = LoopPorts;
  using Sink = std::function<void(const Change&)>;

  // Adds its scope to the store, which it must be the only one to fill.
  Informer(const Ports& ports, Store& store, Selection selection, Sink sink);
  Informer(const Informer&) = delete;
  Informer& operator=(const Informer&) = delete;

  // Until stopped.
  void run(const std::stop_token& stop);
  // One LIST, or one WATCH to its end; how long to wait before the next.
  [[nodiscard]] Duration step(const std::stop_token& stop);
  [[nodiscard]] InformerStatus status() const;

 private:
  struct Session;  // of one watch

  Duration list(const std::stop_token& stop);
  Duration watch(const std::stop_token& stop);
  bool take(Session& session, std::string_view line);
  void take_event(Session& session, std::string_view type, Json object);
  Duration conclude(const Session& session, const std::optional<ApiError>& error);
  Duration wait_after(const ApiError& error);
  void report(const Change& change);
  void note(const std::optional<ApiError>& error);
  void note_event();

  Ports ports_;
  Store& store_;
  Selection selection_;
  Sink sink_;
  Backoff backoff_;
  Prng jitter_;
  std::string version_;  // to watch from; empty: list first
  Counter& restarts_;
  Counter& malformed_;
  Gauge& last_event_;
  Gauge& objects_;
  mutable std::mutex mutex_;
  InformerStatus status_;
};

}  // namespace aspen::kube
