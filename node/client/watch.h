// The changes of a range of keys, each once and in order, as long as its user wants them. When the
// member that tells them is lost, or has no leader, another one goes on behind the last revision
// that was told.
//
// Owner: the caller; the client outlives it. Thread: one; next() blocks.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <utility>
#include <vector>

#include "etcd/kv.pb.h"
#include "etcd/rpc.pb.h"
#include "node/client/client.h"
#include "node/client/transport.h"

namespace aspen::client {

class Watch {
 public:
  using Changes = std::vector<mvccpb::Event>;

  // `range` as etcd's clients write it; start_revision 0: what happens after the first next() has
  // reached a member. `cluster`: the one whose revisions are meant, of which an answer came before;
  // 0: the first one that answers, and then any that continues its history.
  Watch(Client& client, etcdserverpb::WatchCreateRequest range, std::uint64_t cluster = 0);
  ~Watch();
  Watch(const Watch&) = delete;
  Watch& operator=(const Watch&) = delete;

  // Called when the member that told the changes is lost, with the reason.
  void when_lost(std::function<void(const Failure&)> tell) { tell_lost_ = std::move(tell); }

  // The first revision whose changes have not been told. 0: no member has taken the watch yet.
  [[nodiscard]] std::int64_t next_revision() const noexcept { return range_.start_revision(); }

  // Makes the next call of next() ask up to where everything has been told. Some releases of etcd
  // answer that too early.
  void ask_progress() noexcept { asks_at_ = {}; }

  // Blocks until a member has taken the watch, or until `stop`.
  [[nodiscard]] Outcome<void> start(const std::stop_token& stop);

  // The next changes, whole revisions; none only if `stop` is requested, or if a member that tells
  // them has had none for so long. Fails with
  //   Code::compacted  the history that comes next is gone
  //   any other        no member takes the watch: until the cluster is known also when nobody
  //                    answers, later only what does not pass by itself. Another cluster answers.
  [[nodiscard]] Outcome<Changes> next(const std::stop_token& stop,
                                      Duration within = std::chrono::hours(1'000'000));

 private:
  class Call;

  [[nodiscard]] Outcome<std::unique_ptr<WatchStream>> open(std::size_t server, SystemTime by);
  [[nodiscard]] std::optional<Failure> start_at(std::size_t server, const std::stop_token& stop);
  [[nodiscard]] std::optional<Failure> take(const etcdserverpb::WatchResponse& response,
                                            const std::string& server);

  // Nothing: that server's cluster has all that this watch has delivered.
  [[nodiscard]] std::optional<Failure> change_cluster(std::size_t server);

  Servers& servers_;
  etcdserverpb::WatchCreateRequest range_;  // start_revision: the first one that is not told yet
  std::function<void(const Failure&)> tell_lost_;
  std::uint64_t cluster_;  // 0: not known yet
  const bool follows_ = cluster_ == 0;
  std::uint64_t primary_ = 0;  // of the history that `cluster_` serves; 0: itself
  std::unique_ptr<WatchStream> call_;
  // When a quiet member is asked up to where it has told everything.
  std::chrono::system_clock::time_point asks_at_{};
};

}  // namespace aspen::client
