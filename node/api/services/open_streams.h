// The streams that are open: they end before their server stops, so that their clients go elsewhere
// at once, and when the node knows no leader those whose clients want one.
//
// Owner: ClientServices; it outlives the streams. Thread: any. Bound: limits::watch_streams_max
// streams.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <optional>

#include "node/api/pipeline/service.h"
#include "node/port/watch.h"

namespace aspen::services {

class ServedStream;

class OpenStreams {
 public:
  explicit OpenStreams(pipeline::Service& service) : service_(service) {}
  ~OpenStreams();
  OpenStreams(const OpenStreams&) = delete;
  OpenStreams& operator=(const OpenStreams&) = delete;

  // Why there is no place for the stream, if there is none.
  [[nodiscard]] std::optional<Error> add(const std::shared_ptr<ServedStream>& stream,
                                         pipeline::LeaderNeeded leader);
  void remove(ServedStream& stream);
  // The server stops: no stream opens any more.
  void end_all();

 private:
  // A stream of watches without a watch, which the node ends when it knows no leader: one for all.
  class LeaderWatch;
  struct Entry {
    std::shared_ptr<ServedStream> stream;
    pipeline::LeaderNeeded leader = pipeline::LeaderNeeded::no;
  };

  void on_leader_watched(std::shared_ptr<WatchStream>&& stream);
  void on_no_leader(const Error& error);

  pipeline::Service& service_;

  std::mutex mutex_;  // of what follows
  std::map<ServedStream*, Entry> streams_;
  bool ended_ = false;
  bool leader_watched_ = false;  // by the following
  std::shared_ptr<LeaderWatch> leader_watch_;
  std::shared_ptr<WatchStream> leader_stream_;
};

}  // namespace aspen::services
