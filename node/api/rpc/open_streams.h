// The open streams and long polls. They are ended before the server stops, so that their clients
// reconnect elsewhere at once. Those with etcd's `hasleader` are ended when the node loses its
// leader or falls behind; lease renewals go on then, because the leader answers them.
//
// Owner: the Router. Thread: any. Bound: `streams_max`.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>

#include "node/api/pipeline/pipeline.h"
#include "node/port/watch.h"

namespace aspen::rpc {

class Call;

class OpenStreams {
 public:
  OpenStreams(pipeline::Pipeline& pipeline, std::size_t streams_max)
      : pipeline_(pipeline), streams_max_(streams_max) {}
  ~OpenStreams();
  OpenStreams(const OpenStreams&) = delete;
  OpenStreams& operator=(const OpenStreams&) = delete;

  // The reason, if the stream is rejected.
  [[nodiscard]] std::optional<Error> add(const std::shared_ptr<Call>& stream,
                                         pipeline::LeaderNeeded leader);
  void remove(Call& stream);
  // The server stops: no stream opens any more.
  void end_all();

 private:
  // One watch session without watches, shared by all streams: the node ends it without a leader.
  class LeaderWatch;
  struct Entry {
    std::shared_ptr<Call> stream;
    pipeline::LeaderNeeded leader = pipeline::LeaderNeeded::no;
    std::uint64_t number = 0;  // they end in this order, so that a simulation replays
  };

  void on_leader_watched(std::shared_ptr<pipeline::WatchSession>&& session);
  void on_no_leader(const Error& error);

  pipeline::Pipeline& pipeline_;
  const std::size_t streams_max_;

  std::mutex mutex_;  // of what follows
  std::map<Call*, Entry> streams_;
  std::uint64_t added_ = 0;
  bool ended_ = false;
  bool leader_watched_ = false;  // by the following
  std::shared_ptr<LeaderWatch> leader_watch_;
  std::shared_ptr<pipeline::WatchSession> leader_session_;
};

}  // namespace aspen::rpc
