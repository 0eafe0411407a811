// Asks members for their state without blocking: one thread serves any number of calls, so members
// that do not answer cost no threads. It logs in by certificate only.
//
// Owner: the caller. Thread: any.
#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "node/client/client.h"

namespace aspen::client {

struct MemberProbe {
  aspen::v1::StateResponse state;
  aspen::v1::MetricsResponse metrics;
  std::optional<etcdserverpb::AuthStatusResponse> auth;  // of a leader that has a quorum
};

class MemberProber {
 public:
  MemberProber();
  // Cancels the probes, which end with a failure.
  ~MemberProber();
  MemberProber(const MemberProber&) = delete;
  MemberProber& operator=(const MemberProber&) = delete;

  // Asks the client's first endpoint. `done` is called once, on the prober's thread, and may start
  // another probe. While the prober is destroyed, that one is dropped.
  using Done = std::function<void(Outcome<MemberProbe>)>;
  void start(std::shared_ptr<Client> client, Duration within, Done done);

 private:
  class Loop;
  std::unique_ptr<Loop> loop_;
};

}  // namespace aspen::client
