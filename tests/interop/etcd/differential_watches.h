// Watches asked of both servers alike. What they are told is compared by watch, as a revision's
// events may come in one response or with those of others; that etcd's rules for the division are
// kept is checked of each response.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "etcd/rpc.pb.h"
#include "tests/interop/etcd/differential_history.h"
#include "tests/interop/etcd/differential_server.h"

namespace aspen::interop {

// What is asked of the changes; revisions below `next` are counted.
struct Watched {
  etcdserverpb::WatchCreateRequest request;
  std::int64_t next = 0;
  std::size_t expected = 0;  // events since the last comparison
  bool compacted = false;    // ends for that reason
};

// What a server told a watch since the last comparison.
struct Told {
  std::vector<std::string> events;
  std::vector<std::string> ends;
  std::int64_t revision = 0;  // of the last event
};

// A stream to each server, with the same watches.
class WatchStreams {
 public:
  // `history` outlives it.
  WatchStreams(const Stubs& stubs, Loop& loop, const History& history);

  // From now on, what etcd tells is the history.
  void record(History& history) { record_ = &history; }

  // `current`: the store's revision; `compacted`: its floor.
  [[nodiscard]] Difference create(const etcdserverpb::WatchCreateRequest& request,
                                  std::int64_t current, std::int64_t compacted);
  // Precondition: settled.
  [[nodiscard]] Difference cancel(std::int64_t id);
  // Precondition: settled.
  [[nodiscard]] Difference progress(std::int64_t current);
  // Waits until all that happened up to `current` was told, and compares it.
  [[nodiscard]] Difference settle(std::int64_t current);

  [[nodiscard]] const std::map<std::int64_t, Watched>& watches() const { return watches_; }
  // Compaction has ended one. etcd keeps its id and tells the stream no progress until the client
  // cancels that watch, too, which its own client does; so nothing more is asked of this stream.
  [[nodiscard]] bool spent() const { return spent_; }

 private:
  struct Side {
    const char* name = "";
    std::unique_ptr<Stream> stream;
    std::map<std::int64_t, Told> told;
    std::vector<std::string> created;    // answers
    std::vector<std::int64_t> progress;  // revisions
    std::int64_t created_id = 0;         // of the last one
    std::string complaints;
  };

  void on_response(Side& side, const grpc::ByteBuffer& bytes);
  void on_events(Side& side, const etcdserverpb::WatchResponse& response);
  void send(const etcdserverpb::WatchRequest& request);
  [[nodiscard]] bool told_all(std::int64_t id, const Watched& watched);
  [[nodiscard]] Difference complaints();
  // Compares and forgets what was told.
  [[nodiscard]] Difference compare(std::int64_t id, const Watched& watched);

  Loop& loop_;
  const History& history_;
  History* record_ = nullptr;
  std::map<std::int64_t, Watched> watches_;
  bool spent_ = false;
  std::array<Side, servers> sides_;  // last: its streams call back until they are gone
};

}  // namespace aspen::interop
