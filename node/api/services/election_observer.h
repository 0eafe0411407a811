// One stream of v3electionpb.Election.Observe: who leads, each new leader and each value that a
// leader proclaims, in their order.
//
// It watches the leader's key, and when that ends asks who was the first at that very revision;
// while nobody leads it watches for the first candidate.
//
// Owner: the call. Thread: any. Bound: what the node holds outstanding on a stream of
// watches.
#pragma once

#include <cstddef>
#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "etcd/election.pb.h"
#include "node/api/services/watch_handler.h"

namespace aspen::services {

// Precondition: somebody leads.
void set_leader(kv::RangeResponse&& found, v3electionpb::LeaderResponse& out);

class ElectionObserver final : public WatchingCall {
 public:
  ElectionObserver(CallPtr call, std::string name)
      : WatchingCall(std::move(call)), name_(std::move(name)) {}

  void on_sent() override;
  // From the node's watch.
  void deliver(std::vector<WatchMessage>&& messages) noexcept override;

 private:
  enum class Watched : std::uint8_t { nothing, leader, candidates };

  void on_session() override { look(0); }
  // Who led at that revision, or leads now (0).
  void look(kv::Revision revision);
  void on_looked(kv::Revision revision, pipeline::Reply<kv::RangeResponse>&& found);

  // Preconditions of all: the lock is held.
  void watch_leader(const std::string& key, kv::Revision from);
  void watch_candidates(kv::Revision from);
  void watch(WatchSpec spec);
  void stop_watch();
  // What is to be looked for next, or -1.
  [[nodiscard]] kv::Revision take(const WatchMessage& message);
  void send(v3electionpb::LeaderResponse&& response, kv::Revision revision);

  const std::string name_;
  Watched watched_ = Watched::nothing;
  WatchId watch_ = 0;                // the newest
  std::deque<std::size_t> untaken_;  // of the node's messages, for each of ours
};

}  // namespace aspen::services
